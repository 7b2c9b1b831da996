// Computes the join state from the seeds, the routing table and the time. It does no I/O.

import { limits } from '../../base/limits.js';
import type { JoinState } from '../join-report.js';
import type { KnownSeed, SeedList } from './seed-list.js';

/** One attempt at each seed. `until` limits the wait for sources that have not reported yet. */
export interface Round {
  readonly until: number;
  readonly tried: Set<KnownSeed>;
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

/** Without `state`, the round continues and the state is unchanged. `wakeAt` is when to compute the status again. */
export interface JoinStatus {
  readonly state?: JoinState;
  readonly wakeAt?: number;
}

/**
 * A node reports `joined` at once if others can find it within this time. Alarms are too coarse for such a
 * short wait, and another node's lookup takes that long anyway.
 */
const MIN_WAIT_MS = 16;

/** Decides the join state. Returns no `state` while the outcome of the current attempt is still open. */
export function joinStatus(facts: JoinFacts): JoinStatus {
  const { now, seeds, round, sources } = facts;
  // A round waits only for the first attempt at each seed. Retries of unresponsive seeds overlap, so waiting
  // for those would keep the round open for ever.
  const isTrying = seeds.askable.some((seed) => {
    const awaitsFirstResult = round !== undefined && !round.tried.has(seed);
    return awaitsFirstResult && (seed.isAsked || seed.nextAt <= now);
  });
  if (facts.hasNodes) return withNodes(facts, isTrying);
  if (isTrying) return {};
  const awaitsSources = round !== undefined && sources.pendingCount > 0 && now < round.until;
  return awaitsSources ? { wakeAt: round.until } : withoutNodes(facts);
}

/**
 * The status when the routing table has nodes. That alone does not mean `joined`: a seed enters the table as
 * soon as it responds, but the first join lasts until other nodes can find us.
 */
function withNodes(facts: JoinFacts, isTrying: boolean): JoinStatus {
  const { now, seeds, round, wasJoined, hasFewNodes, selfLookup } = facts;
  const awaitsFirstReply =
    !selfLookup.isRequested && (round !== undefined || seeds.askable.some(({ isAsked }) => isAsked));
  if (awaitsFirstReply) return {};
  // If no seed has listed a node, those that responded may have just restarted. A seed that we are still trying
  // may know the network, so wait for it, up to limits.requestFirstMs after the earliest request.
  const mayBeCutOff = isTrying && hasFewNodes && !seeds.askable.some(({ hasNamed }) => hasNamed);
  const firstTriedAt = Math.min(now, ...seeds.askable.map(({ triedAt = now }) => triedAt));
  const wakeAt = Math.max(selfLookup.findableAt, mayBeCutOff ? firstTriedAt + limits.requestFirstMs : 0);
  return wasJoined || wakeAt <= now + MIN_WAIT_MS ? { state: 'joined' } : { wakeAt };
}

/**
 * The status when the routing table is empty. Without the option `expect`, a node is `alone` if its sources
 * work and list no other node. With `expect`, it is `alone` once the seed list has the expected length and is
 * stable, and every seed has failed.
 */
function withoutNodes({ now, seeds, wasJoined, expected, sources }: JoinFacts): JoinStatus {
  const { askable: others, otherNodeCount: otherNodes, changedAt } = seeds;
  if (expected === undefined || wasJoined)
    return {
      state: otherNodes === 0 && sources.pendingCount === 0 && sources.areHealthy ? 'alone' : 'isolated',
    };
  const nodesWithSelf = otherNodes + 1;
  if (nodesWithSelf < expected) return { state: 'joining' };
  // A node that expects only itself and has no seeds need not wait for a stable list.
  const stableAt = expected === 1 && otherNodes === 0 ? now : changedAt + limits.seedsStableMs;
  if (stableAt > now) return { state: 'joining', wakeAt: stableAt };
  return { state: others.every(({ failures }) => failures > 0) ? 'alone' : 'joining' };
}
