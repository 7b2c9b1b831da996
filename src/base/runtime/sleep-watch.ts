// Detects that the machine was suspended: the wall clock has moved on and the monotonic clock has not.

import type { Runtime } from '../contracts/runtime.js';
import { wallClock } from './wall-clock.js';

/** The shortest sleep that counts. Timer delays and small clock corrections stay below it. */
const MIN_MS = 60_000;

export class SleepWatch {
  readonly #runtime: Runtime;
  #shiftMs: number;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#shiftMs = wallClock(runtime) - runtime.now();
  }

  /** Whether the machine has slept since the last call. A clock that was set forward also counts. */
  hasSlept(): boolean {
    const before = this.#shiftMs;
    this.#shiftMs = wallClock(this.#runtime) - this.#runtime.now();
    return this.#shiftMs - before > MIN_MS;
  }
}
