// Limits how long a request waits for a change.

import type { Runtime } from '../../base/contracts/runtime.js';
import { limits } from '../../base/limits.js';
import type { Call } from './call.js';

/** Calls `wait` with a signal that aborts when the time is over or the client disconnects. */
export async function waited(
  { signal }: Pick<Call, 'signal'>,
  runtime: Pick<Runtime, 'setTimer'>,
  ms: number,
  wait: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const stop = new AbortController();
  const end = () => stop.abort();
  const timer = runtime.setTimer(Math.min(ms, limits.waitMs), end);
  signal.addEventListener('abort', end);
  try {
    await wait(stop.signal);
  } finally {
    timer.cancel();
    signal.removeEventListener('abort', end);
  }
}
