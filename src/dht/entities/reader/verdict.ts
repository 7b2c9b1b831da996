// Decides the result of a search, as a pure function of the collected responses. `find.ts` has the design.
//
// A contact that its host has confirmed is enough by itself. Three weaker results are not trusted if most
// holders failed to respond: "not found", the contact of an unresponsive host, and a value that may be
// incomplete because the lookup was cut short, or because it is a set that no holder has returned.
// There is one exception, only if `replicas` is less than k:
// one responding holder is enough if the lookup was not cut short and a majority of the k closest nodes responds.
//
// A set with leases is not trusted either if all holders await the confirmation of a part that was handed to them.
//
// A holder that the lookup chose not to ask has not failed to respond. In a healthy group, a find with default options
// stops after 8 of the 20 holders, including the 3 closest (NOT_FOUND_RESPONSES in `reads.ts`). With `fresh`, it asks all.
//
// A search without a value is `absent` (not found) only if all of the following are true as well. Otherwise
// it is retried, or is `unknown`, which makes the find reject.
// - The lookup completed, or was only waiting for unresponsive nodes, or this node is a group of one.
// - In a network with several transports, the nodes of each were searched (`sides.ts`).
// - No holder has a handed-off copy that is still waiting for its host's confirmation. `alive` ignores those.
// - At most half of the responding holders are joining or closing.
// - If holders have just crashed and others survive, one survivor has responded (`majority/roll-call.ts`).
//
// Two further doubts each cause one retry. If no time is left for it, the verdict is:
// - `unknown` if holders left during the search;
// - `absent` if the lookup completed, and a holder returned a copy that had ended.
//
// Why that is enough: a host announces to all holders, and retries those that it missed. When the holders
// change, the copies are handed off, and a node that may still lack them marks its responses as `unsure`. An
// unresponsive holder still counts as a holder, so a more distant node cannot say "not found" in its place.
//
// When a registered id can still be reported as not found:
// - If all holders of an id crash together, the id may not be found until its host republishes it.
// - An unresponsive node stops counting after times.silentNodeMs. In a longer partition, each side reports
//   the ids that only the other side has as not found.
// - A find that stops after 8 holders misses a copy that only the other 12 have received.
// - A "not found" is cached, and hides a new registration if all its notices are lost. `fresh` and
//   `agree` above 1 bypass the cache, and a lower `maxAgeMs` shortens that time.
// - A holder returns an ended copy although it also has another host's valid one, and no time is left to retry.

import { mark } from '../../../base/mark.ts';
import type { Copy } from '../contacts/copy.ts';

/**
 * How the lookup ended.
 * - `complete`: it found enough, or asked all the closest nodes.
 * - `outOfRequests`: it used all its requests.
 * - `stalled`: the time is up, and no response has arrived for longer than a holder waits for a host.
 * - `timedOut`: the time is up, and responses were still arriving.
 * - `unanswered`: no node has answered.
 */
export type Ending = 'complete' | 'outOfRequests' | 'stalled' | 'timedOut' | 'unanswered';

/** The number of holders on one transport, broken down by response. */
export interface HolderCounts {
  readonly count: number;
  /** Holders that are unresponsive, or did not respond in time. */
  readonly unanswered: number;
  /** Holders that left during the search. Their replacements may have responded before receiving the copy. */
  readonly replaced: number;
  /** Holders that have a copy from an unresponsive host. */
  readonly withSilentCopy: number;
  /** Holders that responded "not found" while joining or closing. */
  readonly joiningOrClosing: number;
}

