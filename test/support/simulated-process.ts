// The runtime of one process in a simulation. Its timers wait during a pause, and never run after its end.

import type { Runtime, Timer } from '../../src/index.js';
import type { VirtualRuntime } from '../../src/testing/virtual-runtime.js';

export class SimulatedProcess implements Runtime {
  hasEnded = false;
  readonly #runtime: VirtualRuntime;
  readonly #clockMs: () => number;
  /** The timers that wait for the end of a pause. */
  #overdue: Set<() => void> | undefined;

  /** `clockMs`: how far the wall clock of the process's machine is ahead. */
  constructor(runtime: VirtualRuntime, clockMs = () => 0) {
    this.#runtime = runtime;
    this.#clockMs = clockMs;
  }

  get isPaused(): boolean {
    return this.#overdue !== undefined;
  }

  now(): number {
    return this.#runtime.now();
  }

  wallClock(): number {
    return this.#runtime.wallClock() + this.#clockMs();
  }

  randomBytes(count: number): Uint8Array {
    return this.#runtime.randomBytes(count);
  }

  setTimer(ms: number, run: () => void): Timer {
    let isCancelled = false;
    const fire = () => {
      if (this.#overdue !== undefined) this.#overdue.add(fire);
      else if (!this.hasEnded && !isCancelled) run();
    };
    const timer = this.#runtime.setTimer(ms, fire);
    return {
      cancel() {
        isCancelled = true;
        timer.cancel();
      },
    };
  }

  /** Holds the timers back. Returns the function that lets them run. */
  pause(): () => void {
    const overdue = new Set<() => void>();
    this.#overdue = overdue;
    return () => {
      this.#overdue = undefined;
      for (const run of overdue) this.#runtime.setTimer(0, run);
    };
  }

  end(): void {
    this.hasEnded = true;
  }
}
