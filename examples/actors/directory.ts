// Lets XState actors on several hosts find each other by service name and exchange events.

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { Disgover } from 'disgover';
import { joinCluster, service } from 'disgover/cluster';
import { tcp } from 'disgover/transports/tcp';
import type { AnyActorRef, EventObject } from 'xstate';

/** `seeds`: addresses of other hosts. */
export async function openDirectory(seeds: readonly string[]) {
  const actors = new Map<string | undefined, AnyActorRef>();
  const server = createServer(async (request, response) => {
    const event = await json(request).catch(() => undefined);
    const actor = actors.get(request.url);
    if (event !== undefined) actor?.send(event as EventObject);
    response.writeHead(actor === undefined ? 404 : 204).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const node = await Disgover.start({ transport: tcp({ host: '127.0.0.1' }), seeds });
  const { services } = await joinCluster(node);
  const [address] = [node.contact.transport].flat();

  return {
    address: `tcp://${address?.host}:${address?.port}`,

    /** Registers the actor as an instance of the service until the actor stops. */
    async register(name: string, actor: AnyActorRef): Promise<void> {
      const path = `/${actor.sessionId}`;
      actors.set(path, actor);
      const instance = await services.register(name, {
        data: { mailbox: `http://127.0.0.1:${port}${path}` },
      });
      actor.subscribe({ complete: () => actors.delete(path) && node.unregister(instance) });
    },

    /** Resolves once the service has an actor. */
    waitFor: (name: string) => services.waitFor([name], { timeoutMs: 30_000 }),

    /** Sends an event to all actors of the service, and returns how many got it. */
    async tell(name: string, event: EventObject): Promise<number> {
      const instances = services.find(service<{ mailbox: string }>(name));
      const deliveries = instances.map(async (instance) => {
        const body = JSON.stringify(event);
        const sent = await fetch(instance.data?.mailbox ?? '', { method: 'POST', body }).catch(
          () => undefined,
        );
        if (sent?.ok !== true) node.unreachable(instance);
        return sent?.ok === true;
      });
      return (await Promise.all(deliveries)).filter(Boolean).length;
    },

    async close(): Promise<void> {
      await node.close();
      server.close();
    },
  };
}
