// Whether the process was suspended: its timers and deadlines stood still, and those of other nodes did not.

import type { Runtime } from '../contracts/runtime.js';
import { wallClock } from './wall-clock.js';

/** More than what timers and small corrections of the clock come to. */
const MIN_MS = 60_000;

export class SleepWatch {
  readonly #runtime: Runtime;
  #shiftMs: number;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#shiftMs = wallClock(runtime) - runtime.now();
  }

  /** Whether it was since the last call. A clock that is set forward looks the same. */
  hasSlept(): boolean {
    const before = this.#shiftMs;
    this.#shiftMs = wallClock(this.#runtime) - this.#runtime.now();
    return this.#shiftMs - before > MIN_MS;
  }
}
