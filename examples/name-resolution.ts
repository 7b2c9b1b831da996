// Resolves names to endpoints without a name server. Any node can publish a name, and any node can resolve
// it.

import { Disgover, type DisgoverError, idOf } from 'disgover';
import { advance } from 'disgover/arbiters/vector-clock';
import { type Resolver, resolver } from 'disgover/resolve';
import { tcp } from 'disgover/transports/tcp';

/** `names.fetch` and `names.connect` use the same endpoints. */
async function resolve(names: Resolver, name: string): Promise<string> {
  const [endpoint] = await names.endpoints(name, { signal: AbortSignal.timeout(30_000) });
  return endpoint === undefined ? 'no such name' : `${endpoint.host}:${endpoint.port}`;
}

const first = await Disgover.start({ transport: tcp() });
const join = () => Disgover.start({ transport: tcp(), seeds: [first.contact] });
const [web, mail, client] = [await join(), await join(), await join()];

const www = await web.register({ id: idOf('www.example'), data: { url: 'http://10.0.0.7' } });
await mail.register({ id: idOf('mail.example'), data: { host: '10.0.1.5', port: 25 } });

const names = resolver(client);
for (const name of ['www.example', 'mail.example', 'ftp.example'])
  console.log(name, '→', await resolve(names, name));

// `advance` increments the clock, so the new version replaces the old one.
await web.register({ ...advance(www), data: { url: 'http://10.0.0.9' } });
// The change ends the cached result: here at once, and in a large group when a holder's notice arrives.
const renewed = await resolve(names, 'www.example');
console.log('www.example', '→', renewed, '(renewed)');

// An unknown name and an unreachable network give different results.
const lonely = await Disgover.start({ transport: tcp() });
const failure = await resolve(resolver(lonely), 'www.example').catch((error: DisgoverError) => error.code);
console.log('without a network →', failure);

await Promise.all([first, web, mail, client, lonely].map((node) => node.close()));
if (renewed !== '10.0.0.9:80') throw new Error('the old endpoint was found');
if (failure !== 'ERR_NO_NODES') throw new Error('expected ERR_NO_NODES without a network');
