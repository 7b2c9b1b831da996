// Decides when a claim asks for pledges and votes. That decides only how soon it wins: `rules.ts` keeps owners apart.
//
// A claimant that finds a silent owner first asks for the pledges. If it gets them, it votes at once. Otherwise the refusals
// say when the owner's pledges end, and it votes then.
//
// Rivals race for the pledges, and the one that gets a quorum wins. The others give theirs back at once, so they hold up nobody.
// They ask again after a random pause that grows, or when the refusals end, if that is sooner.
//
// When a book has just expired, or the nodes have just come of age, a new process lets the others go first. It may be in a crash loop,
// and each of its short turns would cost another lease without an owner.

import { mark } from '../../../../base/mark.js';
import type { Abortable } from '../../../../base/runtime/abort.js';
import { randomFraction } from '../../../../base/runtime/random.js';
import type { RoundTrip } from '../../../../net/session/round-trip.js';
import type { HostCopy } from '../../../entities/contacts/copy.js';
import { times } from '../../../times.js';
import { SplitBackoff, type SplitBackoffDeps } from '../claimant/split-backoff.js';
import type { Books } from './books.js';
import type { Pledge } from './pledge.js';

export interface PledgeWaitDeps extends SplitBackoffDeps {
  readonly roundTrip: SplitBackoffDeps['roundTrip'] & Pick<RoundTrip, 'fewMs'>;
  readonly books: Pick<Books, 'isNewProcess'> | undefined;
}

/** A won ballot waits this long for pledges. The rest of its reservations' time is for the announce. */
export const PLEDGES_WAIT_MS = 0.4 * times.reservedMs;
/** Claimants spread their ballots over this many round trips, since they all learn the same time. */
const SPREAD_ROUND_TRIPS = 8;
/** When the nodes come of age, each claim waits for a random part of this, so that the names go to different hosts. */
const COLD_SPREAD_MS = 400;
/** The head start of the other standbys, in pauses. They may have to find the owner again, and to break a tie. */
const HEAD_START_PAUSES = 3;

export class PledgeWait {
  readonly #deps: PledgeWaitDeps;
  readonly #pledge: Pledge;
  readonly #startedAt: number;
  #backoff: SplitBackoff;
  /** When to vote on the takeover from the owner with this stamp. */
  #vote: { readonly stamp: number; at: number } | undefined;
  #ownersLeaseEnd = Number.NEGATIVE_INFINITY;
  #hasLookedAgain = false;

  constructor(deps: PledgeWaitDeps, pledge: Pledge) {
    this.#deps = deps;
    this.#pledge = pledge;
    this.#startedAt = deps.options.runtime.now();
    this.#backoff = new SplitBackoff(deps);
  }

