// One token bucket, kept as the time at which it is full again.

export class RateLimit {
  readonly #intervalMs: number;
  readonly #burstMs: number;
  #fullAt = Number.NEGATIVE_INFINITY;

  constructor(atOnce: number, perSecond: number) {
    this.#intervalMs = 1_000 / perSecond;
    this.#burstMs = atOnce * this.#intervalMs;
  }

  /** Takes a token. Returns false if none is left. */
  take(now: number): boolean {
    const fullAt = Math.max(now, this.#fullAt) + this.#intervalMs;
    if (fullAt > now + this.#burstMs + ROUNDING_MS) return false;
    this.#fullAt = fullAt;
    return true;
  }
}

/** The intervals of a burst may add up to a little more than its length. */
const ROUNDING_MS = 0.001;
