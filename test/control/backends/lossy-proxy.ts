// An HTTP server before another one, which does to some requests what a bad network does.

import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

/** `lose`: it is heard, and the answer is not. `hold`: it is heard when `release` is called, and its client hears nothing. */
export type Fate = 'pass' | 'lose' | 'hold';

export class LossyProxy {
  readonly #target: string;
  readonly #fateOf: (path: string, body: string) => Fate;
  // A request that its client has given up may still wait at the target when a later test kills that.
  readonly #server = createServer((request, response) =>
    this.#answer(request, response).catch(() => response.destroy()),
  );
  readonly #held: (() => Promise<unknown>)[] = [];

  private constructor(target: string, fateOf: (path: string, body: string) => Fate) {
    this.#target = target;
    this.#fateOf = fateOf;
  }

  static async before(target: string, fateOf: (path: string, body: string) => Fate): Promise<LossyProxy> {
    const proxy = new LossyProxy(target, fateOf);
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  get held(): number {
    return this.#held.length;
  }

  /** Resolves when what was held has been answered. */
  async release(): Promise<void> {
    await Promise.all(this.#held.splice(0).map((send) => send()));
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    let body = '';
    for await (const chunk of request) body += chunk;
    const path = request.url ?? '';
    const send = async () => {
      const answer = await fetch(`${this.#target}${path}`, { method: 'POST', body });
      return { status: answer.status, text: await answer.text() };
    };
    const fate = this.#fateOf(path, body);
    if (fate === 'hold') {
      this.#held.push(send);
      return;
    }
    const { status, text } = await send();
    if (fate === 'lose') response.destroy();
    else response.writeHead(status).end(text);
  }
}