/** What one search has found out. */
export interface Findings {
  /** The arbiter's result for the usable copies that the search has collected. */
  readonly value: Copy | undefined;
  /** Whether `value` is a set to which several hosts contribute. */
  readonly isSet: boolean;
  readonly ending: Ending;
  /** One entry per transport. Computed lazily, because most finds do not need it. */
  readonly holders: () => readonly HolderCounts[];
  /** Nodes on another transport were not searched (`sides.ts`). Never true if all nodes use the same one. */
  readonly hasUnsearchedSide: boolean;
  /**
   * Whether we had to discard a holder's copy because its registration has ended, or may have. A response carries
   * only one copy, so that holder may still have a valid one from another host.
   */
  readonly hasSeenEndedCopy: boolean;
  /** A holder got a copy from another holder, and cannot confirm it because the host is unresponsive. */
  readonly hasUnconfirmedHandoff: boolean;
  /** The same holds for a part of a set with leases, at every holder that has returned the set. */
  readonly lacksAwaitedPart?: boolean;
  /** A copy from an unresponsive host was seen, but ignored because fewer than half of the holders have it. */
  readonly hasSilentCopy: boolean;
  /** Some holders have just crashed, and none of the others has responded. Their replacements may lack the copy. */
  readonly areSurvivorsSilent?: boolean;
  /** Each node that the search has asked turned out to have left. */
  readonly haveAllLeft?: boolean;
  /** Whether a majority of the k closest nodes responds. `undefined` until they have been asked. */
  readonly hasMajority?: boolean;
  /** This node is the only one of its group, and the application expects that. */
  readonly isAlone: boolean;
  /** Whether this node's join was still waiting for slow nodes when the search began. */
  readonly wasJoining?: boolean;
}

/** The caller's requirements, and which kinds of retry are still available. */
export interface SearchContext {
  /** Whether the caller accepts only contacts whose hosts respond. */
  readonly alive: boolean;
  /** Whether this search already required a fresh confirmation of every copy. */
  readonly confirmsEveryCopy: boolean;
  /** Whether the search has already been retried because holders have left. */
  readonly hasRetriedForLostHolders: boolean;
  /**
   * Whether we may test our own connectivity by pinging the `k` nodes closest to the id. This needs `replicas` to
   * be less than `k`. Otherwise those nodes are just the holders again.
   */
  readonly mayAskMajority: boolean;
  /** Whether there is enough time for another search. */
  readonly hasTimeToRetry: boolean;
}

export type Verdict =
  | { readonly type: 'found'; readonly value: Copy }
  | { readonly type: 'absent' }
  /** The find rejects. `why` goes into the error message. Without `why`, the lookup's own error is thrown. */
  | { readonly type: 'unknown'; readonly why?: string }
  | { readonly type: 'askMajority' }
  | { readonly type: 'again'; readonly retryKind: RetryKind };

/**
 * How a search is retried.
 * - `confirming`: holders must confirm each copy.
 * - `replaced`: the same search, now reaching the nodes that replaced departed holders.
 * - `later`: the same search, after a pause.
 */
export type RetryKind = 'confirming' | 'replaced' | 'later';

/** Decides whether a search yields a contact, "not found" or an error, or needs further requests. */
export function verdictOf(findings: Findings, context: SearchContext): Verdict {
  const { value } = findings;
  const incompleteVerdict = verdictIfIncomplete(findings, context);
  if (incompleteVerdict !== undefined) return incompleteVerdict;
  if (findings.lacksAwaitedPart) return verdictOfUnconfirmedHandoff(findings, context);
  const isExcludedByAlive = value?.silent === 'host' && context.alive;
  if (value !== undefined && !isExcludedByAlive) return { type: 'found', value };
  return verdictWithoutValue(findings, context);
}

/** The least that a verdict of `absent` needs, whichever rule has led to it. */
export function hasHeardEachSide({ isAlone, hasUnsearchedSide, holders }: Findings): boolean {
  return (
    isAlone ||
    (!hasUnsearchedSide && holders().every(({ count, unanswered }) => count === 0 || unanswered < count))
  );
}

