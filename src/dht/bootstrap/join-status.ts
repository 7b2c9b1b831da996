// Computes the join state from the seeds, the routing table and the time. It does no I/O.

import { limits } from '../../base/limits.js';
import type { JoinState } from '../join-report.js';
import type { KnownSeed, SeedList } from './seed-list.js';

/** One attempt at each seed. */
export interface Round {
  /** When to stop waiting for seed sources that have not reported yet. */
  readonly sourcesDeadline: number;
  /** The seeds that have responded or failed in this round. */
  readonly finishedSeeds: Set<KnownSeed>;
}

export interface JoinFacts {
  readonly now: number;
  readonly seeds: SeedList;
  readonly round: Round | undefined;
  readonly wasJoined: boolean;
  readonly expected: number | undefined;
  readonly hasNodes: boolean;
  readonly hasFewNodes: boolean;
  readonly sources: { readonly pendingCount: number; readonly areHealthy: boolean };
  readonly selfLookup: { readonly isRequested: boolean; readonly findableAt: number };
}

export interface JoinStatus {
  /** Absent while the outcome is still open. The node then keeps its current state. */
  readonly state?: JoinState;
  /** When to compute the status again. */
  readonly wakeAt?: number;
}

const UNDECIDED: JoinStatus = Object.freeze({});

/**
 * A node reports `joined` at once if others can find it within this time. Alarms are too coarse for such a
 * short wait, and another node's lookup takes that long anyway.
 */
const MIN_WAIT_MS = 16;

/** Decides the join state. Returns no `state` while the outcome of the current attempt is still open. */
export function joinStatus(facts: JoinFacts): JoinStatus {
  const { now, round, sources, expected, wasJoined } = facts;
  if (facts.hasNodes) return statusWithPeers(facts);
  if (isRoundAskingSeeds(facts)) return UNDECIDED;
  const awaitsSources = round !== undefined && sources.pendingCount > 0 && now < round.sourcesDeadline;
  if (awaitsSources) return { wakeAt: round.sourcesDeadline };
  if (expected !== undefined && !wasJoined) return statusWhileExpectingPeers(facts, expected);
  return { state: isOnlyNode(facts) ? 'alone' : 'isolated' };
}

/**
 * Whether some seed's first attempt in this round is running or due. Retries do not count: those of
 * unresponsive seeds overlap, and would keep the round open for ever.
 */
function isRoundAskingSeeds({ now, seeds, round }: JoinFacts): boolean {
  if (round === undefined) return false;
  return seeds.askable.some(
    (seed) => !round.finishedSeeds.has(seed) && (seed.isBeingAsked || seed.nextTryAt <= now),
  );
}

/**
 * The status when the routing table has nodes. That alone does not mean `joined`: a seed enters the table as
 * soon as it responds, but the first join lasts until other nodes can find us.
 */
function statusWithPeers(facts: JoinFacts): JoinStatus {
  if (awaitsFirstSeedReply(facts)) return UNDECIDED;
  if (facts.wasJoined) return { state: 'joined' };
  let joinedAt = facts.selfLookup.findableAt;
  if (shouldAwaitOtherSeeds(facts)) joinedAt = Math.max(joinedAt, earliestRequestTimeoutAt(facts));
  return joinedAt <= facts.now + MIN_WAIT_MS ? { state: 'joined' } : { wakeAt: joinedAt };
}

/** Whether we still expect the seed's reply that starts the lookup of our own key. */
function awaitsFirstSeedReply({ seeds, round, selfLookup }: JoinFacts): boolean {
  if (selfLookup.isRequested) return false;
  return round !== undefined || seeds.askable.some(({ isBeingAsked }) => isBeingAsked);
}

/**
 * Seeds that respond without listing any node may have just restarted. A seed that has not responded yet may
 * know the rest of the network, so it is worth waiting for.
 */
function shouldAwaitOtherSeeds(facts: JoinFacts): boolean {
  if (facts.seeds.askable.some(({ hasListedNodes }) => hasListedNodes)) return false;
  return facts.hasFewNodes && isRoundAskingSeeds(facts);
}

function earliestRequestTimeoutAt({ now, seeds }: JoinFacts): number {
  const earliestRequestAt = Math.min(now, ...seeds.askable.map(({ triedAt = now }) => triedAt));
  return earliestRequestAt + limits.requestFirstMs;
}

/** Whether all seed sources have reported without failing, and no other node is among the seeds. */
function isOnlyNode({ seeds, sources }: JoinFacts): boolean {
  return seeds.otherNodeCount === 0 && sources.pendingCount === 0 && sources.areHealthy;
}

/**
 * The status of a node that has no peers yet, but was told the size of its group. It becomes `alone` once the
 * seed list has the expected length and is stable, and every seed has failed.
 */
function statusWhileExpectingPeers({ now, seeds }: JoinFacts, expectedNodes: number): JoinStatus {
  const nodesWithSelf = seeds.otherNodeCount + 1;
  if (nodesWithSelf < expectedNodes) return { state: 'joining' };
  const isSingleNodeGroup = expectedNodes === 1 && nodesWithSelf === 1;
  const listStableAt = seeds.changedAt + limits.seedsStableMs;
  if (!isSingleNodeGroup && now < listStableAt) return { state: 'joining', wakeAt: listStableAt };
  return { state: seeds.haveAllFailed ? 'alone' : 'joining' };
}
