// Random histories of nodes that register, find, claim and watch.

import { type Choose, chooser, oneIn, weighted } from '../../support/choose.ts';
import { conditionsOf } from '../conditions.ts';
import { type History, numbered, type PlannedStep, withReports } from '../history.ts';
import { type ArbiterName, arbiterNames, kits } from './arbiters.ts';
import { isSet } from './model.ts';

/** How often each kind of step comes. */
const operations = { register: 6, change: 3, move: 3, race: 2, unregister: 4, unreachable: 2 };
const changes = {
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
/** One of these may come before each other step. */
const recentSteps = { claim: 8, watch: 4, toggle: 1, 'update copies': 1, none: 14 };

export type Operation =
  | keyof typeof operations
  | 'crowd'
  | 'fill'
  | 'cover'
  | 'toggle'
  | 'update copies'
  | 'update while read'
  | 'report nodes';
export type DirectoryOperation = 'claim' | 'watch';
export type Fault =
  | keyof typeof changes
  | 'late successor'
  | 'slow successor'
  | 'pause a reader'
  | 'close while in use'
  | 'restart writers'
  | 'add while apart'
  | 'add without holders'
  | 'restart while apart'
  | 'close at once'
  | 'return after expiry';
export type Kind = Operation | DirectoryOperation | Fault | 'settle';

export interface FindHistory extends History<Kind> {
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
  /** Whether the arbiter is one rule of `byPrefix`, beside signed names. */
  readonly isPrefixed?: boolean;
  /** Whether half of the nodes have `strict: false`. */
  readonly hasLenientNodes?: boolean;
  /** Whether the seeds are keepers. Otherwise no node claims. */
  readonly hasKeepers?: boolean;
  /** Whether a few nodes keep each name in their caches; see `readers.ts`. */
  readonly hasReaders?: boolean;
  /** The nodes that join a cluster: all, or three of each four. */
  readonly members?: 'all' | 'most';
}

export const names = ['db', 'api', 'job', 'cart'];
/** The size of a batch or a burst. From 17 registrations on, a host announces and withdraws by a sweep. */
export const BULK = 20;

/** Nodes and k. In a network of up to k nodes, finds reach the host itself, which hides faults. */
const sizes = weighted({ '3 4': 4, '8 4': 22, '8 20': 3, '25 4': 7, '25 20': 2, '60 4': 1, '60 20': 1 });
const LARGEST = { nodes: 100, k: 20, replicas: 5, hasBulk: false };
const calmWaits = [0, 50, 1_000, 4_000, 12_000, 33_000];
const faultWaits = [0, 0, 5, 20, 300, 1_000, 4_000, 12_000, 36_000];

/** Operations in a calm network, then faults among operations, then the comparison at every node. */
function roundOf(choose: Choose, arbiter: ArbiterName): PlannedStep<Kind>[] {
  const some = (counts: number[], make: () => PlannedStep<Kind>[]) =>
    Array.from({ length: choose(counts) }, make).flat();
  const operation = (waits: number[]) => [{ kind: choose(weighted(operations)), waitMs: choose(waits) }];
  return [
    ...some([3, 5, 7], () => operation(calmWaits)),
    ...(kits[arbiter].rule === 'set'
      ? some([0, 1, 1], () => [{ kind: 'restart writers', waitMs: 1_000 }])
      : []),
    ...some([0, 1, 1, 2, 2, 4], () => [
      ...some([0, 1], () => operation([0, 5, 20])),
      { kind: choose(weighted(changes)), waitMs: choose(faultWaits) },
      ...some([0, 1, 2, 3], () => operation(faultWaits)),
    ]),
    { kind: 'settle', waitMs: 0 },
  ];
}

export function historyOf(seed: number): FindHistory {
  const history = variantOf(seed, { plain: 12, large: 2, prefixed: 1, merging: 1 });
  const stepOf = (index: number, kind: Kind) => ({ index, kind, seed: 1_000 * seed + index });
  const steps = [...history.steps];
  if (history.arbiter === 'vector-clock' && history.nodes <= 25)
    steps.push(stepOf(999, 'return after expiry'));
  else
    steps.push(stepOf(998, 'late successor'), ...(seed % 3 === 1 ? [stepOf(997, 'close while in use')] : []));
  if (seed % 3 !== 1) steps.push(stepOf(996, seed % 3 === 0 ? 'slow successor' : 'pause a reader'));
  return { ...history, steps: withOverlaps(history, steps) };
}

/** An update ends the host's former version, unless the set only grows. */
function withOverlaps({ seed, arbiter }: FindHistory, steps: FindHistory['steps']): FindHistory['steps'] {
  if (kits[arbiter].rule === 'set') return steps;
  return [...steps, { index: 995, kind: 'update while read', seed: 1_000 * seed + 995 }];
}

/** A history whose arbiter merges. Half of them have large sets, and a third have a cluster. */
export function historyOfSets(seed: number): FindHistory {
  const history = variantOf(seed, seed % 4 === 1 ? { scattered: 1 } : { small: 1, merging: 1, large: 2 });
  // The variants seldom choose these sizes, and never for a large set.
  const sized = { ...history, ...extremeSizes[seed % 20] };
  if (sized.arbiter === 'large set' && seed % 7 < 3)
    sized.arbiter = seed % 7 === 0 ? 'large set of a custom arbiter' : 'large set of a plain function';
  sized.steps = withOverlaps(sized, sized.steps);
  return seed % 3 === 0 ? inCluster(sized) : sized;
}

const extremeSizes: Record<number, Partial<FindHistory>> = {
  2: { nodes: 3, hasDialOnly: false },
  10: { nodes: 60, k: 20, replicas: 4, hasKeys: false, hasBulk: false, hasReaders: false },
};

function inCluster(history: FindHistory): FindHistory {
  // A member reads a set with leases from its list, which lacks the parts of other nodes.
  const hasOutsiders = kits[history.arbiter].rule === 'set' && oneIn(chooser(history.seed + 0.375e9), 2);
  return { ...history, isMixed: false, members: hasOutsiders ? 'most' : 'all' };
}

const setNames = arbiterNames.filter((name) => isSet(kits[name].rule));
const variants = {
  plain: plainHistoryOf,
  prefixed: plainHistoryOf,
  small: (seed: number) => plainHistoryOf(seed, setNames),
  merging: mergingHistoryOf,
  large: largeHistoryOf,
  scattered: scatteredHistoryOf,
};
type Variant = keyof typeof variants;

function variantOf(seed: number, weights: Partial<Record<Variant, number>>): FindHistory {
  const variant = chooser(seed + 0.75e9)(weighted(weights));
  const history = variants[variant](seed);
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
    steps: withReports(seed, steps),
    hasLenientNodes: seed % 8 === 7,
    hasKeepers: !isSet(kits[history.arbiter].rule),
    hasReaders: oneIn(chooser(seed + 0.625e9), 2),
    isPrefixed: variant === 'prefixed',
    ...(seed % 100 === 57 && LARGEST),
    ...(choose([false, true]) && history.k === 20 && !history.replicas && { replicas: choose([4, 5]) }),
  };
}

