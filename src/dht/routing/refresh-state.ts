// Tracks which buckets are due for a refresh. It does no I/O.

import { bucketIndex } from '../../base/id/distance.js';
import type { Key } from '../../base/id/key.js';

export class RefreshState {
  readonly #own: Key;
  // When each bucket last had a lookup or was filled. Each collection here has at most 256 entries.
  readonly #lookedUpAt = new Map<number, number>();
  // The buckets that have been filled. Any other bucket needs a refresh, even if it had a recent lookup.
  readonly #filled = new Set<number>();
  // Buckets that have lost an entry since their last fill.
  readonly #lost = new Set<number>();

  constructor(own: Key) {
    this.#own = own;
  }

  /** Records a lookup of `target`, which postpones the next refresh of its bucket. */
  recordLookup(target: Key, now: number): void {
    const bucket = bucketIndex(this.#own, target);
    if (bucket !== undefined) this.#lookedUpAt.set(bucket, now);
  }

  /** Records that no more nodes can be found for the bucket. */
  markFilled(bucket: number, now: number): void {
    this.#filled.add(bucket);
    this.#lost.delete(bucket);
    this.#lookedUpAt.set(bucket, now);
  }

  /** Makes all buckets due for a refresh. */
  forgetFilled(): void {
    this.#filled.clear();
  }

  /** Records that the bucket has lost an entry and has no replacement. */
  markUnfilled(bucket: number): void {
    this.#lost.add(bucket);
  }

  wasFilled(bucket: number): boolean {
    return this.#filled.has(bucket);
  }

  /**
   * The buckets that are unfilled or have seen no lookup within `msOf(bucket)`, furthest first. Stops at
   * `nearest`, the bucket of our kth closest neighbour, because the lookup of our own key fills closer
   * buckets.
   */
  staleBuckets(nearest: number, now: number, msOf: (bucket: number) => number): readonly number[] {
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
