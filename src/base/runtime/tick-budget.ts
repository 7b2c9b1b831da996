// Splits long work that other nodes cause into parts. Each turn of the event loop does a limited number of parts, taken in turn from each piece
// of work, and then lets the process do other things.

import type { Runtime, Timer } from '../contracts/runtime.js';

export class TickBudget {
  readonly #runtime: Pick<Runtime, 'setTimer'>;
  readonly #most: number;
  // Bounded by the sessions: of each, one piece of work at a time waits.
  readonly #waiting: (() => void)[] = [];
  #left: number;
  /** Set from the first part of a turn to the end of that turn. */
  #turnEnd: Timer | undefined;
  #isClosed = false;

  /** `most`: parts in one turn. */
  constructor(runtime: Pick<Runtime, 'setTimer'>, most: number) {
    this.#runtime = runtime;
    this.#most = most;
    this.#left = most;
  }

  /** Resolves when the next part may be done. `undefined` where that is now. */
  next(): Promise<void> | undefined {
    this.#count();
    if (this.#left === 0) return new Promise((resolve) => void this.#waiting.push(resolve));
    this.#left--;
    return undefined;
  }

  /** Drops the work that waits. */
  close(): void {
    this.#isClosed = true;
    this.#turnEnd?.cancel();
  }

  #count(): void {
    if (this.#isClosed) return;
    this.#turnEnd ??= this.#runtime.setTimer(0, () => {
      this.#turnEnd = undefined;
      const due = this.#waiting.splice(0, this.#most);
      this.#left = this.#most - due.length;
      if (due.length > 0) this.#count();
      for (const resolve of due) resolve();
    });
  }
}