/** A plain function merges, in a calm network whose hosts close or restart one by one. */
function mergingHistoryOf(seed: number): FindHistory {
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
    conditions: { hasSecret: conditionsOf(seed).hasSecret === true },
    steps: numbered(seed, [...round(), ...round()]),
  };
}

/** A default `gSet` is filled at the start of each round, in a network with faults or in a calm one. */
function largeHistoryOf(seed: number): FindHistory {
  const choose = chooser(seed + 0.875e9);
  const arbiter = choose(weighted({ 'large set': 2, 'large set with leases': 1 }));
  const history = oneIn(choose, 3) ? mergingHistoryOf(seed) : plainHistoryOf(seed, [arbiter]);
  const steps = history.steps.flatMap(({ kind, waitMs = 0 }, at): PlannedStep<Kind>[] => {
    // No host can register all members of a large set.
    const step = { kind: kind === 'cover' ? 'fill' : kind, waitMs };
    const startsRound = at === 0 || history.steps[at - 1]?.kind === 'settle';
    return startsRound ? [{ kind: 'fill', waitMs: choose(calmWaits) }, step] : [step];
  });
  // Each holder merges the set at each change, so twenty holders would take minutes.
  const size = history.nodes <= 8 ? { nodes: 8 } : { nodes: 16, k: 4 };
  return { ...history, ...size, arbiter, hasBulk: false, steps: numbered(seed, steps) };
}

/** Partitions and changes of size move a set without leases to other holders, while some of its hosts leave. */
function scatteredHistoryOf(seed: number): FindHistory {
  const choose = chooser(seed);
  const arbiter = choose<ArbiterName>(['large set', 'large set', 'g-set', 'custom set']);
  const isLarge = arbiter === 'large set';
  const size = choose([
    { nodes: 8, k: 20 },
    { nodes: 24, k: 20, replicas: 3 },
    { nodes: 25, k: 4 },
    isLarge ? { nodes: 24, k: 20, replicas: 3 } : { nodes: 40, k: 20 },
  ]);
  const kinds = weighted({
    'add while apart': 4,
    'add without holders': 3,
    'restart while apart': 2,
    'close at once': 2,
    join: 1,
    resize: isLarge ? 0 : 1,
  });
  const round = (): PlannedStep<Kind>[] => [
    { kind: choose(kinds), waitMs: 0 },
    { kind: 'settle', waitMs: 0 },
  ];
  return {
    ...{ seed, ...size, arbiter, seeds: 2, conditions: conditionsOf(seed) },
    ...{ isMixed: false, hasDialOnly: false, hasKeys: false, hasBulk: false },
    steps: numbered(seed, [
      { kind: isLarge ? 'fill' : 'crowd', waitMs: 5_000 },
      { kind: 'settle', waitMs: 0 },
      ...round(),
      ...round(),
      ...round(),
    ]),
  };
}

function plainHistoryOf(seed: number, arbiters = arbiterNames): FindHistory {
  const choose = chooser(seed);
  const arbiter = arbiters[seed % arbiters.length] as ArbiterName;
  const [nodes, k] = choose(sizes).split(' ').map(Number) as [number, number];
  const hasKeys = oneIn(choose, nodes <= 8 ? 8 : 20) || arbiter === 'signed';
  const rounds = nodes === 60 || (nodes === 25 && hasKeys) ? 1 : 2;
  return {
    seed,
    arbiter,
    nodes,
    k,
    seeds: choose([1, 2]),
    isMixed: oneIn(choose, 5),
    hasDialOnly: oneIn(choose, 4),
    hasKeys,
    hasBulk: seed % 9 === 4 && !hasKeys,
    conditions: conditionsOf(seed),
    steps: numbered(seed, Array.from({ length: rounds }, () => roundOf(choose, arbiter)).flat()),
  };
}
