// How often something was done lately, for each of any number of places, in a table that cannot be grown from outside.

import { limits } from '../../base/limits.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { SaltedSlots } from './salted-slots.js';

/** Places that happen to share a slot are gone to less often, never more. */
export class DialRate {
  readonly #maxDials: number;
  readonly #windowMs: number;
  // When each slot was gone to, within its window. Bounded by limits.dialPrefixes, and each list by options.most.
  readonly #slots = new LazyMap<number, number[]>();
  readonly #places: SaltedSlots;

  constructor(maxDials: number, windowMs: number, randomBytes: (count: number) => Uint8Array) {
    this.#maxDials = maxDials;
    this.#windowMs = windowMs;
    this.#places = new SaltedSlots(limits.dialPrefixes, randomBytes);
  }

  get size(): number {
    return this.#slots.size;
  }

  /** Whether the place was gone to as often as it may be. */
  isSpent(place: string, now: number): boolean {
    return this.#recent(this.#places.of(place), now).length >= this.#maxDials;
  }

  count(place: string, now: number): void {
    const slot = this.#places.of(place);
    this.#slots.set(slot, [...this.#recent(slot, now), now]);
  }

  #recent(slot: number, now: number): readonly number[] {
    return (this.#slots.get(slot) ?? []).filter((time) => time > now - this.#windowMs);
  }
}
