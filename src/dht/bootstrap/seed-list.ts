// The seeds of all sources in one list without duplicates, with the last result of each.

import { isLiteral } from '../../base/address/host.js';
import type { Fallback } from '../../base/contracts/bootstrap-source.js';
import type { TransportInfo } from '../../base/contracts/transport.js';
import type { DisgoverError } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { addressesOf, addressKey, idOfTarget } from '../../base/wire/addresses.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import type { DialTarget } from '../../net/session/dial-policy.js';
import { SOCKET_TRANSPORTS } from '../seed.js';

/** A seed source, or the options of the node. */
export interface SeedOrigin {
  readonly name: string;
  /** Set for a source of last resort, whose seeds are asked only if all others fail. */
  readonly fallback?: Fallback | undefined;
}

export interface KnownSeed {
  target: DialTarget;
  /** The seed's position in each list that contains it. Empty if all lists have dropped it. */
  readonly rankByOrigin: Map<SeedOrigin, number>;
  isBeingAsked: boolean;
  /** Whether the seed has turned out to be this node. */
  isSelf: boolean;
  /** The id of the node that answered. */
  id: ContactId | undefined;
  triedAt: number | undefined;
  /** The error of the last attempt. */
  fault: DisgoverError | undefined;
  /** Consecutive failures. */
  failures: number;
  /**
   * How many times the seed has responded. Also includes scheduled requests that were skipped as unnecessary,
   * for example because the seed was already in the routing table.
   */
  answers: number;
  /** Whether a reply of the seed has listed a node. */
  hasListedNodes: boolean;
  nextTryAt: number;
}

export class SeedList {
  /** When a seed was last added or dropped. */
  changedAt = 0;
  // The seeds, keyed by their addresses. Holds at most limits.seedsPerSource for each source.
  readonly #byKey = new Map<string, KnownSeed>();
  #addresses: ReadonlySet<string> = new Set();
  readonly #mustFallbackWait: () => boolean;

  /** While `mustFallbackWait` returns true, seeds of last resort are not asked, even if all others have failed. */
  constructor(mustFallbackWait: () => boolean = () => false) {
    this.#mustFallbackWait = mustFallbackWait;
  }

  /** The seeds to ask, without this node. Fallback seeds are left out until all regular seeds have failed. */
  get askable(): readonly KnownSeed[] {
    const otherSeeds = this.all.filter(({ isSelf }) => !isSelf);
    const regularSeeds = otherSeeds.filter((seed) => !isFallbackSeed(seed));
    if (regularSeeds.length === otherSeeds.length) return otherSeeds;
    const usesFallback = !this.#mustFallbackWait() && regularSeeds.every(isFailing);
    return usesFallback ? otherSeeds : regularSeeds;
  }

  get haveAllFailed(): boolean {
    return this.askable.every(isFailing);
  }

  /**
   * The number of other nodes that the seeds represent. DNS may list each node twice, by IPv4 and by IPv6 address,
   * so only the IP version with more addresses counts.
   */
  get otherNodeCount(): number {
    const listedSeeds = this.all.filter(isListed);
    const others = countByAddressKind(listedSeeds.filter(({ isSelf }) => !isSelf));
    const self = countByAddressKind(listedSeeds.filter(({ isSelf }) => isSelf));
    // If we have found ourselves only among the IPv6 seeds, assume that one IPv4 seed is us too, and vice versa.
    if (self.ipv6 > 0 && self.ipv4 === 0) others.ipv4--;
    if (self.ipv4 > 0 && self.ipv6 === 0) others.ipv6--;
    return others.notSingleIp + Math.max(others.ipv4, others.ipv6, 0);
  }

