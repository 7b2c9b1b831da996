// Limits how long a request waits for a change.

import type { Runtime } from '../../base/contracts/runtime.js';
import { limits } from '../../base/limits.js';
import { withTimeout } from '../../base/runtime/abort.js';
import type { Call } from './call.js';

/** Calls `wait` with a signal that aborts when the time is over or the client disconnects. */
export function waited<Result>(
  { signal }: Pick<Call, 'signal'>,
  timers: Pick<Runtime, 'setTimer'>,
  ms: number,
  wait: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  return withTimeout({ timers, ms: Math.min(ms, limits.waitMs), signal }, (scope) => wait(scope.toSignal()));
}
