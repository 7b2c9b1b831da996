// Which part of the table was not looked at for long. Pure.

import { bucketIndex } from '../../base/id/distance.js';
import type { Key } from '../../base/id/key.js';

export class RefreshState {
  readonly #own: Key;
  // One moment a bucket, at most 256.
  readonly #lookedUpAt = new Map<number, number>();
  // Buckets that were filled, at most 256: until then, that a lookup went there is not enough.
  readonly #filled = new Set<number>();
  // Those of them that have lost an entry since, which is as if they had not been.
  readonly #lost = new Set<number>();
  #hasRunSelfLookup = false;

  constructor(own: Key) {
    this.#own = own;
  }

  /** A lookup has walked towards `target`. */
  lookedUp(target: Key, now: number): void {
    const bucket = bucketIndex(this.#own, target);
    if (bucket === undefined) this.#hasRunSelfLookup = true;
    else this.#lookedUpAt.set(bucket, now);
  }

  /** The bucket has all that was found for it. */
  filled(bucket: number, now: number): void {
    this.#filled.add(bucket);
    this.#lost.delete(bucket);
    this.#lookedUpAt.set(bucket, now);
  }

  /** All buckets are to be filled anew. */
  forgetFilled(): void {
    this.#filled.clear();
  }

  /** The bucket has lost an entry that nobody replaces. */
  lost(bucket: number): void {
    this.#lost.add(bucket);
  }

  /** Whether the bucket was filled once. */
  wasFilled(bucket: number): boolean {
    return this.#filled.has(bucket);
  }

  /** Whether our neighbours were ever looked for. */
  get hasRunSelfLookup(): boolean {
    return this.#hasRunSelfLookup;
  }

  /**
   * The buckets that were never filled, or not walked to within their time, furthest first. `nearest`: the bucket of the furthest of our
   * neighbours; below it, walking home meets everybody.
   */
  stale(nearest: number, now: number, msOf: (bucket: number) => number): readonly number[] {
    const stale: number[] = [];
    for (let bucket = 255; bucket >= nearest; bucket--) {
      const isFilled = this.#filled.has(bucket) && !this.#lost.has(bucket);
      if (!isFilled || (this.#lookedUpAt.get(bucket) as number) < now - msOf(bucket)) stale.push(bucket);
    }
    return stale;
  }

  lookedUpAt(bucket: number): number | undefined {
    return this.#lookedUpAt.get(bucket);
  }
}
