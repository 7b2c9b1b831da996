// Decides the result of a search, as a pure function of the collected responses. `find.ts` has the design.
//
// A contact that its host has confirmed is enough by itself. Three weaker results are not trusted if most
// holders failed to respond: "not found", the contact of an unresponsive host, and a value that may be
// incomplete because the lookup was cut short. There is one exception, only if `replicas` is less than k: one
// responding holder is enough if the lookup was not cut short and a majority of the k closest nodes responds.
//
// A holder that the lookup chose not to ask has not failed to respond. So a healthy find that stops after 8
// of 20 holders (DENIALS in `search.ts`) passes this test.
//
// A search without a value is `absent` (not found) only if all of the following are true as well. Otherwise
// it is retried, or is `unknown`, which makes the find reject.
// - The lookup completed, or was only waiting for unresponsive nodes, or this node is a group of one.
// - In a network with several transports, the nodes of each were searched (`sides.ts`).
// - No holder has a handed-off copy that is still waiting for its host's confirmation. `alive` ignores those.
// - At most half of the responding holders are joining or closing.
//
// Three further doubts each cause one retry. If no time is left for it, the verdict is:
// - `unknown` if holders left during the search;
// - `absent` if a holder returned a copy that had ended;
// - `absent` if most holders are newly started nodes of release 0.4.0.

import type { Copy } from '../contacts/copy.js';

/**
 * How the lookup ended.
 * - `complete`: it found enough, or asked all the closest nodes.
 * - `outOfRequests`: it used all its requests.
 * - `stalled`: the time is up, and no response has arrived for longer than a holder waits for a host.
 * - `hurried`: the time is up, and responses were still arriving.
 * - `unanswered`: no node has answered.
 */
export type Ending = 'complete' | 'outOfRequests' | 'stalled' | 'hurried' | 'unanswered';

/** The number of holders on one transport, broken down by response. */
export interface Holders {
  readonly count: number;
  /** Holders that are unresponsive, or did not respond in time. */
  readonly unanswered: number;
  /** Holders that left during the search. Their replacements may have responded before receiving the copy. */
  readonly replaced: number;
  /** Holders that have a copy from an unresponsive host. */
  readonly withSilentCopy: number;
  /** Holders that responded "not found" while joining or closing. */
  readonly changing: number;
  /** Newly started holders of release 0.4.0 that responded "not found". Former holders may still have the id. */
  readonly young: number;
}

/** What one search has found out. */
export interface Collected {
  /** The arbiter's result for the usable copies that the search has collected. */
  readonly value: Copy | undefined;
  /** Whether `value` is a set to which several hosts contribute. Only computed if the lookup was cut short. */
  readonly isSet: boolean;
  readonly ending: Ending;
  /** One entry per transport. Computed lazily, because most finds do not need it. */
  readonly holders: () => readonly Holders[];
  /** Nodes on another transport were not searched (`sides.ts`). Never true if all nodes use the same one. */
  readonly hasUnsearchedSide: boolean;
  /**
   * A holder returned a registration that has ended. A holder returns only its best copy, so it may still
   * have a valid one from another host.
   */
  readonly hasSeenEndedCopy: boolean;
  /** A holder received a copy by handoff, and cannot confirm it because the host is unresponsive. */
  readonly hasUnconfirmed: boolean;
  /** A copy from an unresponsive host was seen, but ignored because fewer than half of the holders have it. */
  readonly hasSilentCopy: boolean;
  /** Whether a majority of the k closest nodes responds. `undefined` until they have been asked. */
  readonly hasQuorum?: boolean;
  /** This node is the only one of its group, and the application expects that. */
  readonly isAlone: boolean;
}

/** The caller's requirements, and which kinds of retry are still available. */
export interface SearchContext {
  /** Whether the caller accepts only contacts whose hosts respond. */
  readonly alive: boolean;
  /** Whether this search already required a fresh confirmation of every copy. */
  readonly isConfirming: boolean;
  /** Whether the k closest nodes have already been asked. */
  readonly isWide: boolean;
  /** Whether the search has already been retried because holders have left. */
  readonly hasSeenReplaced: boolean;
  /** Whether `replicas` is less than k. Only then can a quorum check reach nodes other than the holders. */
  readonly mayAskQuorum: boolean;
  /** Whether there is enough time for another search. */
  readonly hasTime: boolean;
}

export type Verdict =
  | { readonly type: 'found'; readonly value: Copy }
  | { readonly type: 'absent' }
  /** The find rejects. `why` goes into the error message. Without `why`, the lookup's own error is thrown. */
  | { readonly type: 'unknown'; readonly why?: string }
  | { readonly type: 'askQuorum' }
  | { readonly type: 'again'; readonly how: Repetition };

/**
 * How a search is retried.
 * - `confirming`: holders must confirm each copy.
 * - `wide`: the k closest nodes are asked.
 * - `replaced`: the same search, now reaching the nodes that replaced departed holders.
 * - `later`: the same search, after a pause.
 */
export type Repetition = 'confirming' | 'wide' | 'replaced' | 'later';

/** Decides whether a search yields a contact, "not found" or an error, or needs further requests. */
export function verdictOf(collected: Collected, asking: SearchContext): Verdict {
  const { value } = collected;
  const doubt = doubtOf(collected, asking);
  if (doubt !== undefined) return doubt;
  const isExcludedByAlive = value?.silent === 'host' && asking.alive;
  if (value !== undefined && !isExcludedByAlive) return { type: 'found', value };
  return verdictWithoutValue(collected, asking);
}

