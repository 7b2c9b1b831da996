// Caches the results of finds. An entry never outlives the replica that it came from.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Copy } from './copy.js';

export class ContactCache {
  readonly #now: () => number;
  // The least recently used entry makes room for a new one.
  readonly #found = new LatestMap<ContactId, { readonly copy: Copy; readonly until: number }>(
    limits.cacheEntries,
  );
  // The negative cache: when each id was not found.
  readonly #notFound = new LatestMap<ContactId, number>(limits.misses);

  constructor(now: () => number) {
    this.#now = now;
  }

  get size(): number {
    return this.#found.size;
  }

  get notFoundCount(): number {
    return this.#notFound.size;
  }

  get(id: ContactId): Copy | undefined {
    const entry = this.#found.get(id);
    if (entry === undefined) return undefined;
    if (entry.until < this.#now()) return void this.#found.delete(id);
    this.#found.set(id, entry);
    return entry.copy;
  }

  /** Replaces the id's entry. The new one lasts for `maxMs`, or until the copy expires if that is sooner. */
  set(copy: Copy, maxMs: number): void {
    const { id } = copy.contact;
    const now = this.#now();
    const until = Math.min(copy.expiresAt, now + maxMs);
    this.delete(id);
    if (until > now) this.#found.set(id, { copy, until });
  }

  delete(id: ContactId): void {
    this.#found.delete(id);
    this.#notFound.delete(id);
  }

  /** Drops the contacts of a host that is gone, because other hosts may have registered its ids since. */
  forgetHost(host: EncodedContact): void {
    for (const [id, { copy }] of this.#found)
      if (haveSameAddresses(copy.contact, host)) this.#found.delete(id);
  }

  /** Caches a "not found" for the id. */
  setNotFound(id: ContactId): void {
    this.#notFound.set(id, this.#now());
  }

  /** Whether the cache has a "not found" for the id that is younger than `maxAgeMs`. */
  hasNotFound(id: ContactId, maxAgeMs = Number.POSITIVE_INFINITY): boolean {
    const missedAt = this.#notFound.get(id);
    if (missedAt === undefined) return false;
    const ageMs = this.#now() - missedAt;
    return ageMs <= limits.missMs && ageMs < maxAgeMs;
  }
}
