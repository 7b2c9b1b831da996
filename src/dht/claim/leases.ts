// Makes an owner give up its claims when it is cut off from the group.
//
// The owner regularly pings its k (by default 20) closest nodes, called witnesses. One round renews all its
// claims, and responses to other requests count too. A claim ends when the owner has not reached half of the
// witnesses for the claim's `leaseMs`, or for its `ttlMs` if it has no lease.
//
// Invariant: in a group of up to k nodes, an owner with a lease stops before its successor starts. The owner
// measures the lease from when it *sent* the last successful round, and gives up slightly early. A claimant
// measures from its first unanswered probe, which is later, and needs more than half of the k closest nodes.
// `claims.ts` lists the exceptions.
//
// An expired lease is never renewed. After a pause of the process, a response can be read before the timer fires, and a
// successor may have started in between. So expiry is checked before each response is recorded.
//
// An unresponsive node remains a witness after the routing table drops it. Otherwise an owner that is cut off
// would soon renew with just the few nodes on its side. A node that refuses connections remains a witness until
// some other node responds, because a firewall may be refusing all our connections. Only an owner that may run
// alone (`expect: 1`) drops such a node at once.
//
// With the option `quorum`, a renewal also needs that many nodes, whatever has become of the others (`group-size.ts`).
//
// The monotonic clock stands still while a machine sleeps. So a lease also ends if the wall clock jumps ahead by its length.
// A large step of that clock then costs the claims too, which is safe.
//
// A client-only owner must also reach one of its relays, because claimants can probe it only through them. Joining
// nodes cannot dial it, so it asks a relay for new nodes at each renewal. Otherwise its witnesses would be only
// the older nodes, which may have become a minority.

import { closestOf } from '../../base/id/closest-list.js';
import type { Alarm } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { wallClock } from '../../base/runtime/wall-clock.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { NodeDeps } from '../deps.js';
import type { Liveness } from '../liveness/liveness.js';
import type { Quorum } from '../liveness/quorum.js';

export interface LeasesDeps extends Pick<NodeDeps, 'options' | 'alarms' | 'self' | 'routing'> {
  readonly liveness: Liveness;
  readonly quorum: Pick<Quorum, 'ping' | 'isAlone'>;
  readonly registrar: { readonly relays: readonly EncodedContact[] };
}

/**
 * Ends the claims with this `leaseMs` that were won at or before `cutoff`. Returns when the oldest remaining one
 * was won.
 */
export type EndClaims = (leaseMs: number, cutoff: number) => number;

/** All claims with the same `leaseMs`. */
interface LeaseGroup {
  count: number;
  /** None of these claims was won before this time. */
  earliestWonAt: number;
}

/** The owner gives up after this fraction of a lease. The margin allows for late timers and clock drift. */
const GIVE_UP_FRACTION = 0.9;
/** After this fraction of a lease, the owner renews it by pinging just enough of its closest nodes. */
const RENEW_FRACTION = 0.25;
/** If a renewal has not succeeded within this fraction of a lease, the owner pings all its closest nodes. */
const RETRY_FRACTION = 0.125;
/** The longest pause before a failed renewal is retried. */
const MAX_RETRY_PAUSE_MS = 30_000;
/** A renewal needs half of the closest nodes. With fewer than three, the owner alone would be enough. */
const MIN_NODES = 3;
const NEVER = Number.NEGATIVE_INFINITY;

/** How many nodes are an owner's witnesses, including the owner. With `quorum`, that is the largest valid group. */
export function witnessCountOf({ k, quorum = 0 }: Pick<LeasesDeps['options'], 'k' | 'quorum'>): number {
  return Math.max(k, MIN_NODES, 2 * quorum - 1);
}

export class Leases {
  readonly #deps: LeasesDeps;
  readonly #endClaims: EndClaims;
  // Has at most one entry for each owned id.
  readonly #groupsByLeaseMs = new LazyMap<number, LeaseGroup>();
  /** The nodes whose responses renew our leases, most recently reached first. */
  #witnesses: readonly EncodedContact[] = [];
  /** When we sent the latest requests that half of the witnesses responded to. */
  #renewedAt = NEVER;
  #lastPingedAt = NEVER;
  /** The wall clock minus the monotonic one, at the last check. */
  #clockOffsetMs = 0;
  #alarm: Alarm | undefined;
  #nextCheckAt = Number.POSITIVE_INFINITY;
  #nextExpiryAt = Number.POSITIVE_INFINITY;

  constructor(deps: LeasesDeps, endClaims: EndClaims) {
    this.#deps = deps;
    this.#endClaims = endClaims;
  }

