// The time that other machines compare with their own.

import type { Runtime } from '../contracts/runtime.js';

/** Milliseconds since the Unix epoch. A runtime of the application may have one clock for everything. */
export function wallClock(runtime: Pick<Runtime, 'now' | 'wallClock'>): number {
  return runtime.wallClock?.() ?? runtime.now();
}
