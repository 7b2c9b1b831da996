// `find` resolves an id to its value: the arbiter's result for the contacts that hosts have registered.
//
// Problem: only a host knows whether its registration is current. The holders (the nodes closest to the id)
// keep copies, which can be stale or missing, and any node can be unreachable. A find must tell "this id does
// not exist" from "I could not find out".
//
// Steps:
// 1. Use the cached contact or "not found" if the caller's options allow it (`cached-results.ts`), until a notice ends it
//    (`leases.ts`). A member of a cluster first looks into its list (`listed-finds.ts`).
// 2. Otherwise start a search, or join an identical one (`shared-searches.ts`). It reads the local copies, and runs a
//    lookup towards the holders (`search.ts`). `sides.ts` extends this to networks with several transports.
// 3. A copy that is older than `maxAgeMs` is confirmed with its host, normally by the holder
//    (`contacts/confirm/confirmer.ts`).
// 4. `verdict.ts` turns the responses into a contact, "not found", an error, or another search.
// 5. If the cache has a different contact, the arbiter decides between the two (`cache-conflicts.ts`).
//    A grow-only set is merged with every other version that this node has (`contacts/grow-only-sets.ts`).
//
// Invariant: a search reports "not found" only if enough holders respond without a copy. Otherwise the find
// rejects. `verdict.ts` says how many are enough, and why.
//
// The contact of an unresponsive host is returned if half of the holders have it, until half of those have given the host up
// (`contacts/standing.ts`). `alive` gives it up at once, and so does a caller that has reported it as unreachable. The node's
// own reads (`findCopy`) still get such a contact, because a successor's version must follow it.

import type { ContactId } from '../../../base/id/contact-id.ts';
import { invariant } from '../../../base/invariant.ts';
import { limits } from '../../../base/limits.ts';
import { abortable } from '../../../base/runtime/abort.ts';
import { sleep } from '../../../base/runtime/sleep.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import type { Freshness } from '../../../base/wire/messages.ts';
import type { RunOptions } from '../../kademlia/lookup/lookup-runner.ts';
import { type Copy, setCopy, unlessGivenUp } from '../contacts/copy.ts';
import type { CacheConflicts } from './cache-conflicts.ts';
import { CachedResults, MISS } from './cached-results.ts';
import type { Lease } from './lease.ts';
import type { Leases } from './leases.ts';
import { ListedFinds, type ListedFindsDeps } from './listed-finds.ts';
import { lookupSteps } from './lookup-steps.ts';
import { type Read, type ReadOptions, readForRetry, readOf } from './reads.ts';
import { idMayExistError, Search, type SearchDeps, type SearchLimits } from './search.ts';
import { SharedSearches } from './shared-searches.ts';
import { hasHeardEachSide, type SearchContext, verdictOf } from './verdict.ts';

/** `isIncomplete`: the search could not ask some nodes, which may have a better contact. */
export type FoundCopy = Copy & { readonly isIncomplete?: true };

interface Result {
  readonly copy: FoundCopy | undefined;
  readonly lease?: Lease;
}

export interface FinderDeps extends SearchDeps, Pick<ListedFindsDeps, 'admission' | 'unreachable'> {
  readonly leases: Pick<Leases, 'open' | 'settle' | 'close' | 'useCached' | 'isStillSilent'>;
  readonly cacheConflicts: Pick<CacheConflicts, 'isOlderThanKnown' | 'rivalOf' | 'resolve'>;
}

/** A find starts another search only if more than this is left of its timeout. */
const RETRY_NEEDS_MS = 200;
/** The shortest pause before a retry, while holders are joining or closing. */
const MIN_PAUSE_MS = RETRY_NEEDS_MS / 2;

export class Finder {
  readonly #deps: FinderDeps;
  readonly #listed: ListedFinds;
  readonly #cached: CachedResults;
  readonly #searches: SharedSearches<Result>;

  constructor(deps: FinderDeps) {
    this.#deps = deps;
    this.#listed = new ListedFinds(deps, this);
    this.#cached = new CachedResults(deps);
    this.#searches = new SharedSearches(deps, (id, read, limits) => this.#search(id, read, limits));
  }

