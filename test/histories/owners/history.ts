// Random histories of hosts that claim names.

import { type Choose, chooser, weighted } from '../../support/choose.js';
import { conditionsOf } from '../conditions.js';
import { slowRoundTripsMs } from '../faults.js';
import { type History, numbered, type PlannedStep, withReports } from '../history.js';

/** How often each kind of step comes. */
const operations = { activate: 2, contend: 3, race: 1, passivate: 3, update: 1 };
const changes = {
  'scale in': 4,
  'scale out': 3,
  'replace all': 1,
  overlap: 2,
  restart: 2,
  kill: 3,
  'power loss': 1,
  busy: 2,
  backlog: 1,
  pause: 2,
  cut: 4,
  'cut in a claim': 1,
  split: 2,
  'last holder': 2,
};

/** Faults in which the nodes see different things. Most need a quiet group, so a history has one, first or last. */
const unevenFaults = { 'broken link': 3, sleep: 2, slow: 2, 'quick turns': 2 };

export type Operation = keyof typeof operations | 'report nodes';
export type Change = keyof typeof changes;
export type UnevenFault = keyof typeof unevenFaults | 'blocked port';
export type Kind = Operation | Change | UnevenFault;

export interface OwnerHistory extends History<Kind> {
  readonly nodes: number;
  readonly replicas: number;
  readonly arbiter: 'vector-clock' | 'last-write-wins' | 'signed';
  /** Whether the wall clocks of some hosts are 2 s ahead. */
  readonly hasSkew: boolean;
  readonly hasDialOnly: boolean;
  /** Whether most claims have a `leaseMs`. */
  readonly hasLeases: boolean;
  /** Whether nodes have `expect: 1`, so that the group may shrink to one node. */
  readonly mayBeAlone: boolean;
  /** Whether all nodes start at once with `expect`, while their network is up to 4 s late. */
  readonly startsTogether?: boolean;
  /** The round trip of a slow node. Default 2 s. */
  readonly slowMs?: number;
}

export const K = 20;
/** Enough names that each node holds some, and that some lose several holders at once. */
export const names = Array.from({ length: 48 }, (_, i) => `cart-${i}`);
/** Only the end of a history uses these, so no copy of a dead owner excuses a rejection. */
export const lateNames = Array.from({ length: 16 }, (_, i) => `order-${i}`);

const CHANGES = 4;
const BLOCKED_ONE_IN = 5;

/** A change of the group, which may overlap the next one, and then some operations. */
function roundOf(choose: Choose): PlannedStep<Kind>[] {
  const change = { kind: choose(weighted(changes)), waitMs: choose([0, 300, 3_000, 12_000, 20_000, 40_000]) };
  const operation = () => ({ kind: choose(weighted(operations)), waitMs: choose([0, 1_000, 8_000, 30_000]) });
  return [change, ...Array.from({ length: choose([0, 1, 1, 2]) }, operation)];
}

export function historyOf(seed: number): OwnerHistory {
  const choose = chooser(seed);
  const arbiter = choose(weighted({ 'vector-clock': 6, 'last-write-wins': 1, signed: 1 }));
  // Signatures make a large group slow.
  const nodes = choose(arbiter === 'signed' ? [5, 8, 12, 22] : [2, 2, 5, 12, 22, 22, 24, 26]);
  const hasDialOnly = choose([false, false, false, true]) && nodes > 5;
  const mayBeAlone = nodes <= 5;
  const rounds = Array.from({ length: CHANGES }, () => roundOf(choose)).flat();
  let uneven: PlannedStep<Kind> = { kind: choose(weighted(unevenFaults)), waitMs: choose([20_000, 70_000]) };
  if (seed % BLOCKED_ONE_IN === 0) uneven = { ...uneven, kind: 'blocked port' };
  return {
    seed,
    nodes,
    // With the default of k replicas, ballots count their votes by another rule.
    replicas: choose([3, 3, 3, 3, 5, 5, K, K]),
    arbiter,
    hasSkew: choose([false, true]) && arbiter !== 'vector-clock',
    hasDialOnly,
    hasLeases: choose([false, false, true]) || uneven.kind === 'broken link' || uneven.kind === 'sleep',
    mayBeAlone,
    startsTogether: choose([false, true]) && nodes <= K && !hasDialOnly && !mayBeAlone,
    steps: withReports(seed, numbered(seed, rounds.toSpliced(choose([0, 0, rounds.length]), 0, uneven))),
    slowMs: choose(slowRoundTripsMs),
    conditions: conditionsOf(seed),
  };
}
