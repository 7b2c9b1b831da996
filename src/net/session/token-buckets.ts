// A token bucket for each of any number of names, in a table that cannot be grown from outside.

import { limits } from '../../base/limits.js';
import { SaltedSlots } from './salted-slots.js';

export interface Allowance {
  /** What may be taken at once, after a rest. */
  readonly atOnce: number;
  /** What comes back. */
  readonly perSecond: number;
}

/** Names that happen to share a slot share what they may take. */
export class TokenBuckets {
  // When the bucket of each slot is full again, the last taken from last. Bounded by limits.tokenBuckets.
  readonly #fullAt = new Map<number, number>();
  readonly #slots: SaltedSlots;

  constructor(randomBytes: (count: number) => Uint8Array, slots: number = limits.tokenBuckets) {
    this.#slots = new SaltedSlots(slots, randomBytes);
  }

  get size(): number {
    return this.#fullAt.size;
  }

  /** Costs a digest: to be kept where it is asked for often. */
  slotOf(name: string): number {
    return this.#slots.of(name);
  }

  /** False where there is not so much left: then nothing is taken. */
  take(slot: number, count: number, { atOnce, perSecond }: Allowance, now: number): boolean {
    const fullAt = Math.max(now, this.#fullAt.get(slot) ?? 0) + (1_000 * count) / perSecond;
    // Also false where nothing ever comes back, and the limit is no number.
    if (!(fullAt - now <= (1_000 * atOnce) / perSecond)) return false;
    this.#fullAt.delete(slot);
    this.#fullAt.set(slot, fullAt);
    this.#dropFull(now);
    return true;
  }

  /** The time from which the bucket has a token. */
  readyAt(slot: number, { atOnce, perSecond }: Allowance): number {
    return (this.#fullAt.get(slot) ?? 0) - (1_000 * (atOnce - 1)) / perSecond;
  }

  #dropFull(now: number): void {
    for (const [slot, fullAt] of this.#fullAt) {
      if (fullAt > now) return;
      this.#fullAt.delete(slot);
    }
  }
}
