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
// Only the lease of actors gets a second chance, and only if it has expired because this process was paused. It is then
// suspended while the host asks all nodes (`resumption.ts`).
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
import { processOf } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { NodeDeps } from '../deps.js';
import type { Liveness } from '../liveness/liveness.js';
import type { Quorum } from '../liveness/quorum.js';
import { Resumption, type ResumptionDeps, resumableUntil } from './resumption.js';

export interface LeasesDeps extends ResumptionDeps, Pick<NodeDeps, 'routing'> {
  readonly liveness: Liveness;
  readonly quorum: Pick<Quorum, 'ping' | 'isAlone'>;
  readonly registrar: { readonly relays: readonly EncodedContact[] };
}

export interface LeaseTerms {
  /** How long a claim lasts while this node is cut off. */
  readonly leaseMs: number;
  /** Whether the lease may be resumed after a pause. */
  readonly isResumable: boolean;
}

export interface LeasedClaims {
  /** Ends the claims with these terms that were won at or before `cutoff`. Returns when the oldest remaining one was won. */
  endExpired(terms: LeaseTerms, cutoff: number): number;
  /** Ends the claims with these terms whose contacts the holders may not have stored yet. */
  endUnfinished(terms: LeaseTerms): void;
}

/** All claims with the same terms. */
interface LeaseGroup extends LeaseTerms {
  count: number;
  /** None of these claims was won before this time. */
  earliestWonAt: number;
  /** After a pause of this process, an expired lease may be suspended until this time. */
  graceUntil: number;
  /** Set while the lease is suspended. */
  resumption?: Resumption | undefined;
}

/** The owner gives up after this fraction of a lease. The margin allows for late timers and clock drift. */
const GIVE_UP_FRACTION = 0.9;
/** After this fraction of a lease, the owner renews it by pinging just enough of its closest nodes. */
const RENEW_FRACTION = 0.25;
/** If a renewal has not succeeded within this fraction of a lease, the owner pings all its closest nodes. */
const RETRY_FRACTION = 0.125;
/** A timer that is late by this fraction of a lease shows a pause. A shorter one leaves the time to renew. */
const PAUSE_FRACTION = 0.5;
/** After a pause that is shorter than the lease, half of the group must respond within this fraction of it. */
const SHORT_GRACE_FRACTION = 0.1;
/** Replaces GIVE_UP_FRACTION for `lost` of a suspended lease. */
const LAST_MOMENT_FRACTION = 0.99;
/** The longest pause before a failed renewal is retried. */
const MAX_RETRY_PAUSE_MS = 30_000;
/** A renewal needs half of the closest nodes. With fewer than three, the owner alone would be enough. */
const MIN_NODES = 3;
const NEVER = Number.NEGATIVE_INFINITY;

/** How many nodes are an owner's witnesses, including the owner. With `quorum`, that is the largest valid group. */
export function witnessCountOf({ k, quorum = 0 }: Pick<LeasesDeps['options'], 'k' | 'quorum'>): number {
  return Math.max(k, MIN_NODES, 2 * quorum - 1);
}

/** A map key that is the same for equal terms. It is a number, because each call of an actor needs it. */
export function keyOfTerms({ leaseMs, isResumable }: LeaseTerms): number {
  return isResumable ? -leaseMs : leaseMs;
}

export class Leases {
  readonly #deps: LeasesDeps;
  readonly #claims: LeasedClaims;
  // Has at most one entry for each owned id.
  readonly #groups = new LazyMap<number, LeaseGroup>();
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

  constructor(deps: LeasesDeps, claims: LeasedClaims) {
    this.#deps = deps;
    this.#claims = claims;
  }

  /** Starts renewing the lease of a claim that was won at `wonAt`. */
  add(terms: LeaseTerms, wonAt: number): void {
    const group = this.#groups.get(keyOfTerms(terms));
    if (group !== undefined) {
      group.count++;
      if (wonAt >= group.earliestWonAt) return;
      // This claim's ballot was slow, so its lease may end sooner than the timer expects. Set the timer again.
      group.earliestWonAt = wonAt;
      this.renewOrExpire();
      return;
    }
    // The witnesses are not kept up to date while we have no claims.
    if (this.#groups.size === 0) {
      this.#witnesses = [];
      this.#nextCheckAt = Number.POSITIVE_INFINITY;
    }
    this.#groups.set(keyOfTerms(terms), { ...terms, count: 1, earliestWonAt: wonAt, graceUntil: NEVER });
    this.renewOrExpire();
  }

  /** Set while the claims with these terms are suspended. Resolves when they are resumed or lost. */
  suspensionOf(terms: LeaseTerms): Promise<undefined> | undefined {
    this.renewOrExpireIfDue();
    return this.#groups.get(keyOfTerms(terms))?.resumption?.ended;
  }

