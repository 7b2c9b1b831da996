// The decisions of a claim, as pure functions of the responses. `contest.ts` and `ballots.ts` act on them.

import { DisgoverError } from '../../base/errors.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { HostCopy } from '../contacts/copy.js';

/** What a find has shown about the present owner. */
export type Sighting =
  | { readonly type: 'none' }
  | { readonly type: 'living'; readonly contact: EncodedContact }
  /** `since`: when the host stopped responding to probes. */
  | { readonly type: 'silent'; readonly copy: HostCopy; readonly since: number }
  /**
   * No host has confirmed the contact, but the cluster lists it, or keeps the id for a host that is unhealthy
   * or restarting.
   */
  | { readonly type: 'listed'; readonly contact: EncodedContact };

export interface Timing {
  /** When the find started. */
  readonly askedAt: number;
  readonly deadAfterMs: number;
  /** The latest stamp reported by a voter or a find (0 if none), and when the claim first saw that stamp. */
  readonly met: { readonly stamp: number; readonly at: number };
}

/**
 * What a ballot asks the voters to ignore: all copies with stamps up to `stamp` (0 for none), because their
 * hosts count as dead. `owner` is the copy whose host this node has probed.
 */
export interface DeadOwner {
  readonly stamp: number;
  readonly owner?: HostCopy | undefined;
}

export type AfterFind =
  | { readonly type: 'lose'; readonly owner: EncodedContact }
  | { readonly type: 'ballot'; readonly dead: DeadOwner }
  | { readonly type: 'awaitHost'; readonly copy: HostCopy; readonly until: number }
  | { readonly type: 'findAgain' };

/** Decides what follows a find. A takeover needs a find that *started* after the wait for the host was over. */
export function afterFind(sighting: Sighting, { askedAt, deadAfterMs, met }: Timing): AfterFind {
  // If voters report a copy that finds do not return, there is no host to probe. Such a copy counts as dead
  // after `deadAfterMs`.
  const isOverdue = askedAt >= met.at + deadAfterMs;
  switch (sighting.type) {
    case 'living':
      return { type: 'lose', owner: sighting.contact };
    case 'listed':
      return isOverdue ? { type: 'lose', owner: sighting.contact } : { type: 'findAgain' };
    case 'none':
      return { type: 'ballot', dead: { stamp: isOverdue ? met.stamp : 0 } };
    case 'silent': {
      const { copy, since } = sighting;
      const until = since + waitMsOf(copy, deadAfterMs);
      if (askedAt < until) return { type: 'awaitHost', copy, until };
      const stamp = ballotStampOf(copy);
      // The claim has heard of a newer registration than this copy. Look for it until it counts as dead too.
      if (met.stamp > stamp && !isOverdue) return { type: 'findAgain' };
      return { type: 'ballot', dead: { stamp: Math.max(stamp, met.stamp), owner: copy } };
    }
  }
}

/**
 * The copy's stamp as voters report it. A host that runs an older version of disgover sends no stamp (0).
 * Voters report 1 instead, because a `deadStamp` of 0 means that a claim is not a takeover.
 */
export function ballotStampOf(copy: HostCopy): number {
  return Math.max(copy.stamp, 1);
}

/**
 * How long the copy's host must be unresponsive before a takeover. The wait covers the host's lease, during
 * which a host that is cut off still acts as the owner.
 */
export function waitMsOf({ leaseMs = 0 }: HostCopy, deadAfterMs: number): number {
  return Math.max(deadAfterMs, leaseMs);
}

/**
 * One voter's response in a ballot that nobody refused.
 * - `unsure`: the voter grants the id, but may lack its copy because it is joining or closing.
 * - `abstains`: the voter is full, or its release does not support claims.
 */
export type Voice = 'grants' | 'unsure' | 'abstains' | 'silent';

/**
 * - `needsQuorum`: granted if most of the k closest nodes answer.
 * - `changing`: most grants come from joining or closing voters, so the claim should retry soon.
 */
export type Count = 'granted' | 'needsQuorum' | 'changing' | 'undecided';

/**
 * Counts a ballot that nobody refused. `isTakeOver`: the claim replaces an unresponsive owner. `doAllVote`: all
 * k closest nodes are voters, so the ballot doubles as the quorum check.
 */
export function countVoices(voices: readonly Voice[], isTakeOver: boolean, doAllVote: boolean): Count {
  const countOf = (kind: Voice) => voices.filter((voice) => voice === kind).length;
  const sure = countOf('grants');
  const unsure = countOf('unsure');
  const silent = countOf('silent');
  // A voter that abstains would not block a rival, so grants must outnumber abstentions.
  if (sure + unsure <= countOf('abstains')) return 'undecided';
  // Without responses from a majority, this node may be on the smaller side of a partition.
  if (doAllVote && silent >= voices.length / 2) return 'undecided';
  if (sure < unsure) return 'changing';
  return !doAllVote && (silent > 0 || isTakeOver) ? 'needsQuorum' : 'granted';
}

const TRANSIENT: ReadonlySet<string> = new Set(['ERR_NO_NODES', 'ERR_LOOKUP_TIMEOUT', 'ERR_BUSY']);

/** Whether the next round may succeed after this failure. */
export function isTransient(error: unknown): error is DisgoverError {
  return error instanceof DisgoverError && TRANSIENT.has(error.code);
}
