// The servers that TCP checks connect to.

import { once } from 'node:events';
import { createServer, type Server } from 'node:net';

export class CheckTargets {
  // By `HOST:PORT`. Bounded by the registrations of the run.
  readonly #servers = new Map<string, Server>();

  async set(target: string, isPassing: boolean): Promise<void> {
    const known = this.#servers.get(target);
    if (isPassing === (known !== undefined)) return;
    if (known !== undefined) {
      this.#servers.delete(target);
      known.close();
      return;
    }
    const [host, port] = target.split(':');
    const server = createServer((socket) => socket.destroy());
    this.#servers.set(target, server);
    await once(server.listen(Number(port), host), 'listening');
  }

  close(): void {
    for (const server of this.#servers.values()) server.close();
  }
}