  /** Resolves an id to its contact. @throws as `Disgover.find`. */
  async find(id: ContactId, options: ReadOptions = {}): Promise<EncodedContact | undefined> {
    if (!this.#deps.extensions.isEmpty) return this.#listed.find(id, options);
    return unlessGivenUp(await this.findCopy(id, options))?.contact;
  }

  /** Finds the id in the cache, or else by a search of the network. */
  async findCopy(id: ContactId, options: ReadOptions): Promise<FoundCopy | undefined> {
    options.signal?.throwIfAborted();
    const { contacts, self, stalls } = this.#deps;
    if (id === self.contact.id) return contacts.ownCopy(id);
    const { runtime } = this.#deps.options;
    const now = runtime.now();
    stalls.onFind(now);
    if (!options.fresh && (options.agree ?? 1) === 1) {
      if (stalls.isWaking && contacts.held.hasId(id)) await sleep(runtime, 0);
      const cached = this.#cached.resultOf(id, options, now);
      if (cached !== undefined) return cached === MISS ? undefined : cached;
    }
    // If the application has reported the id as unreachable, the holders do not know that. A `maxAgeMs` of 0
    // makes them confirm their copies with the host.
    const wanted = this.#deps.unreachable.has(id, now) ? { ...options, maxAgeMs: 0 } : options;
    const { copy, lease } = await this.#searches.join(
      id,
      readOf(options, this.#freshnessOf(id, wanted)),
      options,
      now,
    );
    if (lease !== undefined) options.onLease?.(lease);
    return copy;
  }

  /** Whether the cache has a contact or a "not found" for a find with default options. The call counts as a use. */
  isCached(id: ContactId): boolean {
    return this.#cached.has(id);
  }

  lookup(id: ContactId, options: RunOptions): ReturnType<typeof lookupSteps> {
    return lookupSteps(id, this.#freshnessOf(id, options), options, this.#deps);
  }

  /** The number of searches in progress. */
  get size(): number {
    return this.#searches.size;
  }

  /** Runs a search, repeats it for as long as the verdict demands, and caches the result. */
  async #search(id: ContactId, read: Read, limits: SearchLimits): Promise<Result> {
    const { leases } = this.#deps;
    const lease = leases.open(id, read.freshness.isWatched === true);
    try {
      return await this.#searchUnder(lease, read, limits);
    } finally {
      leases.close(lease);
    }
  }

  async #searchUnder(lease: Lease, read: Read, limits: SearchLimits): Promise<Result> {
    const { id } = lease;
    const stampAtStart = this.#ownRegistrationStamp(id);
    const search = new Search(this.#deps, lease, read, limits);
    const findings = await search.collect();
    const context = this.#contextForVerdict(read, search);
    let verdict = verdictOf(findings, context);
    if (verdict.type === 'askMajority')
      verdict = verdictOf({ ...findings, hasMajority: await search.askMajority() }, context);
    if (verdict.type === 'absent' && search.doAllHoldersRefuse && (await search.isAnyHolderHeard()))
      verdict = {
        type: 'unknown',
        why: 'its holders run, but a firewall rejects the connections of this node',
      };
    if (verdict.type === 'found' && this.#needsFreshConfirmation(verdict.value, read, search))
      verdict = { type: 'again', retryKind: 'confirming' };
    if (verdict.type === 'unknown')
      throw verdict.why === undefined ? search.failure : idMayExistError(verdict.why);
    if (verdict.type === 'again') {
      if (verdict.retryKind === 'later') await this.#pauseBeforeRetry(search, limits);
      return this.#search(id, readForRetry(read, verdict.retryKind), { ...limits, timeoutMs: search.leftMs });
    }
    invariant(
      'a miss rests on a holder of each side',
      () => verdict.type !== 'absent' || hasHeardEachSide(findings),
    );
    if (read.withoutOwn) return { copy: verdict.type === 'found' ? verdict.value : undefined };
    let value =
      verdict.type === 'found' ? await this.#arbitrateWithCached(verdict.value, read, search) : undefined;
    if (this.#deps.arbitration.mayMerge(id))
      value = this.#deps.contacts.sets.complete(id, value, search.straySets);
    if (value?.isGrowOnly) value = setCopy(value.contact, value.expiresAt, search.startedAt);
    // Do not cache the value if our own registration changed during the search. A set has that change by now.
    if (this.#ownRegistrationStamp(id) !== stampAtStart && !value?.isGrowOnly) return { copy: value };
    search.chooseSources(value);
    this.#deps.leases.settle(lease, value);
    const copy = this.#filterAndCache(lease, value, read, search);
    return { copy: copy && search.isIncomplete ? { ...copy, isIncomplete: true } : copy, lease };
  }

  #needsFreshConfirmation(found: Copy, { freshness }: Read, search: Search): boolean {
    const hasTimeToAskHost = search.leftMs > 2 * freshness.waitMs;
    const trustsRecentCopies = freshness.maxAgeMs > 0 && freshness.maxAgeMs <= limits.cacheMs;
    return hasTimeToAskHost && trustsRecentCopies && this.#deps.cacheConflicts.isOlderThanKnown(found);
  }

  #arbitrateWithCached(found: Copy, read: Read, search: Search): Copy | Promise<Copy> {
    const { cacheConflicts } = this.#deps;
    const cached = cacheConflicts.rivalOf(found);
    if (cached === undefined) return found;
    return cacheConflicts.resolve(cached, found, Math.min(read.freshness.waitMs, search.leftMs) / 2);
  }

  #contextForVerdict({ freshness, hasRetriedForLostHolders = false }: Read, search: Search): SearchContext {
    const { options, lookupRunner } = this.#deps;
    return {
      alive: freshness.alive,
      confirmsEveryCopy: freshness.maxAgeMs === 0,
      hasRetriedForLostHolders,
      mayAskMajority: options.replicas < lookupRunner.k,
      hasTimeToRetry: search.leftMs > RETRY_NEEDS_MS,
    };
  }

  /**
   * Pauses for as long as the search took, so that retries back off when the group is busy. The pause is raised to
   * MIN_PAUSE_MS, but always leaves half of the remaining time for the retry.
   */
  #pauseBeforeRetry(search: Search, { timeoutMs, signal }: SearchLimits): Promise<void> {
    const tookMs = timeoutMs - search.leftMs;
    const pauseMs = Math.min(Math.max(MIN_PAUSE_MS, tookMs), search.leftMs / 2);
    return abortable(this.#deps.alarms.sleep(pauseMs), signal);
  }

  /** Returns the value that the caller gets, and caches it if it is valid for other finds too. */
  #filterAndCache(lease: Lease, value: Copy | undefined, read: Read, search: Search): Copy | undefined {
    const { id } = lease;
    const { contacts, arbitration, unreachable, options } = this.#deps;
    const { alive } = read.freshness;
    if (value === undefined) {
      // A merged entity has ended, and its cached fields must not get into the next one.
      if (!alive && contacts.cache.get(id)?.isMerge) contacts.dropCached(id);
      // With `alive`, "not found" may only mean that the host is unresponsive, so it is not cached.
      if (!search.mayCacheMiss || alive) return undefined;
      lease.cached = 'miss';
      contacts.cacheNotFound(id);
      return undefined;
    }
    if (value.silent === 'host' && unreachable.hasContact(value.contact, options.runtime.now()))
      return undefined;
    // In a leased set, each host contributes its own elements. `alive` omits those of unresponsive hosts, so the
    // result must not be cached for other finds.
    const mayBePartialSet = alive && arbitration.isLeasedSet(value.contact);
    if (mayBePartialSet) return value;
    lease.cached = 'contact';
    contacts.recordFound(value);
    return value;
  }

