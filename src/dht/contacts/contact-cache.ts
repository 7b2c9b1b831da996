// The cache of found contacts. An entry expires with the holder's replica, or after limits.cacheMs at most.

import { LRUCache } from 'lru-cache';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

interface Clock {
  readonly perf: { readonly now: () => number };
  readonly ttlResolution: 0;
}

export class ContactCache {
  readonly #clock: Clock;
  // Bounded by limits.cacheEntries and limits.cacheBytes. Created on first use, because an LRUCache allocates
  // all its entries at once (bench: `memory`).
  #cache: LRUCache<ContactId, EncodedContact> | undefined;
  // The negative cache: ids that were not found. Bounded by limits.misses, and created on first use.
  #misses: LRUCache<ContactId, true> | undefined;

  constructor(now: () => number) {
    // With any other resolution, LRUCache sets its own timers.
    this.#clock = { perf: { now }, ttlResolution: 0 };
  }

  get size(): number {
    return this.#cache?.size ?? 0;
  }

  get bytes(): number {
    return this.#cache?.calculatedSize ?? 0;
  }

  get misses(): number {
    return this.#misses?.size ?? 0;
  }

  get(id: ContactId): EncodedContact | undefined {
    return this.#cache?.get(id);
  }

  /** The remaining lifetime of the entry. */
  ttlMs(id: ContactId): number {
    return this.#cache?.getRemainingTTL(id) ?? 0;
  }

  set(contact: EncodedContact, ttlMs: number): void {
    this.#misses?.delete(contact.id);
    const ttl = Math.ceil(Math.min(ttlMs, limits.cacheMs));
    if (ttl <= 0) return;
    this.#cache ??= new LRUCache({
      ...this.#clock,
      max: limits.cacheEntries,
      maxSize: limits.cacheBytes,
      sizeCalculation: ({ bytes }) => bytes.length,
    });
    this.#cache.set(contact.id, contact, { ttl });
  }

  delete(id: ContactId): void {
    this.#cache?.delete(id);
    this.#misses?.delete(id);
  }

  /** Drops the contacts of a host that is gone. Its entities may have moved. */
  forgetHost(host: EncodedContact): void {
    for (const [id, contact] of [...(this.#cache?.entries() ?? [])])
      if (haveSameAddresses(contact, host)) this.#cache?.delete(id);
  }

  missed(id: ContactId): void {
    this.#misses ??= new LRUCache({ ...this.#clock, max: limits.misses, ttl: limits.missMs });
    this.#misses.set(id, true);
  }

  isMissing(id: ContactId): boolean {
    return this.#misses?.has(id) ?? false;
  }
}
