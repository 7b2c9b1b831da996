// The replacement cache (Kademlia §4.1): nodes that are waiting to enter the routing table, because their
// bucket is full or their address has not been verified yet.

import { bucketIndex } from '../../base/id/distance.js';
import type { Key } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

/** Stands in for the bucket of our own key, which has none. */
const NO_BUCKET = -1;

export class ReplacementCache {
  readonly #own: Key;
  // The waiting nodes, oldest first: at most limits.replacementsPerBucket for each of 256 buckets.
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
    const bucket = bucketIndex(this.#own, key) ?? NO_BUCKET;
    const others = this.#byBucket.get(bucket)?.filter((other) => other.id !== id);
    if (others?.length) this.#byBucket.set(bucket, others);
    else this.#byBucket.delete(bucket);
  }

  has(contact: EncodedContact): boolean {
    return this.#waitingAt(contact.key).some((other) => other.equals(contact));
  }

  /** The number of replacements for the bucket of the key. */
  countAt(key: Key): number {
    return this.#waitingAt(key).length;
  }

  /** Removes and returns the most recently seen replacement for the bucket of the key. */
  take(key: Key): EncodedContact | undefined {
    const newest = this.#waitingAt(key).at(-1);
    if (newest !== undefined) this.remove(newest);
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

  #waitingAt(key: Key): readonly EncodedContact[] {
    return this.#byBucket.get(bucketIndex(this.#own, key) ?? NO_BUCKET) ?? [];
  }
}