/** The verdict when there is no contact to return: `absent`, unless the holders may have missed a copy. */
function verdictWithoutValue(findings: Findings, context: SearchContext): Verdict {
  if (findings.hasUnconfirmedHandoff && !context.alive) return verdictOfUnconfirmedHandoff(findings, context);
  if (findings.areSurvivorsSilent && !findings.hasSilentCopy && !findings.isAlone)
    return { type: 'unknown', why: 'its holders have crashed or do not answer' };
  if (areHoldersJoiningOrClosing(findings, context))
    return retryOrReject('later', 'its holders are joining or closing', context);
  // Retry only once for holders that have left, because a malicious node can keep listing nodes that are gone.
  if (!context.hasRetriedForLostHolders && findings.holders().some(mayReplacementsLackCopy))
    return retryOrReject('replaced', 'its holders have left', context);
  return retryOrReportAbsent(findings, context);
}

function verdictOfUnconfirmedHandoff(findings: Findings, context: SearchContext): Verdict {
  const why = 'a new holder has its contact, and its host has not confirmed it yet';
  // The host may only be far away. A node that has just started has neither a session with it nor its round trip.
  return findings.wasJoining ? retryOrReject('later', why, context) : { type: 'unknown', why };
}

function retryOrReject(retryKind: RetryKind, why: string, { hasTimeToRetry }: SearchContext): Verdict {
  return hasTimeToRetry ? { type: 'again', retryKind } : { type: 'unknown', why };
}

/** Reports "not found", unless there is time for one retry that could reveal a copy. */
function retryOrReportAbsent(findings: Findings, context: SearchContext): Verdict {
  if (!context.hasTimeToRetry) return { type: 'absent' };
  if (findings.hasSeenEndedCopy && !context.confirmsEveryCopy)
    return { type: 'again', retryKind: 'confirming' };
  return { type: 'absent' };
}

/** Whether so many holders are joining or closing that their "not found" cannot be trusted. */
function areHoldersJoiningOrClosing(findings: Findings, { alive }: SearchContext): boolean {
  if (findings.isAlone) return false;
  // A find returns an unresponsive host's copy if half of the holders have it. Too few have it now, but one
  // joining holder that receives it could make up the half. So a single such holder is enough for doubt.
  if (findings.hasSilentCopy && !alive)
    return findings.holders().some(({ joiningOrClosing }) => joiningOrClosing > 0);
  return findings.holders().some((holders) => holders.joiningOrClosing > halfOfResponses(holders));
}

/**
 * Whether "not found" may be wrong because holders left during the search. The nodes that replaced them may have
 * responded before they received the copy.
 */
function mayReplacementsLackCopy(holders: HolderCounts): boolean {
  if (holders.replaced === 0) return false;
  // A find returns an unresponsive host's copy if half of the holders have it. One holder that left may have made
  // up that half, so its departure is enough for doubt.
  if (holders.withSilentCopy > 0) return true;
  return holders.replaced + holders.joiningOrClosing > halfOfResponses(holders);
}

function halfOfResponses({ count, unanswered }: HolderCounts): number {
  return (count - unanswered) / 2;
}

/** The verdict if too few nodes responded to trust the search's result. `undefined` if enough did. */
function verdictIfIncomplete(findings: Findings, context: SearchContext): Verdict | undefined {
  if (findings.value === undefined) {
    if (hasStoppedTooEarly(findings)) return { type: 'unknown' };
    if (findings.ending === 'outOfRequests')
      return { type: 'unknown', why: 'the lookup has used all its requests' };
  }
  if (findings.hasUnsearchedSide && mayValueBeElsewhere(findings, context))
    return { type: 'unknown', why: 'no bridge or gateway has searched the nodes that this one cannot dial' };
  return dependsOnHolders(findings, context) ? verdictIfHoldersMissing(findings, context) : undefined;
}

