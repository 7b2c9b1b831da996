// Limits the work that peers cause in one turn of the event loop. Long jobs run in parts, round-robin.
//
// The budget is refilled in the turn after it is used up, however many turns that took. So a node with little work sets few timers.

import type { Runtime, Timer } from '../contracts/runtime.ts';

export class TickBudget {
  readonly #runtime: Pick<Runtime, 'setTimer'>;
  readonly #max: number;
  // Bounded by the sessions: each has at most one waiting job.
  readonly #waiting: (() => void)[] = [];
  #left: number;
  #refill: Timer | undefined;
  #isClosed = false;

  /** `max` is the number of parts in one turn. */
  constructor(runtime: Pick<Runtime, 'setTimer'>, max: number) {
    this.#runtime = runtime;
    this.#max = max;
    this.#left = max;
  }

  /** Returns `undefined` if the next part may run now, or else a promise to wait for. */
  next(): Promise<void> | undefined {
    if (this.#left === 0) return new Promise((resolve) => void this.#waiting.push(resolve));
    this.#use(1);
    return undefined;
  }

  /** Drops the waiting jobs. */
  close(): void {
    this.#isClosed = true;
    this.#refill?.cancel();
  }

  #use(parts: number): void {
    this.#left -= parts;
    if (this.#left > 0 || this.#isClosed) return;
    this.#refill = this.#runtime.setTimer(0, () => {
      const due = this.#waiting.splice(0, this.#max);
      this.#left = this.#max;
      this.#use(due.length);
      for (const resolve of due) resolve();
    });
  }
}
