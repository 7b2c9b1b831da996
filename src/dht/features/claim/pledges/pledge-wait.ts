// Decides when a claim asks for pledges and votes. That decides only how soon it wins: `rules.ts` keeps owners apart.
//
// A claimant that finds a silent owner first asks for the pledges. If it gets them, it votes at once. Otherwise the refusals
// say when the owner's pledges end, and it votes then. It reserves nothing meanwhile, so it holds up no other claimant.
//
// A young node lets the other claimants go first. It may be the former owner in a crash loop, and each of its short turns would
// cost another lease without an owner.

import { type Abortable, abortable } from '../../../../base/runtime/abort.js';
import { randomFraction } from '../../../../base/runtime/random.js';
import { sleep } from '../../../../base/runtime/sleep.js';
import type { HostCopy } from '../../../entities/contacts/copy.js';
import type { NodeDeps } from '../../../entities/deps.js';
import { times } from '../../../times.js';
import type { Pledge } from './pledge.js';

export interface PledgeWaitDeps extends Pick<NodeDeps, 'options'> {
  readonly roundTrip: { readonly pauseMs: number; fewMs(count: number): number };
  readonly ledger: { readonly isYoung: boolean } | undefined;
}

/** What follows a won ballot. With `keepsVotes`, the claimant's reservations stay during the pause. */
export type AfterBallot = 'given' | { readonly pauseMs: number; readonly keepsVotes: boolean };

/** A won ballot waits this long for pledges. The rest of its reservations' time is for the announce. */
const PLEDGES_WAIT_MS = 0.4 * times.reservedMs;
/** Claimants spread their ballots over this many round trips, since they all learn the same time. */
const SPREAD_ROUND_TRIPS = 8;
/** The head start of the other standbys, in pauses. They may have to find the owner again, and to break a tie. */
const HEAD_START_PAUSES = 3;
const YOUTH_CHECK_MS = 250;

export class PledgeWait {
  readonly #deps: PledgeWaitDeps;
  readonly #pledge: Pledge;
  /** When to vote on the takeover from the owner with this stamp. */
  #vote: { readonly stamp: number; at: number } | undefined;
  #ownersLeaseEnd = Number.NEGATIVE_INFINITY;
  #hasLookedAgain = false;

  constructor(deps: PledgeWaitDeps, pledge: Pledge) {
    this.#deps = deps;
    this.#pledge = pledge;
  }

  /**
   * Resolves to the time at which to vote on the name of a silent owner. `undefined` if the refusals may be those of a
   * rival that is about to win, so that the claim must look for the owner once more.
   */
  async timeToVote(owner: HostCopy, silentSince: number, signal: Abortable): Promise<number | undefined> {
    const { stamp, leaseMs = 0 } = owner;
    if (this.#vote?.stamp === stamp) return this.#vote.at;
    const refusalMs = await abortable(this.#pledge.refusalMsWithin(PLEDGES_WAIT_MS), signal);
    const { options, roundTrip } = this.#deps;
    const now = options.runtime.now();
    this.#vote = { stamp, at: now };
    this.#ownersLeaseEnd = silentSince + leaseMs + roundTrip.pauseMs;
    // Pledges that outlast the owner's lease are a rival's, or the owner is running. A ballot shows which.
    if (refusalMs === 0 || now + refusalMs > this.#ownersLeaseEnd) return now;
    this.#pledge.stopAsking();
    if (refusalMs > leaseMs - PLEDGES_WAIT_MS && !this.#hasLookedAgain) {
      this.#hasLookedAgain = true;
      this.#vote = undefined;
      return undefined;
    }
    const spreadMs = roundTrip.fewMs(SPREAD_ROUND_TRIPS) * randomFraction(options.runtime);
    this.#vote.at = now + refusalMs + spreadMs + (this.#deps.ledger?.isYoung ? headStartMsOf(this.#deps) : 0);
    return this.#vote.at;
  }

  /** Whether pledges that are refused now cannot be those of the silent owner, unless it is running. */
  get isOwnersLeaseOver(): boolean {
    return this.#deps.options.runtime.now() > this.#ownersLeaseEnd;
  }

  /** The pause of a young node that has met a rival, whatever their ranks. 0 for other nodes. */
  get pauseForRivalMs(): number {
    const { ledger, options } = this.#deps;
    // The rival may be young too, so the two must not return in step.
    return ledger?.isYoung ? headStartMsOf(this.#deps) * (0.5 + randomFraction(options.runtime) / 2) : 0;
  }

  /** Waits for the pledges after a won ballot. */
  async afterBallot(signal: Abortable): Promise<AfterBallot> {
    const pledge = this.#pledge;
    const { options, roundTrip, ledger } = this.#deps;
    if (pledge.isGiven) return 'given';
    // Another claimant may get its pledges sooner, so it must get the votes too.
    const stepBack = (ms: number) => ({ pauseMs: Math.min(ms, times.reservedMs), keepsVotes: false });
    const momentMs = Math.min(roundTrip.pauseMs, PLEDGES_WAIT_MS);
    const endsInMs = ledger?.isYoung ? await abortable(pledge.refusalMsWithin(momentMs), signal) : 0;
    if (endsInMs > 0 && endsInMs <= momentMs) return stepBack(endsInMs + headStartMsOf(this.#deps));
    // The losers of the ballot need a moment to give their pledges back.
    if (pledge.isGiven || (await abortable(pledge.isGivenWithin(momentMs), signal))) return 'given';
    const { youthMs = 0 } = pledge.book;
    if (youthMs > PLEDGES_WAIT_MS) return stepBack(youthMs - PLEDGES_WAIT_MS / 2);
    if (ledger?.isYoung && pledge.refusalMs > 0)
      return stepBack(pledge.refusalMs + headStartMsOf(this.#deps));
    if (await abortable(pledge.isGivenWithin(PLEDGES_WAIT_MS - momentMs), signal)) return 'given';
    if (pledge.book.isTurnedAway) return stepBack(times.reservedMs);
    if (pledge.refusalMs === Infinity) return stepBack(PLEDGES_WAIT_MS);
    // Two claimants may each have some of the pledges, so they must not ask again in step.
    return { pauseMs: 0.2 * roundTrip.pauseMs * randomFraction(options.runtime), keepsVotes: true };
  }
}

/**
 * Holds back the waiting claim of a young node, without any ballot. The wait ends after a lease, when the node is no longer
 * young, or if the name stays free although the other standbys have had their head start.
 */
export async function letStandbysGoFirst(
  deps: PledgeWaitDeps,
  newPledge: () => Pledge,
  signal: Abortable,
): Promise<void> {
  const { ledger, options } = deps;
  const { runtime } = options;
  if (!ledger?.isYoung) return;
  const until = runtime.now() + newPledge().book.lease.leaseMs;
  const isFree = () => {
    const pledge = newPledge();
    const refusalMs = abortable(pledge.refusalMsWithin(PLEDGES_WAIT_MS), signal);
    return refusalMs.then((ms) => ms === 0).finally(() => pledge.stopAsking());
  };
  if (await isFree()) {
    await sleep(runtime, headStartMsOf(deps), signal);
    if (await isFree()) return;
  }
  while (ledger.isYoung && runtime.now() < until && !signal.aborted)
    await sleep(runtime, YOUTH_CHECK_MS, signal);
}

function headStartMsOf({ roundTrip }: PledgeWaitDeps): number {
  return Math.min(HEAD_START_PAUSES * roundTrip.pauseMs, PLEDGES_WAIT_MS);
}
