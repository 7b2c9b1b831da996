// A host of shopping carts: `npx tsx examples/actors/carts.ts [SEED]`. Each host takes requests for any cart.

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Disgover } from 'disgover';
import { actors, type RequestHead } from 'disgover/actors';
import { tcp } from 'disgover/transports/tcp';

const seeds = process.argv.slice(2);
const node = await Disgover.start({ transport: tcp(), seeds, replicas: 3, expect: 1 });
const server = createServer();
await once(server.listen(0, '127.0.0.1'), 'listening');
const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

const carts = actors(node, { prefix: 'cart/', url, activate: (): string[] => [] });
carts.on('activated', ({ name }) => console.log(`${name} starts`));
carts.on('deactivated', ({ name }) => console.log(`${name} stops`));

// `/cart-42/apples` goes to the host of `cart-42`, and only there does the listener run.
const nameOf = ({ url = '' }: RequestHead) => url.split('/')[1] ?? '';
carts.attach(server, nameOf);
server.on('request', (request, response) => {
  const count = carts.actorOf(request).push(request.url?.split('/')[2] ?? '');
  response.end(`item ${count} of ${nameOf(request)}, at process ${process.pid}\n`);
});

process.once('SIGTERM', async () => {
  await carts.drain();
  await once(server.close(), 'close');
  await node.close();
});

const [address] = [node.contact.transport].flat();
console.log(`seed tcp://127.0.0.1:${address?.port} shop ${url}`);
