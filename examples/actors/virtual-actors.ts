// Virtual actors on plain nodes. An actor exists as soon as a message names it: the first host that has a
// message claims the name and activates the actor. Messages travel by HTTP.

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { Disgover } from 'disgover';
import { tcp } from 'disgover/transports/tcp';

/** Starts an actor, and returns its handler of messages. The actor must stop when `stopped` aborts. */
export type Activate = (name: string, stopped: AbortSignal) => (message: string) => string;

export async function openActors(seeds: readonly string[], activate: Activate, idleMs = 60_000) {
  const node = await Disgover.start({
    transport: tcp(),
    seeds,
    replicas: 3,
    ...(seeds.length === 0 && { expect: 1 }),
  });
  const running = new Map<string, (message: string) => string>();
  const server = createServer(async (request, response) => {
    const message = await text(request).catch(() => undefined);
    const actor = running.get(decodeURIComponent(request.url?.slice(1) ?? ''));
    if (actor === undefined || message === undefined) response.writeHead(404).end();
    else response.end(actor(message));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const mailbox = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

  /** Resolves to the contact of the owner, which may be this host now. */
  async function claim(name: string) {
    // With the lease, a host that is cut off stops its actors before other hosts can claim them.
    const { isMine, contact, lost, release } = await node.claim(
      { name, data: { mailbox } },
      { leaseMs: 5_000 },
    );
    if (!isMine || lost.aborted || running.has(name)) return contact;
    const receive = activate(name, lost);
    // An idle actor gives up its name, and that aborts `lost`.
    const idle = setTimeout(release, idleMs);
    running.set(name, (message) => idle.refresh() && receive(message));
    lost.addEventListener('abort', () => running.delete(name) && clearTimeout(idle));
    return contact;
  }

  /** A message may arrive twice, if its answer is lost. */
  async function send(name: string, body: string): Promise<string> {
    for (let attempt = 0; attempt < 5; attempt++) {
      const known = attempt === 0 && (await node.find<{ mailbox: string }>({ name }).catch(() => undefined));
      const url = `${(known || (await claim(name))).data?.mailbox}/${encodeURIComponent(name)}`;
      const signal = AbortSignal.timeout(2_000);
      const response = await fetch(url, { method: 'POST', body, signal }).catch(() => undefined);
      if (response?.ok) return response.text();
      await sleep(attempt * 400); // a new owner may still be announcing itself
    }
    throw new Error(`${name} does not answer`);
  }
  return { node, send };
}
