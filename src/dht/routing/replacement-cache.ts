// Newcomers that wait at a bucket: at a full one for an entry to go (Kademlia §4.1), at others until there is time to ask them.

import { bucketIndex } from '../../base/id/distance.js';
import type { Key } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

export class ReplacementCache {
  readonly #own: Key;
  // At most limits.replacementsPerBucket in each of at most 256 buckets; the oldest goes.
  readonly #byBucket = new Map<number, EncodedContact[]>();

  constructor(own: Key) {
    this.#own = own;
  }

  add(contact: EncodedContact): void {
    const bucket = bucketIndex(this.#own, contact.key);
    if (bucket === undefined) return;
    const waiting = (this.#byBucket.get(bucket) ?? []).filter(({ id }) => id !== contact.id);
    waiting.push(contact);
    if (waiting.length > limits.replacementsPerBucket) waiting.shift();
    this.#byBucket.set(bucket, waiting);
  }

  remove({ id, key }: EncodedContact): void {
    const bucket = bucketIndex(this.#own, key);
    const waiting = bucket === undefined ? undefined : this.#byBucket.get(bucket);
    if (bucket === undefined || waiting === undefined) return;
    const others = waiting.filter((other) => other.id !== id);
    if (others.length > 0) this.#byBucket.set(bucket, others);
    else this.#byBucket.delete(bucket);
  }

  has(contact: EncodedContact): boolean {
    const bucket = bucketIndex(this.#own, contact.key);
    const waiting = bucket === undefined ? undefined : this.#byBucket.get(bucket);
    return waiting?.some((other) => other.equals(contact)) ?? false;
  }

  /** How many wait at the bucket of the key. */
  countAt(key: Key): number {
    return this.#byBucket.get(bucketIndex(this.#own, key) ?? -1)?.length ?? 0;
  }

  /** The newest that waits for a place in the bucket that `key` left: it was seen last. */
  take(key: Key): EncodedContact | undefined {
    const bucket = bucketIndex(this.#own, key);
    if (bucket === undefined) return undefined;
    const waiting = this.#byBucket.get(bucket);
    const newest = waiting?.pop();
    if (waiting?.length === 0) this.#byBucket.delete(bucket);
    return newest;
  }

  /** A key in each bucket where somebody waits. */
  keys(): readonly Key[] {
    return Array.from(this.#byBucket.values(), ([first]) => (first as EncodedContact).key);
  }

  get size(): number {
    let size = 0;
    for (const waiting of this.#byBucket.values()) size += waiting.length;
    return size;
  }
}
