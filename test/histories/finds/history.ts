// Random histories of plain nodes, as data. A step that does not apply does nothing, so any part of a history
// is a history.

import { type Choose, chooser } from '../agents/history.js';
import { type Conditions, conditionsOf, traitsOf } from '../conditions.js';
import { type ArbiterName, arbiterNames, kits } from './arbiters.js';

/** How often each kind of step comes. */
const operations = { register: 6, change: 3, move: 3, race: 2, unregister: 4, unreachable: 2 };
const faults = {
  kill: 4,
  close: 4,
  restart: 9,
  join: 3,
  pause: 4,
  cut: 8,
  loss: 2,
  slow: 3,
  replace: 1,
  resize: 2,
};
/** The steps that not every release can take. One may come before each other step. */
const recentSteps = { claim: 8, watch: 4, toggle: 1, 'update copies': 1, none: 14 };

export type Operation = keyof typeof operations | 'crowd' | 'cover' | 'toggle' | 'update copies';
export type DirectoryOperation = 'claim' | 'watch';
export type Fault = keyof typeof faults | 'restart writers';

export interface Step {
  /** The position in the whole history. */
  readonly index: number;
  readonly kind: Operation | DirectoryOperation | Fault | 'settle';
  /** Seeds the choices of the step: node, name, options. */
  readonly seed: number;
  readonly waitMs: number;
}

export interface History {
  readonly seed: number;
  readonly arbiter: ArbiterName;
  readonly nodes: number;
  readonly k: number;
  /** Absent if it equals k. */
  readonly replicas?: number;
  /** The nodes in the first slots are the seeds of all. */
  readonly seeds: number;
  /** Whether there are two transports. The seeds have both, and most other nodes have one. */
  readonly isMixed: boolean;
  readonly hasDialOnly: boolean;
  /** Whether all nodes prove their ids. Signatures take most of the time of such a history. */
  readonly hasKeys: boolean;
  /** Whether applications work in bulk: many registrations at once, and bursts of finds. */
  readonly hasBulk: boolean;
  /** Whether the arbiter is one rule of `byPrefix`, beside signed names. True for the seeds 500,000 to 599,999. */
  readonly isPrefixed?: boolean;
  readonly conditions?: Conditions;
  readonly steps: readonly Step[];
}

export const names = ['db', 'api', 'job', 'cart'];
/** The size of a batch or a burst. From 17 registrations on, a host announces and withdraws by a sweep. */
export const BULK = 20;

const weighted = <Key extends string>(weights: Record<Key, number>) =>
  Object.entries<number>(weights).flatMap(([key, weight]) => Array<Key>(weight).fill(key as Key));

/** Nodes and k. In a network of up to k nodes, finds reach the host itself, which hides faults. */
const sizes = weighted({ '3 4': 4, '8 4': 22, '8 20': 3, '25 4': 7, '25 20': 2, '60 4': 1, '60 20': 1 });
const calmWaits = [0, 50, 1_000, 4_000, 12_000, 33_000];
const faultWaits = [0, 0, 5, 20, 300, 1_000, 4_000, 12_000, 36_000];

/** Operations in a calm network, then faults among operations, then the comparison at every node. */
function roundOf(choose: Choose, arbiter: ArbiterName): Pick<Step, 'kind' | 'waitMs'>[] {
  const some = (counts: number[], make: () => Pick<Step, 'kind' | 'waitMs'>[]) =>
    Array.from({ length: choose(counts) }, make).flat();
  const operation = (waits: number[]) => [{ kind: choose(weighted(operations)), waitMs: choose(waits) }];
  return [
    ...some([3, 5, 7], () => operation(calmWaits)),
    ...(kits[arbiter].rule === 'set'
      ? some([0, 1, 1], () => [{ kind: 'restart writers', waitMs: 1_000 }])
      : []),
    ...some([0, 1, 1, 2, 2, 4], () => [
      ...some([0, 1], () => operation([0, 5, 20])),
      { kind: choose(weighted(faults)), waitMs: choose(faultWaits) },
      ...some([0, 1, 2, 3], () => operation(faultWaits)),
    ]),
    { kind: 'settle', waitMs: 0 },
  ];
}

