// The running calls of an actor, or those that a host is forwarding, and how they are brought to an end.

import type { Runtime } from '../base/contracts/runtime.js';
import { type Abortable, abortable, withTimeout } from '../base/runtime/abort.js';
import { LazyMap } from '../base/runtime/lazy-map.js';

/** The connection of a call. */
export interface Connection {
  /** Asks it to close, if it would not end by itself. */
  end?(): void;
  destroy(): void;
}

export class Calls {
  // Bounded by the connections of the application's server.
  readonly #running = new LazyMap<Connection, Promise<unknown>>();

  get size(): number {
    return this.#running.size;
  }

  /** The call counts until `work` has settled. */
  async track<Result>(connection: Connection, work: Promise<Result>): Promise<Result> {
    this.#running.set(connection, work);
    try {
      return await work;
    } finally {
      this.#running.delete(connection);
    }
  }

  /** Waits for the calls that run now. After `graceMs`, or when the signal aborts, it destroys their connections. */
  async finish(runtime: Runtime, graceMs: number, signal?: Abortable): Promise<void> {
    if (this.size === 0) return;
    const connections = [...this.#running.keys()];
    const ended = Promise.allSettled([...this.#running.values()]);
    for (const connection of connections) connection.end?.();
    await withTimeout({ timers: runtime, ms: graceMs, signal }, (late) => abortable(ended, late)).catch(
      () => {
        for (const connection of connections) if (this.#running.delete(connection)) connection.destroy();
      },
    );
  }
}
