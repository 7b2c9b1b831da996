// The same job as a team would write it on Redis: one key for each room's owner, one lease for each host, and a proxy.

import { once } from 'node:events';
import { Agent, type RequestListener, request as send } from 'node:http';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const LEASE_MS = 5_000;
const TIMEOUT_MS = 20_000;
/** Returns the room's owner, and makes the caller the owner if no host with a lease is. */
const CLAIM = `local owner = redis.call('GET', KEYS[1])
  if not owner or redis.call('EXISTS', owner) == 0 then owner = ARGV[1] redis.call('SET', KEYS[1], owner) end
  return redis.status_reply(owner)`.replaceAll('\n', ' ');

export async function roomsOnRedis(port: number, url: string, work: () => void): Promise<RequestListener> {
  const socket = connect({ host: '127.0.0.1', port, noDelay: true });
  const waiting: ((line: string) => void)[] = [];
  createInterface({ input: socket }).on('line', (line) => waiting.shift()?.(line.slice(1)));
  const redis = (command: string) => {
    socket.write(`${command}\r\n`);
    return new Promise<string>((resolve) => waiting.push(resolve));
  };
  const agent = new Agent({ keepAlive: true, timeout: 2_000 });
  const owners = new Map<string, string>();
  let [epoch, renewedAt] = [0, performance.now()];

  /** A host whose lease has ended has lost its rooms, and goes on under a new name. */
  function self(): string {
    if (performance.now() - renewedAt > 0.9 * LEASE_MS) {
      epoch++;
      owners.clear();
      renewedAt = performance.now();
      void renew();
    }
    return `${url}#${epoch}`;
  }

  async function renew(): Promise<void> {
    const sentAt = performance.now();
    await redis(`SET ${self()} 1 PX ${LEASE_MS}`);
    renewedAt = Math.max(renewedAt, sentAt);
  }

  async function ownerOf(name: string): Promise<string> {
    const caller = self();
    const owner = owners.get(name) ?? (await redis(`EVAL "${CLAIM}" 1 ${name} ${caller}`));
    if (caller === self()) owners.set(name, owner);
    return owner;
  }

  /** Resolves to 421 if the owner has not seen the request. */
  async function forward(owner: string, name: string, body: Buffer): Promise<number> {
    const outgoing = send(new URL(name, owner), { agent, method: 'POST', headers: { forwarded: 'yes' } });
    try {
      const [answer] = await once(outgoing.end(body), 'response');
      return answer.resume().statusCode;
    } catch (error) {
      return (error as { code?: string }).code === 'ECONNREFUSED' ? 421 : 502;
    }
  }

  await renew();
  setInterval(renew, LEASE_MS / 4);
  return async (request, response) => {
    const [name, until] = [request.url as string, performance.now() + TIMEOUT_MS];
    const body = await buffer(request).catch(() => Buffer.alloc(0));
    const isForwarded = 'forwarded' in request.headers;
    for (let attempts = 0; performance.now() < until; attempts++) {
      const owner = await ownerOf(name);
      if (owner === self()) {
        work();
        return response.end('ok');
      }
      const status = isForwarded ? 421 : await forward(owner, name, body);
      if (status === 421) owners.delete(name);
      if (status !== 421 || isForwarded) return response.writeHead(status).end('ok');
      if (attempts > 0) await sleep(250);
    }
    return response.writeHead(503).end();
  };
}
