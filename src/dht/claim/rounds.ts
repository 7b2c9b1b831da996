// The decisions of a claim, as pure functions of what it has heard. `contest.ts` does what they say.

import { DisgoverError } from '../../base/errors.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { HostCopy } from '../contacts/copy.js';

/** What a find has shown about the present owner. */
export type Sighting =
  | { readonly type: 'none' }
  | { readonly type: 'living'; readonly contact: EncodedContact }
  /** `since`: the start of the unanswered probes of its host. */
  | { readonly type: 'silent'; readonly copy: HostCopy; readonly since: number }
  /** Only the cluster's list has it, or the cluster knows why its host is silent. */
  | { readonly type: 'listed'; readonly contact: EncodedContact };

export interface Timing {
  /** When the find has started. */
  readonly askedAt: number;
  readonly deadAfterMs: number;
  /** The latest stamp that a voter or a find has named, or 0, and when the claim first met it. */
  readonly met: { readonly stamp: number; readonly at: number };
}

/** The hosts of copies up to `stamp` count as dead. `owner`: the copy whose host was probed. */
export interface Dead {
  readonly stamp: number;
  readonly owner?: HostCopy | undefined;
}

export type AfterFind =
  | { readonly type: 'lose'; readonly owner: EncodedContact }
  | { readonly type: 'ballot'; readonly dead: Dead }
  | { readonly type: 'awaitHost'; readonly copy: HostCopy; readonly until: number }
  | { readonly type: 'findAgain' };

/** An id is taken over only after a find that has started when its host had been silent for long enough. */
export function afterFind(sighting: Sighting, { askedAt, deadAfterMs, met }: Timing): AfterFind {
  // A copy that no find shows has no host to probe. It counts as dead when finds have missed it for as long.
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
      // Copies of earlier releases have no stamp, and voters name 1 for them.
      const stamp = Math.max(copy.stamp, 1);
      if (met.stamp > stamp && !isOverdue) return { type: 'findAgain' };
      return { type: 'ballot', dead: { stamp: Math.max(stamp, met.stamp), owner: copy } };
    }
  }
}

/** How long the host of the copy must be silent. With a lease, it may go on for that long. */
export function waitMsOf({ leaseMs = 0 }: HostCopy, deadAfterMs: number): number {
  return Math.max(deadAfterMs, leaseMs);
}

/**
 * What one of the closest nodes has said, if none has refused.
 * - `unsure`: it grants the id, but is joining or closing, so it may lack the copy.
 * - `abstains`: it is full, or of a release without claims.
 */
export type Voice = 'grants' | 'unsure' | 'abstains' | 'silent';

/**
 * - `needsQuorum`: granted if most of the k closest nodes answer.
 * - `changing`: too few voters are sure, but that will soon change.
 */
export type Count = 'granted' | 'needsQuorum' | 'changing' | 'undecided';

/** `isTakeOver`: a silent owner loses the id. `areAll`: the voters are the k closest nodes themselves. */
export function countVoices(voices: readonly Voice[], isTakeOver: boolean, areAll: boolean): Count {
  const countOf = (kind: Voice) => voices.filter((voice) => voice === kind).length;
  const [sure, unsure, silent] = [countOf('grants'), countOf('unsure'), countOf('silent')];
  if (sure + unsure <= countOf('abstains')) return 'undecided';
  if (areAll && silent >= voices.length / 2) return 'undecided';
  if (sure < unsure) return 'changing';
  return !areAll && (silent > 0 || isTakeOver) ? 'needsQuorum' : 'granted';
}

const TRANSIENT: ReadonlySet<string> = new Set(['ERR_NO_NODES', 'ERR_LOOKUP_TIMEOUT', 'ERR_BUSY']);

/** Whether the next round may succeed after this failure. */
export function isTransient(error: unknown): error is DisgoverError {
  return error instanceof DisgoverError && TRANSIENT.has(error.code);
}
