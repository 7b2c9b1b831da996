// Turns a lookup into an async generator of its steps.

import { type Abortable, AbortScope, onAbort } from '../../base/runtime/abort.js';
import type { LookupEnd } from './lookup.js';
import type { QueryStep, Visit } from './run-lookup.js';

/** The abort reason when the consumer leaves its loop. No caller sees it. */
const left = new Error('the loop was left');

/**
 * Starts `run`, yields its steps and returns its result. Leaving the loop aborts `run`. The lookup does not
 * wait for the consumer, so `isEnough` sees each step synchronously and can end it in time.
 * @throws the error of `run`; the signal's reason.
 */
export async function* stepsOf(
  run: (signal: Abortable, visit: Visit) => Promise<LookupEnd | undefined>,
  signal: Abortable | undefined,
  isEnough: Visit = () => false,
): AsyncGenerator<QueryStep, LookupEnd | undefined, undefined> {
  signal?.throwIfAborted();
  const stop = new AbortScope();
  const removeAbort = onAbort(signal, () => stop.abort(signal?.reason));
  const arrived: QueryStep[] = []; // not yet yielded; at most one per request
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