/** `isCurrent`: whether all nodes run this release. Only then are there `recentSteps`, and fewer replicas than k. */
export function historyOf(seed: number, isCurrent = true): History {
  const history = Math.floor(seed / 100_000) === 6 ? mergingHistoryOf(seed) : plainHistoryOf(seed);
  if (!isCurrent) return history;
  const choose = chooser(seed + 0.5e9);
  const steps = history.steps.flatMap((step) => {
    const kind = choose(weighted(recentSteps));
    const index = 500 + step.index;
    return kind !== 'none'
      ? [{ index, kind, seed: 1_000 * seed + index, waitMs: choose([0, 0, 20, 1_000]) }, step]
      : step;
  });
  return {
    ...history,
    steps,
    isPrefixed: Math.floor(seed / 100_000) === 5,
    ...(choose([false, true]) && history.k === 20 && { replicas: choose([4, 5]) }),
  };
}

/**
 * The seeds 600,000 to 699,999 have a plain function that merges, and a calm network whose hosts close or restart one
 * by one. Only in such a network does the model know that a set must keep the elements of former hosts.
 */
function mergingHistoryOf(seed: number): History {
  const choose = chooser(seed);
  const [nodes, k] = choose(weighted({ '8 4': 2, '25 4': 1, '25 20': 3, '50 20': 1 }))
    .split(' ')
    .map(Number) as [number, number];
  const kinds = weighted({
    race: 4,
    register: 2,
    crowd: 1,
    cover: 2,
    change: 1,
    unregister: 1,
    close: 3,
    'restart writers': 2,
    join: 1,
  });
  const round = () => [
    ...Array.from({ length: 10 }, () => ({ kind: choose(kinds), waitMs: choose([5_000, 12_000, 36_000]) })),
    { kind: 'settle' as const, waitMs: 0 },
  ];
  return {
    ...{ seed, nodes, k, arbiter: seed % 2 === 0 ? 'covering set' : 'custom set', seeds: 2 },
    ...{ isMixed: false, hasDialOnly: false, hasKeys: false, hasBulk: false },
    steps: [...round(), ...round()].map((step, index) => ({ index, ...step, seed: 1_000 * seed + index })),
  };
}

function plainHistoryOf(seed: number): History {
  const choose = chooser(seed);
  const arbiter = arbiterNames[seed % arbiterNames.length] as ArbiterName;
  const [nodes, k] = choose(sizes).split(' ').map(Number) as [number, number];
  const oneIn = (count: number) => choose(Array.from({ length: count }, (_, i) => i === 0));
  const hasKeys = oneIn(nodes <= 8 ? 8 : 20) || arbiter === 'signed';
  const rounds = nodes === 60 || (nodes === 25 && hasKeys) ? 1 : 2;
  return {
    seed,
    arbiter,
    nodes,
    k,
    seeds: choose([1, 2]),
    isMixed: oneIn(5),
    hasDialOnly: oneIn(4),
    hasKeys,
    hasBulk: seed % 9 === 4 && !hasKeys,
    conditions: conditionsOf(seed),
    steps: Array.from({ length: rounds }, () => roundOf(choose, arbiter))
      .flat()
      .map((step, index) => ({ index, ...step, seed: 1_000 * seed + index })),
  };
}

export function titleOf({
  arbiter,
  nodes,
  k,
  replicas,
  isMixed,
  hasDialOnly,
  hasKeys,
  hasBulk,
  isPrefixed,
  conditions,
}: History): string {
  const traits = [
    replicas && `${replicas} replicas`,
    isMixed && 'mixed',
    hasDialOnly && 'dial-only',
    hasKeys && 'keys',
    hasBulk && 'bulk',
    isPrefixed && 'by prefix',
    ...traitsOf(conditions),
  ].filter(Boolean);
  return [arbiter, `${nodes} nodes`, `k = ${k}`, ...traits].join(', ');
}