/** Whether the lookup failed before it had heard from the nodes that can respond. */
function hasStoppedTooEarly({ ending, isAlone, hasSeenEndedCopy }: Findings): boolean {
  if (isAlone) return false;
  // `stalled` means that all responsive nodes have answered. That is enough, unless a holder returned an ended
  // registration, which can hide another host's valid one.
  if (ending === 'stalled') return hasSeenEndedCopy;
  return isCutShort(ending);
}

/**
 * Whether the value may be at a node that has not responded: the search has no contact to return, or it timed out
 * while responses were still arriving.
 */
function mayValueBeElsewhere({ value, ending }: Findings, { alive }: SearchContext): boolean {
  const isExcludedByAlive = alive && value?.silent === 'host';
  mark(
    'a find with a value runs out of time while responses arrive',
    () => value !== undefined && !isExcludedByAlive && ending === 'timedOut',
  );
  return value === undefined || isExcludedByAlive || ending === 'timedOut';
}

/** Whether the result is valid only if enough holders have responded. False for a complete, confirmed value. */
function dependsOnHolders(findings: Findings, context: SearchContext): boolean {
  const { value, ending, isSet } = findings;
  if (mayValueBeElsewhere(findings, context)) return true;
  // We cannot ask an unresponsive host whether it has withdrawn its contact, so enough holders must tell us.
  if (value?.silent === 'host') return true;
  // Only holders have all parts of a set. If none has responded, the value is just what some hosts have added.
  if (isSet && findings.holders().every(({ count, unanswered }) => unanswered === count)) return true;
  const mayBeIncomplete = isSet || value?.silent !== undefined;
  return mayBeIncomplete && isCutShort(ending);
}

/** The verdict if too few holders responded on some transport. `undefined` if enough did. */
function verdictIfHoldersMissing(findings: Findings, context: SearchContext): Verdict | undefined {
  const transportsInDoubt = findings
    .holders()
    .filter((holders) => hasTooFewResponses(holders, findings, context));
  if (transportsInDoubt.length === 0) return undefined;
  if (transportsInDoubt.every((holders) => wouldMajoritySuffice(holders, findings, context))) {
    if (findings.hasMajority === undefined) return { type: 'askMajority' };
    if (findings.hasMajority) return undefined;
  }
  // Their goodbyes have crossed our requests. Another search does not count them.
  if (findings.value !== undefined && findings.haveAllLeft && !context.hasRetriedForLostHolders)
    return retryOrReject('replaced', 'its holders have left', context);
  return { type: 'unknown', why: 'most of the closest nodes do not answer' };
}

/**
 * Whether more than half of the holders give no support to the result: they did not respond, or they have a copy
 * although the result is "not found". Always false if every holder has responded, or if this node runs alone.
 */
function hasTooFewResponses(holders: HolderCounts, findings: Findings, context: SearchContext): boolean {
  if (holders.unanswered === 0 || findings.isAlone) return false;
  return holders.unanswered + countContradictingHolders(holders, findings, context) > holders.count / 2;
}

/**
 * Whether one holder's response would be enough, given responses from a majority of the `k` nodes closest to
 * the id. That majority shows that the missing holders are cut off, and that this node is not.
 */
function wouldMajoritySuffice(holders: HolderCounts, findings: Findings, context: SearchContext): boolean {
  if (!context.mayAskMajority || isCutShort(findings.ending)) return false;
  const hasAnyResponse = holders.unanswered < holders.count;
  return hasAnyResponse && countContradictingHolders(holders, findings, context) === 0;
}

/**
 * How many holders have a copy from an unresponsive host, although the search has no value. 0 with `alive`, which
 * ignores such copies.
 */
function countContradictingHolders(
  holders: HolderCounts,
  { value }: Findings,
  { alive }: SearchContext,
): number {
  return value === undefined && !alive ? holders.withSilentCopy : 0;
}

/** Whether the lookup failed, because it timed out or no node answered. */
function isCutShort(ending: Ending): boolean {
  return ending !== 'complete' && ending !== 'outOfRequests';
}
