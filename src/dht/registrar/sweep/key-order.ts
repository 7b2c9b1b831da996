// Sorts the ids of a sweep by key, in 8 bytes per id. Each bucket is sorted when the sweep reaches it, since
// sorting a million ids at once would block the event loop.

import { lowerBound } from './region.js';

/**
 * An item's 32-bit key prefix and its index are packed into one double, which leaves 20 bits for the index.
 */
const MAX_ITEMS = 2 ** 20;
/** One bucket for each value of a key's first byte. */
const BUCKETS = 256;
const BUCKET_SIZE = 2 ** 32 / BUCKETS;

export class KeyOrder {
  static readonly maxItems = MAX_ITEMS;
  // Prefix and index packed into one number, which sorts a dozen times as fast as objects.
  readonly #order: Float64Array;
  /** The start position of each bucket, followed by the end of the last. */
  readonly #starts = new Uint32Array(BUCKETS + 1);
  readonly #isSorted = new Uint8Array(BUCKETS);

  /**
   * Distributes the items into their buckets with a counting sort. `prefixes`: the key prefix of each item.
   */
  constructor(prefixes: Uint32Array) {
    if (prefixes.length > MAX_ITEMS) throw new RangeError(`${prefixes.length} > ${MAX_ITEMS} items`);
    this.#order = new Float64Array(prefixes.length);
    const ends = this.#starts.subarray(1);
    for (const prefix of prefixes) (ends[bucketOf(prefix)] as number)++;
    for (let bucket = 1; bucket < BUCKETS; bucket++) (ends[bucket] as number) += ends[bucket - 1] as number;
    const next = this.#starts.slice();
    for (let index = 0; index < prefixes.length; index++) {
      const prefix = prefixes[index] as number;
      const bucket = bucketOf(prefix);
      this.#order[next[bucket] as number] = prefix * MAX_ITEMS + index;
      (next[bucket] as number)++;
    }
  }

  get size(): number {
    return this.#order.length;
  }

  /** The index of the item at a position of the sorted order. */
  indexAt(position: number): number {
    return this.#packedAt(position) % MAX_ITEMS;
  }

  /** The first position whose prefix is at least `prefix`. */
  positionOf(prefix: number): number {
    const bucket = bucketOf(prefix);
    if (bucket >= BUCKETS) return this.size;
    this.#sort(bucket);
    return lowerBound(this.#order, prefix * MAX_ITEMS, this.#starts[bucket], this.#starts[bucket + 1]);
  }

  #packedAt(position: number): number {
    // An unsorted bucket already has the right items, so any of them identifies the bucket.
    this.#sort(bucketOf((this.#order[position] as number) / MAX_ITEMS));
    return this.#order[position] as number;
  }

  #sort(bucket: number): void {
    if (this.#isSorted[bucket]) return;
    this.#isSorted[bucket] = 1;
    this.#order.subarray(this.#starts[bucket], this.#starts[bucket + 1]).sort();
  }
}

function bucketOf(prefix: number): number {
  return Math.floor(prefix / BUCKET_SIZE);
}
