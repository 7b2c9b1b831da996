// Makes an owner give up its claims when it is cut off from the group.
//
// The owner regularly pings its k (by default 20) closest nodes (`witnesses.ts`). One round renews all its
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
// The monotonic clock stands still while a machine sleeps. So a lease also ends if the wall clock jumps ahead by its length.
// A large step of that clock then costs the claims too, which is safe.

import type { Reporter } from '../../base/conditions.js';
import { DisgoverError } from '../../base/errors.js';
import type { Alarm } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { wallClock } from '../../base/runtime/wall-clock.js';
import { processOf } from '../../base/wire/addresses.js';
import type { LossCause } from './losses.js';
import { Resumption, type ResumptionDeps, resumableUntil } from './resumption.js';
import { Witnesses, type WitnessesDeps } from './witnesses.js';

export type LeasesDeps = ResumptionDeps & WitnessesDeps & { readonly reports: Reporter };

export interface LeaseTerms {
  /** How long a claim lasts while this node is cut off. */
  readonly leaseMs: number;
  /** Whether the lease may be resumed after a pause. */
  readonly isResumable: boolean;
}

export interface LeasedClaims {
  /** Ends the claims with these terms that were won at or before `cutoff`. Returns when the oldest remaining one was won. */
  endExpired(terms: LeaseTerms, cutoff: number, cause: LossCause): number;
  /** Ends the claims with these terms whose contacts the holders may not have stored yet. */
  endUnfinished(terms: LeaseTerms): void;
}

/** All claims with the same terms. */
interface LeaseGroup extends LeaseTerms {
  witnesses: Witnesses;
  count: number;
  /** None of these claims was won before this time. */
  earliestWonAt: number;
  /** After a pause of this process, an expired lease may be suspended until this time. */
  graceUntil: number;
  /** When the last pause ended that has cost a renewal. */
  pausedAt: number;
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
const NEVER = Number.NEGATIVE_INFINITY;

/** A map key that is the same for equal terms. It is a number, because each call of an actor needs it. */
export function keyOfTerms({ leaseMs, isResumable }: LeaseTerms): number {
  return isResumable ? -leaseMs : leaseMs;
}

export class Leases {
  readonly #deps: LeasesDeps;
  readonly #claims: LeasedClaims;
  // Has at most one entry for each owned id.
  readonly #groups = new LazyMap<number, LeaseGroup>();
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
    if (this.#groups.size === 0) this.#nextCheckAt = Number.POSITIVE_INFINITY;
    const witnesses = [...this.#groups.values()].at(-1)?.witnesses ?? new Witnesses(this.#deps);
    this.#groups.set(keyOfTerms(terms), {
      ...terms,
      witnesses,
      count: 1,
      earliestWonAt: wonAt,
      graceUntil: NEVER,
      pausedAt: NEVER,
    });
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
    this.#updateWitnesses();
    let nextCheckAt = Number.POSITIVE_INFINITY;
    for (const group of this.#groups.values()) {
      const { leaseMs, isResumable } = group;
      this.#notePause(group, now);
      if (group.resumption !== undefined) this.#settleSuspension(group, group.resumption, now);
      else if (isResumable) this.#suspendIfPaused(group, now);
      if (group.resumption === undefined && this.#expiryOf(group) <= now) this.#endExpiredClaims(group, now);
      if (group.count === 0) continue;
      const expiresAt = group.resumption?.deadline ?? this.#expiryOf(group);
      this.#nextExpiryAt = Math.min(this.#nextExpiryAt, expiresAt);
      const nextPingAt = this.#pingIfDue(group, now);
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

  /**
   * All leases normally share their witnesses. But after most of those have vanished, a long lease keeps waiting for them,
   * whereas claims that were won without them must be able to renew without them.
   */
  #updateWitnesses(): void {
    const groups = [...this.#groups.values()];
    for (const group of groups) group.witnesses = group.witnesses.thatCountedAt(group.earliestWonAt);
    for (const witnesses of new Set(groups.map((group) => group.witnesses))) witnesses.update();
  }

  #expireIfMachineSlept(): void {
    const { runtime } = this.#deps.options;
    const offsetMs = wallClock(runtime) - runtime.now();
    const jumpMs = offsetMs - this.#clockOffsetMs;
    this.#clockOffsetMs = offsetMs;
    for (const group of this.#groups.values())
      if (jumpMs > GIVE_UP_FRACTION * group.leaseMs)
        this.#claims.endExpired(group, Number.POSITIVE_INFINITY, 'slept');
  }

  /** A lease runs from its last renewal or from when the claim was won, whichever is later. */
  #leaseStartOf(group: LeaseGroup): number {
    return Math.max(group.witnesses.reachedAt, group.earliestWonAt);
  }

  #expiryOf(group: LeaseGroup): number {
    return this.#leaseStartOf(group) + GIVE_UP_FRACTION * group.leaseMs;
  }

  /** Keeps the claims that are still within their first lease. */
  #endExpiredClaims(group: LeaseGroup, now: number): void {
    const cause = group.pausedAt >= this.#leaseStartOf(group) ? 'paused' : group.witnesses.whyNotReached;
    group.earliestWonAt = this.#claims.endExpired(group, now - GIVE_UP_FRACTION * group.leaseMs, cause);
  }

  #notePause(group: LeaseGroup, now: number): void {
    const pausedMs = Math.round(now - this.#nextCheckAt);
    if (pausedMs >= RENEW_FRACTION * group.leaseMs) group.pausedAt = now;
    if (pausedMs < PAUSE_FRACTION * group.leaseMs) return;
    const detail = `this process was stopped, or its event loop was blocked, for at least ${pausedMs} ms of a lease of ${group.leaseMs} ms: find the cause, or raise leaseMs`;
    this.#deps.reports.raise({
      name: 'paused',
      warning: new DisgoverError('TIMEOUT', detail),
      fields: { pausedMs },
    });
  }

  /** Suspends a lease that has expired during a pause of this process, or just after one. */
  #suspendIfPaused(group: LeaseGroup, now: number): void {
    const pausedMs = now - this.#nextCheckAt;
    if (pausedMs >= PAUSE_FRACTION * group.leaseMs)
      group.graceUntil = this.#graceAfterPause(group, pausedMs, now);
    if (now < this.#expiryOf(group) || now >= group.graceUntil) return;
    const lease = {
      renewedAt: this.#leaseStartOf(group),
      // A witness that has left during the pause may have voted first.
      witnesses: new Map(group.witnesses.presentAndFormer.map((node) => [processOf(node), node])),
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
  #pingIfDue(group: LeaseGroup, now: number): number {
    const { leaseMs, witnesses } = group;
    const leaseStart = this.#leaseStartOf(group);
    // Successful PINGs move `leaseStart` up to when they were sent. So if we have pinged since `leaseStart`,
    // those PINGs have not succeeded yet, and the next ones are a retry.
    const isRetry = witnesses.pingedAt > leaseStart;
    const retryMs = Math.min(RETRY_FRACTION * leaseMs, MAX_RETRY_PAUSE_MS);
    const dueAt = isRetry ? witnesses.pingedAt + retryMs : leaseStart + RENEW_FRACTION * leaseMs;
    if (dueAt > now) return dueAt;
    witnesses.ping(isRetry ? 'all' : 'enough', now);
    return now + retryMs;
  }
}