  /** Starts renewing the lease of a claim that was won at `wonAt`. */
  add(leaseMs: number, wonAt: number): void {
    const group = this.#groupsByLeaseMs.get(leaseMs);
    if (group !== undefined) {
      group.count++;
      if (wonAt >= group.earliestWonAt) return;
      // This claim's ballot was slow, so its lease may end sooner than the timer expects. Set the timer again.
      group.earliestWonAt = wonAt;
      this.renewOrExpire();
      return;
    }
    // The witnesses are not kept up to date while we have no claims.
    if (this.#groupsByLeaseMs.size === 0) this.#witnesses = [];
    this.#groupsByLeaseMs.set(leaseMs, { count: 1, earliestWonAt: wonAt });
    this.renewOrExpire();
  }

  remove(leaseMs: number): void {
    const group = this.#groupsByLeaseMs.get(leaseMs);
    if (group !== undefined && --group.count === 0) this.#groupsByLeaseMs.delete(leaseMs);
    if (this.#groupsByLeaseMs.size === 0) this.#alarm?.cancel();
  }

  /**
   * Extends the leases from the latest responses, ends the claims whose leases have expired, and pings the
   * witnesses if it is time to renew.
   */
  renewOrExpire(): void {
    this.#alarm?.cancel();
    this.#nextExpiryAt = Number.POSITIVE_INFINITY;
    this.#expireIfMachineSlept();
    if (this.#groupsByLeaseMs.size === 0) return;
    const now = this.#deps.options.runtime.now();
    this.#chooseWitnesses();
    this.#renewFromResponses();
    let nextCheckAt = Number.POSITIVE_INFINITY;
    for (const [leaseMs, group] of this.#groupsByLeaseMs) {
      this.#endExpiredClaims(group, leaseMs, now);
      if (group.count === 0) continue;
      const expiresAt = this.#leaseStartOf(group) + GIVE_UP_FRACTION * leaseMs;
      this.#nextExpiryAt = Math.min(this.#nextExpiryAt, expiresAt);
      const nextPingAt = this.#pingIfDue(group, leaseMs, now);
      nextCheckAt = Math.min(nextCheckAt, expiresAt, nextPingAt);
    }
    this.#nextCheckAt = nextCheckAt;
    if (this.#groupsByLeaseMs.size > 0)
      this.#alarm = this.#deps.alarms.at(nextCheckAt, () => this.renewOrExpire());
  }

  /** Checks the leases now if their timer is overdue, as it is after the process was paused. */
  renewOrExpireIfDue(): void {
    if (this.#deps.options.runtime.now() > this.#nextCheckAt) this.renewOrExpire();
    else this.#expireIfMachineSlept();
  }

  /** Must be called before `Liveness` records a response, which would hide that a lease has expired. */
  beforeResponse(): void {
    const hasLeases = this.#groupsByLeaseMs.size > 0;
    if (hasLeases && this.#deps.options.runtime.now() >= this.#nextExpiryAt) this.renewOrExpire();
  }

  #expireIfMachineSlept(): void {
    const { runtime } = this.#deps.options;
    const offsetMs = wallClock(runtime) - runtime.now();
    const jumpMs = offsetMs - this.#clockOffsetMs;
    this.#clockOffsetMs = offsetMs;
    for (const leaseMs of this.#groupsByLeaseMs.keys())
      if (jumpMs > GIVE_UP_FRACTION * leaseMs) this.#endClaims(leaseMs, Number.POSITIVE_INFINITY);
  }

  /** A lease runs from its last renewal or from when the claim was won, whichever is later. */
  #leaseStartOf(group: LeaseGroup): number {
    return Math.max(this.#renewedAt, group.earliestWonAt);
  }

  #endExpiredClaims(group: LeaseGroup, leaseMs: number, now: number): void {
    const cutoff = now - GIVE_UP_FRACTION * leaseMs;
    // A claim that was won after the cutoff is still within its first lease, so `#endClaims` keeps it.
    if (this.#leaseStartOf(group) <= cutoff) group.earliestWonAt = this.#endClaims(leaseMs, cutoff);
  }

  /** Pings the closest nodes if it is time to renew these leases. Returns when the next PINGs are due. */
  #pingIfDue(group: LeaseGroup, leaseMs: number, now: number): number {
    const leaseStart = this.#leaseStartOf(group);
    // Successful PINGs move `leaseStart` up to when they were sent. So if we have pinged since `leaseStart`,
    // those PINGs have not succeeded yet, and the next ones are a retry.
    const isRetry = this.#lastPingedAt > leaseStart;
    const retryMs = Math.min(RETRY_FRACTION * leaseMs, MAX_RETRY_PAUSE_MS);
    const dueAt = isRetry ? this.#lastPingedAt + retryMs : leaseStart + RENEW_FRACTION * leaseMs;
    if (dueAt > now) return dueAt;
    this.#pingWitnessesAndRelays(isRetry ? this.#witnesses : this.#witnessesForFirstTry(), now);
    return now + retryMs;
  }

  /**
   * The nodes to ping first: just enough to renew a lease, plus a spare. The most recently reached are preferred,
   * because their sessions are open.
   */
  #witnessesForFirstTry(): readonly EncodedContact[] {
    return this.#witnesses.slice(0, this.#witnessesNeeded + 1);
  }

  #pingWitnessesAndRelays(witnesses: readonly EncodedContact[], now: number): void {
    const { registrar, quorum, routing, options } = this.#deps;
    const { relays } = registrar;
    this.#lastPingedAt = now;
    routing.verifyWaitingNodes();
    for (const node of [...witnesses, ...relays]) void quorum.ping(node);
    // For a neighbour, `checkLiveness` asks for the nodes near us, and adds the new ones to the routing table.
    if (relays[0] !== undefined && routing.size < options.k) routing.checkLiveness(relays[0]);
  }

  /** This node counts as one of its own k closest nodes, unless it is client-only. */
  get #selfCount(): number {
    return this.#deps.self.isClientOnly ? 0 : 1;
  }

  /** How many other nodes must respond to renew a lease. */
  get #witnessesNeeded(): number {
    const nodeCount = this.#witnesses.length + this.#selfCount;
    const halfOfNodes = Math.max(Math.ceil(nodeCount / 2), 1);
    return Math.max(halfOfNodes, this.#deps.options.quorum ?? 0) - this.#selfCount;
  }

  /** Chooses the nodes whose responses renew our leases: those closest to this node. */
  #chooseWitnesses(): void {
    const { self, routing, liveness, options } = this.#deps;
    const { key } = self.contact;
    const count = witnessCountOf(options) - this.#selfCount;
    const closestInTable = routing.closest(key, count);
    const remainingWitnesses = this.#witnesses.filter((node) => !this.#hasLeftGroup(node));
    // Unresponsive nodes count towards the total, but the routing table may have dropped them.
    const nodes = closestOf(
      key,
      [...closestInTable, ...remainingWitnesses, ...liveness.recentlySilentNodes()],
      count,
    );
    for (const node of nodes) liveness.track(node);
    // Most recently reached first. `|| 0` replaces the NaN from two nodes that were never reached.
    this.#witnesses = nodes.sort((a, b) => Math.sign(liveness.reachedAt(b) - liveness.reachedAt(a)) || 0);
  }

  #hasLeftGroup(node: EncodedContact): boolean {
    const { liveness, options, quorum } = this.#deps;
    if (quorum.isAlone) return true;
    const mayRunAlone = options.expected === 1;
    // A refused connection can mean an exit or a firewall. `isGone` assumes an exit at once, and `isSurelyGone`
    // only after some other node has responded.
    const hasExited = mayRunAlone ? liveness.isGone(node) : liveness.isSurelyGone(node);
    // Measure the node's silence only up to our last renewal. Since then, we may be the one that is cut off.
    return hasExited || liveness.isSilentTooLong(node, this.#renewedAt);
  }

  #renewFromResponses(): void {
    const { self, registrar, liveness } = this.#deps;
    let reachedAt = this.#enoughWitnessesReachedAt();
    // Claimants can probe a client-only owner only through its relays, so it must reach one of those too.
    if (self.isClientOnly) {
      const relayReachedAt = Math.max(...registrar.relays.map((relay) => liveness.reachedAt(relay)));
      reachedAt = Math.min(reachedAt, relayReachedAt);
    }
    this.#renewedAt = Math.max(this.#renewedAt, reachedAt);
  }

  /** When we last reached enough nodes to renew a lease. NEVER if there are too few that have ever responded. */
  #enoughWitnessesReachedAt(): number {
    // If no response is needed, each attempt counts as a renewal. Returning the current time would be wrong: a
    // paused process must lose its lease, because new nodes may have joined and taken over meanwhile.
    if (this.#witnessesNeeded === 0) return this.#lastPingedAt;
    const lastNeededWitness = this.#witnesses[this.#witnessesNeeded - 1];
    return lastNeededWitness === undefined ? NEVER : this.#deps.liveness.reachedAt(lastNeededWitness);
  }
}
