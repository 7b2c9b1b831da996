// Identical finds share one lookup. A caller can abort alone; the lookup stops when the last caller has left.

import { type Abortable, AbortScope, abortable } from '../../base/runtime/abort.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';

interface Shared<Result> {
  readonly result: Promise<Result>;
  readonly stop: AbortScope;
  callers: number;
}

export class SingleFlight<Result> {
  // The calls in progress, by key. At most one entry per running or queued lookup.
  readonly #flights = new LazyMap<string, Shared<Result>>();

  get size(): number {
    return this.#flights.size;
  }

  /** Waits for the call in progress for `key`, or begins one with `start`. */
  async join(
    key: string,
    signal: Abortable | undefined,
    start: (signal: Abortable) => Promise<Result>,
  ): Promise<Result> {
    const shared = this.#flights.get(key) ?? this.#begin(key, start);
    shared.callers++;
    try {
      return await abortable(shared.result, signal);
    } finally {
      if (--shared.callers === 0) {
        if (this.#flights.get(key) === shared) this.#flights.delete(key);
        shared.stop.abort(signal?.reason);
      }
    }
  }

  #begin(key: string, start: (signal: Abortable) => Promise<Result>): Shared<Result> {
    const stop = new AbortScope();
    const result = start(stop).finally(() => {
      if (this.#flights.get(key) === shared) this.#flights.delete(key);
    });
    result.catch(() => {}); // avoids an unhandled rejection if all callers have aborted
    const shared: Shared<Result> = { result, stop, callers: 0 };
    this.#flights.set(key, shared);
    return shared;
  }
}
