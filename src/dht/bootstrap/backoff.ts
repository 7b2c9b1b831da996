// When what has failed is tried again: seeds and sources alike.

import type { Runtime } from '../../base/contracts/runtime.js';
import { randomFraction } from '../../base/runtime/random.js';

export const MIN_BACKOFF_MS = 1_000;
export const MAX_BACKOFF_MS = 60_000;

/** Milliseconds after so many failures in a row: a second at least, and by chance up to twice as much as the time before, a minute at most. */
export function backoffMs(runtime: Runtime, failures: number): number {
  const maxMs = Math.min(MIN_BACKOFF_MS * 2 ** failures, MAX_BACKOFF_MS);
  return MIN_BACKOFF_MS + randomFraction(runtime) * (maxMs - MIN_BACKOFF_MS);
}