  remove(terms: LeaseTerms): void {
    const group = this.#groups.get(keyOfTerms(terms));
    if (group === undefined || --group.count > 0) return;
    this.#groups.delete(keyOfTerms(terms));
    group.resumption?.end();
    if (this.#groups.size === 0) this.#alarm?.cancel();
  }

  /**
   * Extends the leases from the latest responses, ends the claims whose leases have expired, and pings the
   * witnesses if it is time to renew.
   */
  renewOrExpire(): void {
    this.#alarm?.cancel();
    this.#nextExpiryAt = Number.POSITIVE_INFINITY;
    this.#expireIfMachineSlept();
    if (this.#groups.size === 0) return;
    const now = this.#deps.options.runtime.now();
    const formerWitnesses = this.#witnesses;
    this.#chooseWitnesses();
    this.#renewFromResponses();
    let nextCheckAt = Number.POSITIVE_INFINITY;
    for (const group of this.#groups.values()) {
      const { leaseMs, isResumable } = group;
      if (group.resumption !== undefined) this.#settleSuspension(group, group.resumption, now);
      else if (isResumable) this.#suspendIfPaused(group, formerWitnesses, now);
      if (group.resumption === undefined && this.#expiryOf(group) <= now) this.#endExpiredClaims(group, now);
      if (group.count === 0) continue;
      const expiresAt = group.resumption?.deadline ?? this.#expiryOf(group);
      this.#nextExpiryAt = Math.min(this.#nextExpiryAt, expiresAt);
      const nextPingAt = this.#pingIfDue(group, leaseMs, now);
      nextCheckAt = Math.min(nextCheckAt, expiresAt, nextPingAt);
      // A pause is measured from the timer that it delays, so frequent checks make that measure accurate.
      if (isResumable) nextCheckAt = Math.min(nextCheckAt, now + RETRY_FRACTION * leaseMs);
    }
    this.#nextCheckAt = nextCheckAt;
    if (this.#groups.size > 0) this.#alarm = this.#deps.alarms.at(nextCheckAt, () => this.renewOrExpire());
  }

  /** Checks the leases now if their timer is overdue, as it is after the process was paused. */
  renewOrExpireIfDue(): void {
    if (this.#deps.options.runtime.now() > this.#nextCheckAt) this.renewOrExpire();
    else this.#expireIfMachineSlept();
  }

  /** Must be called before `Liveness` records a response, which would hide that a lease has expired. */
  beforeResponse(): void {
    const hasLeases = this.#groups.size > 0;
    if (hasLeases && this.#deps.options.runtime.now() >= this.#nextExpiryAt) this.renewOrExpire();
  }

  #expireIfMachineSlept(): void {
    const { runtime } = this.#deps.options;
    const offsetMs = wallClock(runtime) - runtime.now();
    const jumpMs = offsetMs - this.#clockOffsetMs;
    this.#clockOffsetMs = offsetMs;
    for (const group of this.#groups.values())
      if (jumpMs > GIVE_UP_FRACTION * group.leaseMs) this.#claims.endExpired(group, Number.POSITIVE_INFINITY);
  }

  /** A lease runs from its last renewal or from when the claim was won, whichever is later. */
  #leaseStartOf(group: LeaseGroup): number {
    return Math.max(this.#renewedAt, group.earliestWonAt);
  }

  #expiryOf(group: LeaseGroup): number {
    return this.#leaseStartOf(group) + GIVE_UP_FRACTION * group.leaseMs;
  }

  /** Keeps the claims that are still within their first lease. */
  #endExpiredClaims(group: LeaseGroup, now: number): void {
    group.earliestWonAt = this.#claims.endExpired(group, now - GIVE_UP_FRACTION * group.leaseMs);
  }

  /** Suspends a lease that has expired during a pause of this process, or just after one. */
  #suspendIfPaused(group: LeaseGroup, formerWitnesses: readonly EncodedContact[], now: number): void {
    const pausedMs = now - this.#nextCheckAt;
    if (pausedMs >= PAUSE_FRACTION * group.leaseMs)
      group.graceUntil = this.#graceAfterPause(group, pausedMs, now);
    if (now < this.#expiryOf(group) || now >= group.graceUntil) return;
    const lease = {
      renewedAt: this.#leaseStartOf(group),
      // A witness that has left during the pause may have voted first.
      witnesses: new Map([...formerWitnesses, ...this.#witnesses].map((node) => [processOf(node), node])),
      halfBy: group.graceUntil,
      allBy: now + GIVE_UP_FRACTION * group.leaseMs,
    };
    group.graceUntil = NEVER;
    if (now >= resumableUntil(this.#deps, lease)) return;
    group.resumption = new Resumption(this.#deps, lease, () => this.renewOrExpire());
    // Without a copy, a voter cannot tell that it takes an id from us.
    this.#claims.endUnfinished(group);
  }

  /**
   * Until when half of the group must respond after a pause. A suspension delays `lost`, and this host may also be cut
   * off. So it waits long only if the pause alone has given a successor the time to start.
   */
  #graceAfterPause(group: LeaseGroup, pausedMs: number, now: number): number {
    const { leaseMs } = group;
    const leaseStart = this.#leaseStartOf(group);
    const isAheadOfSuccessor = now < leaseStart + leaseMs;
    if (isAheadOfSuccessor) return leaseStart + LAST_MOMENT_FRACTION * leaseMs;
    return now + (pausedMs >= leaseMs ? GIVE_UP_FRACTION : SHORT_GRACE_FRACTION) * leaseMs;
  }

  /** The responses that resume a lease have renewed it like any others, so it still expires if they are fewer than `quorum`. */
  #settleSuspension(group: LeaseGroup, resumption: Resumption, now: number): void {
    const verdict = resumption.verdictAt(now);
    if (verdict === 'open') return;
    group.resumption = undefined;
    if (verdict === 'lost') this.#endExpiredClaims(group, now);
    resumption.end();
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
