// Decides whether a find can do without a search. The LRU cache has the contacts and the misses, and `leases.ts` says for
// how long they hold.

import type { ContactId } from '../../../base/id/contact-id.ts';
import { limits } from '../../../base/limits.ts';
import { times } from '../../times.ts';
import { type Copy, isConfirmedSince } from '../contacts/copy.ts';
import type { Lease } from './lease.ts';
import type { Leases } from './leases.ts';
import type { ReadOptions } from './reads.ts';
import type { SearchDeps } from './search.ts';

export interface CachedResultsDeps extends Pick<SearchDeps, 'options' | 'contacts' | 'stalls'> {
  readonly leases: Pick<Leases, 'useCached' | 'isStillSilent'>;
}

export const MISS = 'miss';

export class CachedResults {
  readonly #deps: CachedResultsDeps;

  constructor(deps: CachedResultsDeps) {
    this.#deps = deps;
  }

  /** The result for a find with these options, or `undefined` if it must search. The call counts as a use. */
  resultOf(id: ContactId, options: ReadOptions, now: number): Copy | typeof MISS | undefined {
    const { alive = false, maxAgeMs = limits.cacheMs, onLease } = options;
    const lease = this.#deps.leases.useCached(id, now);
    const cached = lease?.cached === 'contact' ? this.#cachedValue(lease, maxAgeMs, alive, now) : undefined;
    if (lease !== undefined && (cached !== undefined || this.#hasCachedMiss(lease, maxAgeMs))) {
      onLease?.(lease);
      return cached ?? MISS;
    }
    return onLease
      ? undefined
      : this.#unrivalledRegistration(id, Math.max(now - maxAgeMs, this.#deps.stalls.lastAt(now)));
  }

  /** Whether the cache has a contact or a "not found" for a find with default options. The call counts as a use. */
  has(id: ContactId): boolean {
    const { contacts, leases, options } = this.#deps;
    const now = options.runtime.now();
    const lease = leases.useCached(id, now);
    if (lease?.cached !== 'contact') return lease !== undefined && this.#hasCachedMiss(lease, limits.cacheMs);
    // Without an entry, `#cachedValue` could take the turn to search for a silent host, and no search would follow.
    return (
      contacts.cache.get(id) !== undefined &&
      this.#cachedValue(lease, limits.cacheMs, false, now) !== undefined
    );
  }

  /** The cached copy, if a find with these options may return it. */
  #cachedValue(lease: Lease, maxAgeMs: number, alive: boolean, now: number): Copy | undefined {
    const { contacts, leases } = this.#deps;
    let cached = contacts.cache.get(lease.id);
    const mayAskOtherId = cached === undefined && !alive && now - lease.settledAt <= maxAgeMs;
    if (mayAskOtherId && leases.isStillSilent(lease, now)) cached = contacts.cache.incumbent(lease.id);
    if (cached === undefined || (alive && cached.silent !== undefined)) return undefined;
    if (cached.isGivenUp) return maxAgeMs >= times.minSilentHostMs ? cached : undefined;
    const isCurrent =
      isConfirmedSince(cached, now - maxAgeMs) && contacts.screening.staleness(cached) === undefined;
    return isCurrent ? cached : undefined;
  }

  #hasCachedMiss({ id, cached, isFirmMiss }: Lease, maxAgeMs: number): boolean {
    const mostMs = isFirmMiss ? limits.cacheMs : limits.missMs;
    return cached === 'miss' && this.#deps.contacts.cache.hasNotFound(id, Math.min(maxAgeMs, mostMs));
  }

  /**
   * Our own registration needs no lease if the holders have recently reported no better contact, because they tell a host that it
   * is outranked. They do not tell it when a set grows.
   */
  #unrivalledRegistration(id: ContactId, since: number): Copy | undefined {
    const { contacts } = this.#deps;
    if (!contacts.registrations.isUnrivalled(id, since) || contacts.cache.get(id) !== undefined)
      return undefined;
    const own = contacts.ownCopy(id);
    return own && !contacts.values.mayBeSet(own) ? own : undefined;
  }
}