  /** A number that orders this node's registrations of the id. `undefined` if the id is not registered here. */
  #ownRegistrationStamp(id: ContactId): number | undefined {
    return this.#deps.contacts.registrations.get(id)?.stamp;
  }

  #freshnessOf(
    id: ContactId,
    options: Pick<ReadOptions, 'fresh' | 'alive' | 'maxAgeMs' | 'timeoutMs'>,
  ): Freshness {
    const { fresh, alive = false, maxAgeMs = fresh ? 0 : limits.cacheMs, timeoutMs } = options;
    const readsLargeSet = this.#deps.arbitration.largeSets.mayBeLarge(id);
    return { maxAgeMs, alive, waitMs: this.#hostWaitMs(timeoutMs), readsLargeSet };
  }

  /** How long a holder may wait for a host to confirm a copy. */
  #hostWaitMs(findTimeoutMs: number = limits.lookupMs): number {
    const dialAndRequestMs = 2 * this.#deps.roundTrip.deadlineMs;
    // Leave most of the find's time for its other steps.
    const waitMs = Math.min(dialAndRequestMs, findTimeoutMs / 4, limits.requestCeilingMs);
    // The lower bound keeps a find with a short timeout from making a healthy host look unresponsive.
    return Math.floor(Math.max(waitMs, 2 * limits.requestFloorMs));
  }
}
