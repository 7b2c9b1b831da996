// The seeds of all sources in one list without duplicates, with the last result of each.

import { isLiteral } from '../../base/address/host.js';
import type { Fallback } from '../../base/contracts/bootstrap-source.js';
import type { TransportInfo } from '../../base/contracts/transport.js';
import type { DisgoverError } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { addressesOf, addressKey, idOfTarget } from '../../base/wire/addresses.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import type { DialTarget } from '../../net/session/dial-policy.js';
import { overSockets } from '../seed.js';

/** A seed source, or the options of the node. */
export interface SeedOrigin {
  readonly name: string;
  readonly fallback?: Fallback | undefined;
}

export interface KnownSeed {
  target: DialTarget;
  /** The seed's rank in the list of each origin. Empty if all origins have dropped it; see `offer`. */
  readonly namedBy: Map<SeedOrigin, number>;
  /** Whether an attempt to ask the seed is in progress. */
  isAsked: boolean;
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
  hasNamed: boolean;
  /** The time of the next attempt. */
  nextAt: number;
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
    const others = [...this.#byKey.values()].filter(({ isSelf }) => !isSelf);
    const regular = others.filter((seed) => fallbackOf(seed) === undefined);
    if (regular.length === others.length) return others;
    const usesFallback = !this.#mustFallbackWait() && regular.every(({ failures }) => failures > 0);
    return usesFallback ? others : regular;
  }

  /**
   * The number of other nodes that the seeds represent. DNS may list each node twice, by IPv4 and by IPv6 address,
   * so only the IP version with more addresses counts.
   */
  get otherNodeCount(): number {
    const named = this.all.filter(({ namedBy }) => namedBy.size > 0);
    const others = { 4: 0, 6: 0, names: 0 };
    const own = { 4: 0, 6: 0, names: 0 };
    for (const { target, isSelf } of named) {
      const counts = isSelf ? own : others;
      counts[familyOf(target)]++;
    }
    // If we have found ourselves only among the IPv6 seeds, assume that one IPv4 seed is us too, and vice versa.
    const ipv4 = others[4] - (own[6] > 0 && own[4] === 0 ? 1 : 0);
    const ipv6 = others[6] - (own[4] > 0 && own[6] === 0 ? 1 : 0);
    return others.names + Math.max(ipv4, ipv6, 0);
  }

  get all(): readonly KnownSeed[] {
    return [...this.#byKey.values()];
  }

  /** Whether a seed has this address. `address` is a result of `addressKey`. */
  has(address: string): boolean {
    return this.#addresses.has(address);
  }

  /** Replaces the seeds from one origin, and returns whether the list changed. New seeds are due at `nextAt`. */
  setSeeds(by: SeedOrigin, targets: readonly DialTarget[], nextAt: number): boolean {
    const before = new Set(this.#byKey.values());
    const named = new Set<KnownSeed>();
    for (const [rank, target] of targets.entries()) {
      const seed = this.#addOrUpdate(by, target, nextAt);
      if (!named.has(seed)) seed.namedBy.set(by, rank);
      named.add(seed);
    }
    for (const seed of this.#byKey.values()) if (!named.has(seed)) seed.namedBy.delete(by);
    // Drop the seeds that no origin lists any more. If that would leave nobody to ask, keep the nodes that once
    // responded (they have an `id`), in case we lose all our peers.
    const isAnyNamed = this.askable.some(({ namedBy }) => namedBy.size > 0);
    for (const [key, { namedBy, id, isSelf }] of this.#byKey)
      if (namedBy.size === 0 && (isAnyNamed || isSelf || id === undefined)) this.#byKey.delete(key);
    const all = this.all;
    this.#addresses = new Set(all.flatMap(({ target }) => addressesOf(target).map(addressKey)));
    return all.length !== before.size || all.some((seed) => !before.has(seed));
  }

  /**
   * The seed to ask next: the one with the earliest `nextAt`. If that time has passed for several, the one
   * that comes first in its source's list.
   */
  next(now: number): KnownSeed | undefined {
    let next: KnownSeed | undefined;
    for (const seed of this.askable)
      if (!seed.isAsked && (next === undefined || isAskedBefore(seed, next, now))) next = seed;
    return next;
  }

  /** Returns the seed at the target's addresses, after adding it or updating its `target` as needed. */
  #addOrUpdate(by: SeedOrigin, target: DialTarget, nextAt: number): KnownSeed {
    const key = addressesOf(target).map(seedKey).sort().join();
    let seed = this.#byKey.get(key);
    if (seed === undefined) {
      const fresh = { id: undefined, triedAt: undefined, fault: undefined, failures: 0, answers: 0, nextAt };
      seed = { target, namedBy: new Map(), isAsked: false, isSelf: false, hasNamed: false, ...fresh };
      this.#byKey.set(key, seed);
    }
    // If the origin lists a new id at this address, use it. A fallback source cannot overrule a regular one.
    const isOutranked = by.fallback !== undefined && seed.namedBy.size > 0 && fallbackOf(seed) === undefined;
    if (target instanceof EncodedContact && idOfTarget(seed.target) !== target.id && !isOutranked)
      seed.target = target;
    // If only fallback sources have listed the seed so far, a regular source's target replaces theirs.
    if (by.fallback === undefined && fallbackOf(seed) !== undefined) seed.target = target;
    return seed;
  }
}

/**
 * A source with a `fallback` is a last resort. If only such sources list the seed, returns the `fallback` of one
 * of them. Returns `undefined` if a regular source lists the seed, or if no source does.
 */
export function fallbackOf({ namedBy }: KnownSeed): Fallback | undefined {
  let found: Fallback | undefined;
  for (const { fallback } of namedBy.keys()) {
    if (fallback === undefined) return undefined;
    found = fallback;
  }
  return found;
}

/** The key of an address, with the host in lower case, since host names are case-insensitive. */
function seedKey(address: TransportInfo): string {
  const { type, host } = address;
  const isName = overSockets.has(type) && typeof host === 'string';
  return addressKey(isName ? { ...address, host: host.toLowerCase() } : address);
}

/** The IP version of a target that is a single IP address. Any other target counts under `names`. */
function familyOf(target: DialTarget): 4 | 6 | 'names' {
  const [{ host } = {}, ...others] = addressesOf(target);
  if (others.length > 0 || typeof host !== 'string' || !isLiteral(host)) return 'names';
  return host.includes(':') ? 6 : 4;
}

function isAskedBefore(a: KnownSeed, b: KnownSeed, now: number): boolean {
  const atA = Math.max(a.nextAt, now);
  const atB = Math.max(b.nextAt, now);
  return atA === atB ? rankOf(a) < rankOf(b) : atA < atB;
}

/** The seed's earliest position in any of the lists that contain it. */
function rankOf({ namedBy }: KnownSeed): number {
  return Math.min(...namedBy.values());
}