  /**
   * Resolves to the time at which to vote on the name of a silent owner. `undefined` if the refusals may be those of a
   * rival that is about to win, so that the claim must look for the owner once more.
   */
  async timeToVote(owner: HostCopy, silentSince: number, signal: Abortable): Promise<number | undefined> {
    const { stamp, leaseMs = 0 } = owner;
    if (this.#vote?.stamp === stamp) return this.#vote.at;
    const { options, roundTrip } = this.#deps;
    // A request only for the end of the owner's pledges may be granted, too. So a new process sends none before its turn.
    const turnAt = (owner.seenAt ?? Number.NEGATIVE_INFINITY) + leaseMs + this.#headStartMs;
    if (this.#headStartMs > 0 && options.runtime.now() < turnAt) {
      mark('a new process asks for no pledges before its turn');
      return turnAt;
    }
    const refusalMs = await this.#askForRefusalMs(signal);
    const now = options.runtime.now();
    this.#vote = { stamp, at: now };
    this.#ownersLeaseEnd = silentSince + leaseMs + roundTrip.pauseMs;
    if (refusalMs === 0 && this.#headStartLeftMs > 0) {
      this.#pledge.stopAsking();
      this.#vote.at = now + this.#headStartLeftMs;
      return this.#vote.at;
    }
    // Pledges that outlast the owner's lease are a rival's, or the owner is running. A ballot shows which.
    if (refusalMs === 0 || now + refusalMs > this.#ownersLeaseEnd) return now;
    this.#pledge.stopAsking();
    if (refusalMs > leaseMs - PLEDGES_WAIT_MS && !this.#hasLookedAgain) {
      this.#hasLookedAgain = true;
      this.#vote = undefined;
      return undefined;
    }
    this.#vote.at = now + this.#turnAfter(refusalMs);
    return this.#vote.at;
  }

  /** Whether pledges that are refused now cannot be those of the silent owner, unless it is running. */
  get isOwnersLeaseOver(): boolean {
    return this.#deps.options.runtime.now() > this.#ownersLeaseEnd;
  }

  /** Waits for the pledges after a won ballot. Unless the claim may take them, resolves to the pause before the next round. */
  async afterBallot(signal: Abortable): Promise<number | undefined> {
    const pauseMs = this.#pledge.isGiven ? undefined : await this.#awaitPledges(signal);
    return pauseMs ?? (this.#headStartLeftMs > 0 ? this.#headStartLeftMs : undefined);
  }

  /** Resolves to a pause, unless the pledges are given. */
  async #awaitPledges(signal: Abortable): Promise<number | undefined> {
    const pledge = this.#pledge;
    const refusalMs = await this.#askForRefusalMs(signal);
    // No rival blocks a quorum, but the pledges may not count yet. So wait for them.
    if (refusalMs === 0) await pledge.askUntil(() => pledge.isGiven, PLEDGES_WAIT_MS, signal);
    if (pledge.isGiven) return undefined;
    if (pledge.book.isTurnedAway) return times.reservedMs;
    // Another claimant may reach more nodes.
    if (refusalMs === 0 || refusalMs === Infinity) return PLEDGES_WAIT_MS;
    const { youthMs } = pledge.book;
    if (youthMs === 0) return this.#pauseAfterRefusal(refusalMs);
    return Math.min(youthMs + COLD_SPREAD_MS * randomFraction(this.#deps.options.runtime), times.reservedMs);
  }

  /** Waits for the responses of a quorum, and for a moment longer if the others could change the outcome. */
  async #askForRefusalMs(signal: Abortable): Promise<number> {
    const pledge = this.#pledge;
    const isKnown = () => pledge.refusalMs < Infinity;
    await pledge.askUntil(isKnown, PLEDGES_WAIT_MS, signal);
    const momentMs = Math.min(this.#deps.roundTrip.pauseMs, PLEDGES_WAIT_MS);
    if (isKnown()) await pledge.askUntil(() => pledge.isSettled, momentMs, signal);
    return pledge.refusalMs;
  }

  #pauseAfterRefusal(refusalMs: number): number {
    const { options, roundTrip } = this.#deps;
    const backoffMs = this.#backoff.after('yield', roundTrip.fewMs(1)) * randomFraction(options.runtime);
    // A rival's pledges are fresh. Each request for older ones may leave a pledge behind, if this process crashes meanwhile.
    const awaitsTurn = this.#headStartMs > 0 && refusalMs < this.#pledge.book.lease.leaseMs - PLEDGES_WAIT_MS;
    // A round takes time itself, and must not run into the head start.
    if (!awaitsTurn && backoffMs + roundTrip.pauseMs < refusalMs) return backoffMs;
    this.#backoff = new SplitBackoff(this.#deps);
    return this.#turnAfter(refusalMs);
  }

  /** In how long to ask, if the refusals end after this time. */
  #turnAfter(refusalMs: number): number {
    const { options, roundTrip } = this.#deps;
    const spreadMs = roundTrip.fewMs(SPREAD_ROUND_TRIPS) * randomFraction(options.runtime);
    mark(
      'a new process lets the other claimants go first when the refusals end',
      () => this.#headStartMs > 0,
    );
    return refusalMs + spreadMs + this.#headStartMs;
  }

  get #headStartLeftMs(): number {
    const { msSinceExpiry, maturityMs } = this.#pledge.book;
    const waitedMs = this.#deps.options.runtime.now() - this.#startedAt;
    // The hosts of a group that starts are all new. They have waited for the nodes, and must get equal shares.
    const isLatecomer = waitedMs - maturityMs < this.#headStartMs;
    mark(
      'a new process lets the others go first when a quorum has just come of age',
      () => isLatecomer && maturityMs < this.#headStartMs && msSinceExpiry >= this.#headStartMs,
    );
    return this.#headStartMs - Math.min(msSinceExpiry, isLatecomer ? maturityMs : Infinity);
  }

  /** What this process grants the other claimants. */
  get #headStartMs(): number {
    const { roundTrip, books } = this.#deps;
    return books?.isNewProcess ? Math.min(HEAD_START_PAUSES * roundTrip.pauseMs, PLEDGES_WAIT_MS) : 0;
  }
}
