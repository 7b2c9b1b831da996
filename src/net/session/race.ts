// Staggered parallel attempts (Happy Eyeballs, RFC 8305 §5). The next attempt starts when one fails or the
// head start is over. The first success wins.

import { DisgoverError } from '../../base/errors.js';
import { type Abortable, onAbort } from '../../base/runtime/abort.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';

export interface RaceOptions<Prize> {
  readonly alarms: Alarms;
  /** How long an attempt runs before the next one starts beside it. */
  readonly headStartMs: number;
  readonly signal: Abortable;
  /** Releases a result that arrives after the race is over. */
  readonly discard: (prize: Prize) => void;
}

/** The abort reason of the losing attempts. It never reaches a caller, so one instance serves all. */
const lost = new DisgoverError('CLOSED', 'another way was faster');

/**
 * Resolves to the first result and aborts the other attempts. `ways` must not be empty.
 * @throws the signal's reason, or an AggregateError with one error for each of `ways`, in order.
 */
export async function race<Way, Prize>(
  ways: readonly Way[],
  attempt: (way: Way, signal: AbortSignal) => Promise<Prize>,
  { alarms, headStartMs, signal, discard }: RaceOptions<Prize>,
): Promise<Prize> {
  signal.throwIfAborted();
  const running = new AbortController();
  const faults: unknown[] = []; // one for each way
  let begun = 0;
  let failed = 0;
  let alarm: Alarm | undefined;
  let removeAbort = () => {};
  try {
    return await new Promise<Prize>((resolve, reject) => {
      removeAbort = onAbort(signal, () => {
        running.abort(signal.reason);
        reject(signal.reason);
      });
      const won = (prize: Prize) => {
        // Two attempts may succeed in the same tick.
        if (running.signal.aborted) return discard(prize);
        running.abort(lost);
        resolve(prize);
      };
      const begin = () => {
        alarm?.cancel();
        const turn = begun++;
        if (begun < ways.length) alarm = alarms.after(headStartMs, begin);
        attempt(ways[turn] as Way, running.signal).then(won, (fault) => {
          faults[turn] = fault;
          failed++;
          if (running.signal.aborted) return;
          if (begun < ways.length) begin();
          else if (failed === ways.length) reject(new AggregateError(faults));
        });
      };
      begin();
    });
  } finally {
    alarm?.cancel();
    removeAbort();
  }
}