  get all(): readonly KnownSeed[] {
    return [...this.#byKey.values()];
  }

  /** Whether a seed has this address. `address` is a result of `addressKey`. */
  has(address: string): boolean {
    return this.#addresses.has(address);
  }

  /** Replaces the seeds from one origin, and returns whether the list changed. New seeds are due at `nextTryAt`. */
  setSeeds(origin: SeedOrigin, targets: readonly DialTarget[], nextTryAt: number): boolean {
    const previousSeeds = new Set(this.#byKey.values());
    this.#replaceListOf(origin, targets, nextTryAt);
    this.#dropUnlistedSeeds();
    const all = this.all;
    this.#addresses = new Set(all.flatMap(({ target }) => addressesOf(target).map(addressKey)));
    return all.length !== previousSeeds.size || all.some((seed) => !previousSeeds.has(seed));
  }

  /**
   * The seed to ask next: the one with the earliest `nextTryAt`. If that time has passed for several, the one
   * that comes first in its source's list.
   */
  nextToAsk(now: number): KnownSeed | undefined {
    let next: KnownSeed | undefined;
    for (const seed of this.askable)
      if (!seed.isBeingAsked && (next === undefined || comesBefore(seed, next, now))) next = seed;
    return next;
  }

  /** Records the position of each target in the origin's list, and removes all other seeds from that list. */
  #replaceListOf(origin: SeedOrigin, targets: readonly DialTarget[], nextTryAt: number): void {
    const listedSeeds = new Set<KnownSeed>();
    for (const [rank, target] of targets.entries()) {
      const seed = this.#getOrAdd(target, nextTryAt);
      if (shouldReplaceTarget(seed, target, origin)) seed.target = target;
      if (!listedSeeds.has(seed)) seed.rankByOrigin.set(origin, rank);
      listedSeeds.add(seed);
    }
    for (const seed of this.#byKey.values()) if (!listedSeeds.has(seed)) seed.rankByOrigin.delete(origin);
  }

  #dropUnlistedSeeds(): void {
    const hasListedSeed = this.askable.some(isListed);
    for (const [key, seed] of this.#byKey) {
      if (isListed(seed)) continue;
      const isFormerPeer = seed.id !== undefined && !seed.isSelf;
      // With no listed seed left to ask, keep the nodes that once responded, in case we lose all our peers.
      if (!hasListedSeed && isFormerPeer) continue;
      this.#byKey.delete(key);
    }
  }

  #getOrAdd(target: DialTarget, nextTryAt: number): KnownSeed {
    const key = addressesOf(target).map(caseInsensitiveKey).sort().join();
    let seed = this.#byKey.get(key);
    if (seed === undefined) {
      seed = untriedSeed(target, nextTryAt);
      this.#byKey.set(key, seed);
    }
    return seed;
  }
}

function untriedSeed(target: DialTarget, nextTryAt: number): KnownSeed {
  return {
    target,
    rankByOrigin: new Map(),
    isBeingAsked: false,
    isSelf: false,
    hasListedNodes: false,
    id: undefined,
    triedAt: undefined,
    fault: undefined,
    failures: 0,
    answers: 0,
    nextTryAt,
  };
}

/** Whether to dial a seed as `target` from now on, after `origin` has listed that target at the same address. */
function shouldReplaceTarget(seed: KnownSeed, target: DialTarget, origin: SeedOrigin): boolean {
  const isRegularOrigin = origin.fallback === undefined;
  const isRegularSeed = isListed(seed) && !isFallbackSeed(seed);
  // A regular source overrules a source of last resort, and never the other way round.
  if (isRegularOrigin && isFallbackSeed(seed)) return true;
  if (!isRegularOrigin && isRegularSeed) return false;
  const hasNewId = target instanceof EncodedContact && idOfTarget(seed.target) !== target.id;
  return hasNewId;
}

/** Whether a source, or the options of the node, still list the seed. */
export function isListed({ rankByOrigin }: KnownSeed): boolean {
  return rankByOrigin.size > 0;
}

export function isFailing({ failures }: KnownSeed): boolean {
  return failures > 0;
}

/** Whether only sources of last resort list the seed. */
export function isFallbackSeed(seed: KnownSeed): boolean {
  return fallbackOf(seed) !== undefined;
}

/**
 * A source with a `fallback` is a last resort. If only such sources list the seed, returns the `fallback` of one
 * of them. Returns `undefined` if a regular source lists the seed, or if no source does.
 */
export function fallbackOf({ rankByOrigin }: KnownSeed): Fallback | undefined {
  let lastFallback: Fallback | undefined;
  for (const { fallback } of rankByOrigin.keys()) {
    if (fallback === undefined) return undefined;
    lastFallback = fallback;
  }
  return lastFallback;
}

/** The key of an address, with the host in lower case, since host names are case-insensitive. */
function caseInsensitiveKey(address: TransportInfo): string {
  const { type, host } = address;
  const hasInternetHost = SOCKET_TRANSPORTS.has(type) && typeof host === 'string';
  return addressKey(hasInternetHost ? { ...address, host: host.toLowerCase() } : address);
}

type AddressKind = 'ipv4' | 'ipv6' | 'notSingleIp';

function countByAddressKind(seeds: readonly KnownSeed[]): Record<AddressKind, number> {
  const counts = { ipv4: 0, ipv6: 0, notSingleIp: 0 };
  for (const { target } of seeds) counts[addressKindOf(target)]++;
  return counts;
}

function addressKindOf(target: DialTarget): AddressKind {
  const addresses = addressesOf(target);
  const host = addresses[0]?.host;
  const isSingleIp = addresses.length === 1 && typeof host === 'string' && isLiteral(host);
  if (!isSingleIp) return 'notSingleIp';
  return host.includes(':') ? 'ipv6' : 'ipv4';
}

/** Orders two seeds by due time, and then by position in their lists. All overdue seeds count as due now. */
function comesBefore(seed: KnownSeed, other: KnownSeed, now: number): boolean {
  const dueAt = Math.max(seed.nextTryAt, now);
  const otherDueAt = Math.max(other.nextTryAt, now);
  return dueAt === otherDueAt ? rankOf(seed) < rankOf(other) : dueAt < otherDueAt;
}

/** The seed's earliest position in any of the lists that contain it. */
function rankOf({ rankByOrigin }: KnownSeed): number {
  return Math.min(...rankByOrigin.values());
}
