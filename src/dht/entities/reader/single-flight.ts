// Identical finds share one lookup. A caller can abort alone; the lookup stops when the last caller has left.

import { type Abortable, AbortScope, abortable } from '../../../base/runtime/abort.ts';
import { LazyMap } from '../../../base/runtime/lazy-map.ts';

interface SharedCall<Result> {
  readonly result: Promise<Result>;
  readonly stop: AbortScope;
  readonly startedAt: number;
  callerCount: number;
}

export class SingleFlight<Result> {
  // The calls in progress, by key. At most one entry per running or queued lookup.
  readonly #calls = new LazyMap<string, SharedCall<Result>>();

  get size(): number {
    return this.#calls.size;
  }

  /** The time that was given to `join` when the call in progress for `key` began. */
  startedAt(key: string): number | undefined {
    return this.#calls.get(key)?.startedAt;
  }

  /** Waits for the call in progress for `key`, or begins one with `start`. */
  async join(
    key: string,
    signal: Abortable | undefined,
    start: (signal: Abortable) => Promise<Result>,
    now = 0,
  ): Promise<Result> {
    const call = this.#calls.get(key) ?? this.#begin(key, start, now);
    call.callerCount++;
    try {
      return await abortable(call.result, signal);
    } finally {
      if (--call.callerCount === 0) {
        if (this.#calls.get(key) === call) this.#calls.delete(key);
        call.stop.abort(signal?.reason);
      }
    }
  }

  #begin(key: string, start: (signal: Abortable) => Promise<Result>, startedAt: number): SharedCall<Result> {
    const stop = new AbortScope();
    const result = start(stop).finally(() => {
      if (this.#calls.get(key) === call) this.#calls.delete(key);
    });
    result.catch(() => {}); // avoids an unhandled rejection if all callers have aborted
    const call: SharedCall<Result> = { result, stop, startedAt, callerCount: 0 };
    this.#calls.set(key, call);
    return call;
  }
}
