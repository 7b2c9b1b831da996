// A semaphore with a bounded queue.

import { DisgoverError } from '../errors.js';
import { type Abortable, abortable } from './abort.js';

export class Semaphore {
  readonly #most: number;
  readonly #mostWaiting: number;
  readonly #what: string;
  readonly #waiting = new Set<() => void>();
  #taken = 0;

  /** `what` names the holders of the permits in the message of `ERR_BUSY`, such as `lookups`. */
  constructor(most: number, mostWaiting: number, what: string) {
    this.#most = most;
    this.#mostWaiting = mostWaiting;
    this.#what = what;
  }

  /**
   * Waits for a permit, and resolves to the function that releases it.
   * @throws DisgoverError `ERR_BUSY` if the queue is full; the signal's reason.
   */
  async acquire(signal: Abortable): Promise<() => void> {
    signal.throwIfAborted();
    if (this.#taken >= this.#most) {
      if (this.#waiting.size >= this.#mostWaiting) {
        throw new DisgoverError(
          'BUSY',
          `${this.#taken} ${this.#what} under way, ${this.#waiting.size} waiting`,
        );
      }
      let turn = () => {};
      const called = new Promise<void>((resolve) => {
        turn = resolve;
      });
      this.#waiting.add(turn);
      try {
        await abortable(called, signal);
      } catch (reason) {
        // The permit was granted and the signal aborted in the same turn: pass the permit on.
        if (!this.#waiting.delete(turn)) this.#leave();
        throw reason;
      }
    } else {
      this.#taken++;
    }
    let isLeft = false;
    return () => {
      if (!isLeft) this.#leave();
      isLeft = true;
    };
  }

  /** Hands the permit to the oldest waiter, or frees it. */
  #leave(): void {
    const [next] = this.#waiting;
    if (next === undefined) {
      this.#taken--;
      return;
    }
    this.#waiting.delete(next);
    next();
  }
}
