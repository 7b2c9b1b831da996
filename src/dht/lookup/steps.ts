// A walk as an async generator, for callers that look at each step and may leave early.

import { type Abortable, AbortScope, onAbort } from '../../base/runtime/abort.js';
import type { LookupEnd } from './lookup.js';
import type { QueryStep, Visit } from './run-lookup.js';

/** No caller sees it. */
const left = new Error('the loop was left');

/**
 * Yields the steps as they come, and returns how the walk ended. `run` starts it. Leaving the loop, or `signal`, aborts the signal that
 * `run` was given. The walk does not wait for the consumer of its steps: `isEnough` sees them in the turn in which they come, and ends it.
 * @throws what `run` rejects with; the signal's reason.
 */
export async function* stepsOf(
  run: (signal: Abortable, visit: Visit) => Promise<LookupEnd | undefined>,
  signal: Abortable | undefined,
  isEnough: Visit = () => false,
): AsyncGenerator<QueryStep, LookupEnd | undefined, undefined> {
  signal?.throwIfAborted();
  const stop = new AbortScope();
  const removeAbort = onAbort(signal, () => stop.abort(signal?.reason));
  const arrived: QueryStep[] = []; // bounded by the requests of a walk
  let wake = () => {};
  let end: { readonly reason: LookupEnd | undefined } | { readonly error: unknown } | undefined;
  const settle = (outcome: NonNullable<typeof end>) => {
    end = outcome;
    wake();
  };
  const visit: Visit = (step) => {
    arrived.push(step);
    wake();
    return isEnough(step);
  };
  run(stop, visit).then(
    (reason) => settle({ reason }),
    (error) => settle({ error }),
  );
  try {
    for (;;) {
      signal?.throwIfAborted();
      const step = arrived.shift();
      if (step !== undefined) yield step;
      else if (end === undefined)
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      else if ('error' in end) throw end.error;
      else return end.reason;
    }
  } finally {
    removeAbort();
    stop.abort(left);
  }
}
