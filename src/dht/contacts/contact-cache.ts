// Caches the results of finds. An entry never outlives the replica that it came from.

import { LRUCache } from 'lru-cache';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Copy } from './copy.js';

export class ContactCache {
  readonly #clock: { readonly perf: { readonly now: () => number }; readonly ttlResolution: 0 };
  // Holds at most limits.cacheEntries results. Created on first use, to save memory (bench: `memory`).
  #cache: LRUCache<ContactId, Copy> | undefined;
  // The negative cache: ids that were not found, at most limits.misses. Created on first use.
  #misses: LRUCache<ContactId, true> | undefined;

  constructor(now: () => number) {
    // With a `ttlResolution` above 0, LRUCache would start real timers, which bypass the runtime's clock.
    this.#clock = { perf: { now }, ttlResolution: 0 };
  }

  get size(): number {
    return this.#cache?.size ?? 0;
  }

  get misses(): number {
    return this.#misses?.size ?? 0;
  }

  get(id: ContactId): Copy | undefined {
    return this.#cache?.get(id);
  }

  /** Replaces the id's entry. The new one lasts for `maxMs`, or until the copy expires if that is sooner. */
  set(value: Copy, maxMs: number): void {
    const { id } = value.contact;
    this.delete(id);
    const ttl = Math.ceil(Math.min(value.until - this.#clock.perf.now(), maxMs));
    if (ttl <= 0) return;
    // Limit the entries with `maxSize`, because the option `max` would allocate room for all of them at once.
    this.#cache ??= new LRUCache({ ...this.#clock, maxSize: limits.cacheEntries, sizeCalculation: () => 1 });
    this.#cache.set(id, value, { ttl });
  }

  delete(id: ContactId): void {
    this.#cache?.delete(id);
    this.#misses?.delete(id);
  }

  /** Drops the contacts of a host that is gone. Its entities may have moved. */
  forgetHost(host: EncodedContact): void {
    for (const [id, { contact }] of [...(this.#cache?.entries() ?? [])])
      if (haveSameAddresses(contact, host)) this.#cache?.delete(id);
  }

  /** Caches a "not found" for the id. */
  setNotFound(id: ContactId): void {
    this.#misses ??= new LRUCache({ ...this.#clock, max: limits.misses, ttl: limits.missMs });
    this.#misses.set(id, true);
  }

  /** Whether the cache has a "not found" for the id that is younger than `maxAgeMs`. */
  hasNotFound(id: ContactId, maxAgeMs = Number.POSITIVE_INFINITY): boolean {
    if (!this.#misses?.has(id)) return false;
    const ageMs = limits.missMs - this.#misses.getRemainingTTL(id);
    return ageMs < maxAgeMs;
  }
}
