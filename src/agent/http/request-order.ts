// Runs the requests of a connection in their order. A client that pipelines sends a request before it has the
// previous answer. Only reads may run side by side (RFC 9112 §9.3.2).

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

export const isRead = ({ method }: IncomingMessage): boolean => method === 'GET' || method === 'HEAD';

export class RequestOrder {
  // What the next request of each connection waits for.
  readonly #last = new WeakMap<Socket, Promise<void>>();

  /**
   * Calls `route` when the earlier writes of the connection have ended. `body` resolves to false if the body is
   * refused. Neither may reject.
   */
  run(outgoing: ServerResponse, route: () => Promise<void> | undefined, body?: Promise<boolean>): void {
    const { req: incoming } = outgoing;
    const { socket } = incoming;
    const earlier = this.#last.get(socket);
    if (earlier === undefined && body === undefined && isRead(incoming)) return void route();
    const inTurn = async () => {
      if (earlier !== undefined) await earlier;
      if (body !== undefined && !(await body)) return;
      if (!isRead(incoming)) await route();
      // Skips a response that is already closed. A watch would wait for its `close` event for ever.
      else if (!outgoing.destroyed && !outgoing.writableEnded) void route();
    };
    const last = inTurn().then(() => {
      if (this.#last.get(socket) === last) this.#last.delete(socket);
    });
    this.#last.set(socket, last);
  }
}
