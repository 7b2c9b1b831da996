// The replacement cache (Kademlia §4.1): newcomers that wait for a free place in a bucket, or for their
// check.

import { bucketIndex } from '../../base/id/distance.js';
import type { Key } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

export class ReplacementCache {
  readonly #own: Key;
  // Oldest first. Bounded by limits.replacementsPerBucket in each of 256 buckets.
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

  /** The number of replacements for the bucket of the key. */
  countAt(key: Key): number {
    return this.#byBucket.get(bucketIndex(this.#own, key) ?? -1)?.length ?? 0;
  }

  /** Removes and returns the most recently seen replacement for the bucket of the key. */
  take(key: Key): EncodedContact | undefined {
    const bucket = bucketIndex(this.#own, key);
    if (bucket === undefined) return undefined;
    const waiting = this.#byBucket.get(bucket);
    const newest = waiting?.pop();
    if (waiting?.length === 0) this.#byBucket.delete(bucket);
    return newest;
  }

  /** One key for each bucket that has replacements. */
  keys(): readonly Key[] {
    return Array.from(this.#byBucket.values(), ([first]) => (first as EncodedContact).key);
  }

  get size(): number {
    let size = 0;
    for (const waiting of this.#byBucket.values()) size += waiting.length;
    return size;
  }
}
