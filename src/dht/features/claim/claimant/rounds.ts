// The decisions of a claim, as pure functions of the responses. `contest.ts` and `ballot.ts` act on them.

import { DisgoverError } from '../../../../base/errors.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { HostCopy } from '../../../entities/contacts/copy.js';

/** A stamp orders the registrations of an id: newer ones have higher stamps. This one means "no registration". */
export const NO_STAMP = 0;
/** Ranks a registration as the oldest if it has no `stamp`. */
export const OLDEST_STAMP = 1;

/** What a find has shown about the present owner. */
export type OwnerStatus =
  | { readonly type: 'none' }
  | { readonly type: 'living'; readonly contact: EncodedContact }
  /** `pledged`: the host is silent, and owns the id for no longer than its pledges last. */
  | { readonly type: 'silent' | 'pledged'; readonly copy: HostCopy; readonly silentSince: number }
  /**
   * No host has confirmed the contact, but the cluster lists it, or keeps the id for a host that is unhealthy
   * or restarting.
   */
  | { readonly type: 'listed'; readonly contact: EncodedContact };

/** The newest registration of an id that a claim has heard of, from a voter or from a find. */
export interface NewestRegistration {
  /** Higher for newer registrations. NO_STAMP if the claim has heard of none. */
  readonly stamp: number;
  readonly firstSeenAt: number;
}

export interface Timing {
  readonly findStartedAt: number;
  readonly deadAfterMs: number;
  /** Replaces `deadAfterMs` in the search for a registration that a voter has reported, if pledges protect its owner. */
  readonly pledgedSearchMs?: number | undefined;
  readonly newestRegistration: NewestRegistration;
}

/** The registrations that a claim wants to replace, because their hosts count as dead. */
export interface DeadOwner {
  /** Voters ignore the registrations whose `stamp` is at most this. NO_STAMP if the claim replaces none. */
  readonly stamp: number;
  /** The dead owner's copy, if this node has probed that host. */
  readonly owner?: HostCopy | undefined;
}

export type AfterFind =
  | { readonly type: 'lose'; readonly owner: EncodedContact }
  | { readonly type: 'ballot'; readonly dead: DeadOwner }
  | { readonly type: 'awaitHost'; readonly copy: HostCopy; readonly until: number }
  | {
      readonly type: 'awaitPledges';
      readonly dead: DeadOwner & { readonly owner: HostCopy };
      readonly silentSince: number;
    }
  | { readonly type: 'findAgain' };

/** Chooses a claim's next step from what a find has shown about the id's owner. */
export function afterFind(status: OwnerStatus, timing: Timing): AfterFind {
  switch (status.type) {
    case 'living':
      return { type: 'lose', owner: status.contact };
    case 'listed':
      // A claim cannot take an id from the cluster. So we repeat the find for `deadAfterMs`, in case the cluster
      // lets the id go, and then lose.
      return hasSearchedLongEnough(timing) ? { type: 'lose', owner: status.contact } : { type: 'findAgain' };
    case 'none': {
      // If voters have reported a registration that our finds have missed for `deadAfterMs`, its host counts as
      // dead, so we tell the voters to ignore it.
      const stamp = hasSearchedLongEnough(timing, timing.pledgedSearchMs)
        ? timing.newestRegistration.stamp
        : NO_STAMP;
      return { type: 'ballot', dead: { stamp } };
    }
    case 'silent':
      return afterFindingSilentOwner(status.copy, status.silentSince, timing);
    case 'pledged': {
      const dead = deadOwnerOf(status.copy, timing, timing.pledgedSearchMs);
      return dead ? { type: 'awaitPledges', dead, silentSince: status.silentSince } : { type: 'findAgain' };
    }
  }
}

function afterFindingSilentOwner(copy: HostCopy, silentSince: number, timing: Timing): AfterFind {
  const { findStartedAt, deadAfterMs } = timing;
  const waitEndsAt = silentSince + takeoverWaitMsOf(copy, deadAfterMs);
  // Only a find that *started* after the wait shows that the owner was unresponsive for all of it.
  if (findStartedAt < waitEndsAt) return { type: 'awaitHost', copy, until: waitEndsAt };
  const dead = deadOwnerOf(copy, timing);
  return dead ? { type: 'ballot', dead } : { type: 'findAgain' };
}

