// Caches the results of finds. An entry never outlives the replica that it came from.

import { LRUCache } from 'lru-cache';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Copy } from './copy.js';

export class ContactCache {
  readonly #clockOptions: { readonly perf: { readonly now: () => number }; readonly ttlResolution: 0 };
  // Holds at most limits.cacheEntries results. Created on first use, to save memory (bench: `memory`).
  #found: LRUCache<ContactId, Copy> | undefined;
  // The negative cache: ids that were not found, at most limits.misses. Created on first use.
  #notFound: LRUCache<ContactId, true> | undefined;

  constructor(now: () => number) {
    // With a `ttlResolution` above 0, LRUCache would start real timers, which bypass the runtime's clock.
    this.#clockOptions = { perf: { now }, ttlResolution: 0 };
  }

  get size(): number {
    return this.#found?.size ?? 0;
  }

  get notFoundCount(): number {
    return this.#notFound?.size ?? 0;
  }

  get(id: ContactId): Copy | undefined {
    return this.#found?.get(id);
  }

  /** Replaces the id's entry. The new one lasts for `maxMs`, or until the copy expires if that is sooner. */
  set(copy: Copy, maxMs: number): void {
    const { id } = copy.contact;
    this.delete(id);
    const ttl = Math.ceil(Math.min(copy.expiresAt - this.#clockOptions.perf.now(), maxMs));
    if (ttl <= 0) return;
    // Limit the entries with `maxSize`, because the option `max` would allocate room for all of them at once.
    this.#found ??= new LRUCache({
      ...this.#clockOptions,
      maxSize: limits.cacheEntries,
      sizeCalculation: () => 1,
    });
    this.#found.set(id, copy, { ttl });
  }

  delete(id: ContactId): void {
    this.#found?.delete(id);
    this.#notFound?.delete(id);
  }

  /** Drops the contacts of a host that is gone, because other hosts may have registered its ids since. */
  forgetHost(host: EncodedContact): void {
    for (const [id, { contact }] of [...(this.#found?.entries() ?? [])])
      if (haveSameAddresses(contact, host)) this.#found?.delete(id);
  }

  /** Caches a "not found" for the id. */
  setNotFound(id: ContactId): void {
    this.#notFound ??= new LRUCache({ ...this.#clockOptions, max: limits.misses, ttl: limits.missMs });
    this.#notFound.set(id, true);
  }

  /** Whether the cache has a "not found" for the id that is younger than `maxAgeMs`. */
  hasNotFound(id: ContactId, maxAgeMs = Number.POSITIVE_INFINITY): boolean {
    if (!this.#notFound?.has(id)) return false;
    const ageMs = limits.missMs - this.#notFound.getRemainingTTL(id);
    return ageMs < maxAgeMs;
  }
}