/** The verdict when there is no contact to return: `absent`, unless the holders may have missed a copy. */
function verdictWithoutValue(collected: Collected, asking: SearchContext): Verdict {
  if (collected.hasUnconfirmed && !asking.alive)
    return { type: 'unknown', why: 'a new holder has its contact, and its host does not answer' };
  // A find returns an unresponsive host's copy if half of the holders have it. If too few have it now, a
  // joining holder that is about to receive it could tip the balance.
  const mayGetCopy = collected.hasSilentCopy && !asking.alive;
  const areChanging = ({ changing, count, unanswered }: Holders) =>
    changing > (count - unanswered) / 2 || (changing > 0 && mayGetCopy);
  if (!collected.isAlone && collected.holders().some(areChanging))
    return asking.hasTime
      ? { type: 'again', how: 'later' }
      : { type: 'unknown', why: 'its holders are joining or closing' };
  // If holders left during the search, their replacements may have responded before receiving the copy. That
  // matters if most responses came from replacements or from joining or closing holders. It also matters if a
  // holder has an unresponsive host's copy. Retry only once, because a malicious node can keep listing nodes that
  // turn out to be gone.
  const areReplaced = ({ replaced, changing, withSilentCopy, count, unanswered }: Holders) =>
    replaced > 0 && (replaced + changing > (count - unanswered) / 2 || withSilentCopy > 0);
  if (!asking.hasSeenReplaced && collected.holders().some(areReplaced))
    return asking.hasTime
      ? { type: 'again', how: 'replaced' }
      : { type: 'unknown', why: 'its holders have left' };
  // Two doubts remain: a holder returned an ended copy, or most holders are `young` (see `Holders`). Each is
  // worth a retry, but neither makes the find reject.
  if (!asking.hasTime) return { type: 'absent' };
  if (collected.hasSeenEndedCopy && !asking.isConfirming) return { type: 'again', how: 'confirming' };
  const areYoung = ({ young, count, unanswered }: Holders) => young > (count - unanswered) / 2;
  if (!asking.isWide && collected.holders().some(areYoung)) return { type: 'again', how: 'wide' };
  return { type: 'absent' };
}

/** Returns `unknown` or `askQuorum` if too few nodes responded to trust the result, otherwise `undefined`. */
function doubtOf(collected: Collected, asking: SearchContext): Verdict | undefined {
  const { value, ending, isSet, hasSeenEndedCopy, isAlone } = collected;

  // 1. An empty result means nothing if the lookup stopped before it had asked the nodes that can respond.
  if (value === undefined) {
    // A stalled lookup was only waiting for unresponsive nodes, so its result normally counts. But a holder that
    // returned an ended copy (`hasSeenEndedCopy`) may still have a valid one.
    const lacksOnlySilentNodes = ending === 'stalled' && !hasSeenEndedCopy;
    if (isCutShort(ending) && !isAlone && !lacksOnlySilentNodes) return { type: 'unknown' };
    if (ending === 'outOfRequests') return { type: 'unknown', why: 'the lookup has used all its requests' };
  }

  // 2. If the search has no contact to return, or timed out while responses were arriving, another node may have
  // the value. So the nodes on other transports must have been searched too.
  const isHostSilent = value?.silent === 'host';
  const hasNothingToReturn = value === undefined || (isHostSilent && asking.alive);
  const mayBeElsewhere = hasNothingToReturn || ending === 'hurried';
  if (mayBeElsewhere && collected.hasUnsearchedSide)
    return { type: 'unknown', why: 'no bridge has searched the nodes that this one cannot dial' };

  // 3. Anything less than a complete, confirmed value needs responses from enough holders. Only they know
  // whether an unresponsive host's contact has ended, or whether other nodes can reach that host.
  const mayBeIncomplete = isCutShort(ending) && (isSet || value?.silent !== undefined);
  const dependsOnHolders = mayBeElsewhere || isHostSilent || mayBeIncomplete;
  return dependsOnHolders ? doubtAboutHolders(collected, asking) : undefined;
}

/** Returns `unknown` or `askQuorum` if too few holders responded on some transport, otherwise `undefined`. */
function doubtAboutHolders(
  collected: Collected,
  { alive, mayAskQuorum }: SearchContext,
): Verdict | undefined {
  // Without `alive`, a find returns an unresponsive host's contact if half of the holders have it. So "not
  // found" is unsafe if the holders that have it, plus those that did not respond, are a majority.
  const silentCopiesMatter = collected.value === undefined && !alive;
  const hasTooFewResponses = ({ count, unanswered, withSilentCopy }: Holders) =>
    unanswered > 0 && unanswered + (silentCopiesMatter ? withSilentCopy : 0) > count / 2;
  const transportsInDoubt = collected.holders().filter(hasTooFewResponses);
  if (transportsInDoubt.length === 0) return undefined;

  // If most of the k closest nodes respond (a quorum), then the missing holders are cut off, and we are not. One
  // responding holder is then enough, unless a holder has a copy that contradicts "not found".
  const hasUsableResponse = ({ count, unanswered, withSilentCopy }: Holders) =>
    unanswered < count && !(silentCopiesMatter && withSilentCopy > 0);
  const wouldQuorumSuffice =
    mayAskQuorum && !isCutShort(collected.ending) && transportsInDoubt.every(hasUsableResponse);
  if (wouldQuorumSuffice && collected.hasQuorum === undefined) return { type: 'askQuorum' };
  if (wouldQuorumSuffice && collected.hasQuorum) return undefined;
  return { type: 'unknown', why: 'most of the closest nodes do not answer' };
}

/** Whether the lookup failed, because it timed out or no node answered. */
function isCutShort(ending: Ending): boolean {
  return ending !== 'complete' && ending !== 'outOfRequests';
}