/** `undefined` if we have heard of a newer registration. Its host may be running, so we search for it first. */
function deadOwnerOf(
  owner: HostCopy,
  timing: Timing,
  searchMs?: number,
): (DeadOwner & { owner: HostCopy }) | undefined {
  const stamp = Math.max(ballotStampOf(owner), timing.newestRegistration.stamp);
  return stamp > ballotStampOf(owner) && !hasSearchedLongEnough(timing, searchMs)
    ? undefined
    : { stamp, owner };
}

/**
 * Whether `deadAfterMs` has passed since the claim heard of the newest registration. If no find has returned
 * that registration by then, its host counts as dead: we have no address at which to probe it.
 */
function hasSearchedLongEnough(timing: Timing, ms = timing.deadAfterMs): boolean {
  return timing.findStartedAt >= timing.newestRegistration.firstSeenAt + ms;
}

/** The copy's `stamp`, but never 0, which voters would read as "no registration". */
export function ballotStampOf(copy: Pick<HostCopy, 'stamp'>): number {
  return Math.max(copy.stamp, OLDEST_STAMP);
}

/**
 * How long the copy's host must be unresponsive before a takeover. The wait covers the host's lease, during
 * which a host that is cut off still acts as the owner.
 */
export function takeoverWaitMsOf({ leaseMs = 0 }: HostCopy, deadAfterMs: number): number {
  return Math.max(deadAfterMs, leaseMs);
}

/**
 * One voter's response in a ballot that nobody refused.
 * - `unsure`: the voter grants the id, but is joining or closing, and so may not know of an existing owner.
 * - `abstains`: the voter is out of space, or runs a version of disgover without claims.
 */
export type VoteKind = 'grants' | 'unsure' | 'abstains' | 'silent';

/**
 * The result of counting the votes on a claim.
 * - `needsQuorum`: granted only if most of the id's closest nodes also respond to a PING.
 * - `changing`: most grants come from joining or closing voters, so the claim should retry soon.
 */
export type Tally = 'granted' | 'needsQuorum' | 'changing' | 'abstained' | 'undecided';

interface CountOptions {
  /** Whether the claim replaces an unresponsive owner. */
  readonly isTakeOver: boolean;
  /** Whether the voters include every node that a majority check would ping. If so, that check is not needed. */
  readonly allClosestNodesVote: boolean;
}

/** Counts the votes on a claim that no voter has refused. */
export function countVotes(
  votes: readonly VoteKind[],
  { isTakeOver, allClosestNodesVote }: CountOptions,
): Tally {
  const countOf = (kind: VoteKind) => votes.filter((vote) => vote === kind).length;
  const sureGrants = countOf('grants');
  const unsureGrants = countOf('unsure');
  const silentVoters = countOf('silent');
  // A voter that abstains would not block another claimant, so grants must outnumber abstentions.
  if (sureGrants + unsureGrants <= countOf('abstains'))
    return votes.includes('abstains') ? 'abstained' : 'undecided';
  // Without responses from a majority, this node may be on the smaller side of a partition.
  if (allClosestNodesVote && silentVoters >= votes.length / 2) return 'undecided';
  if (sureGrants < unsureGrants) return 'changing';
  if (allClosestNodesVote) return 'granted';
  return silentVoters > 0 || isTakeOver ? 'needsQuorum' : 'granted';
}

const TRANSIENT_CODES: ReadonlySet<string> = new Set(['ERR_NO_NODES', 'ERR_LOOKUP_TIMEOUT', 'ERR_BUSY']);

/** Whether a claim that has run into this error may succeed if it retries. */
export function isTransient(error: unknown): error is DisgoverError {
  return error instanceof DisgoverError && TRANSIENT_CODES.has(error.code);
}
