// A rate limiter with a fixed window of one second per sender.

const SECOND_MS = 1_000;

export class WindowLimiter {
  readonly #max: number;
  readonly #maxSenders: number;
  // Bounded by #maxSenders, and cleared each second.
  readonly #counts = new Map<string, number>();
  #since = 0;

  constructor(max: number, maxSenders: number) {
    this.#max = max;
    this.#maxSenders = maxSenders;
  }

  /** Counts one event. Returns false if the sender is over its limit. */
  take(sender: string, now: number): boolean {
    if (now - this.#since >= SECOND_MS) {
      this.#counts.clear();
      this.#since = now;
    }
    const count = this.#counts.get(sender) ?? 0;
    if (count >= this.#max || (count === 0 && this.#counts.size >= this.#maxSenders)) return false;
    this.#counts.set(sender, count + 1);
    return true;
  }
}
