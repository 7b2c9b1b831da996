// Random histories of hosts that run `disgover/actors`, and that all wait for one job, as data.

import { chooser } from '../agents/history.js';
import { type Conditions, conditionsOf, traitsOf } from '../conditions.js';

const CHANGES = [
  'deploy',
  'deploy',
  'scale out',
  'scale in',
  'kill',
  'restart',
  'cut',
  'split',
  'slow',
  'busy',
  'pause',
  'pause all',
  'quiet',
] as const;

export type Change = (typeof CHANGES)[number];

export interface History {
  readonly seed: number;
  readonly nodes: number;
  readonly replicas: number;
  readonly idleMs: number;
  readonly conditions?: Conditions;
  readonly steps: readonly { readonly index: number; readonly kind: Change; readonly seed: number }[];
}

export function historyOf(seed: number): History {
  const choose = chooser(seed);
  return {
    seed,
    nodes: choose([3, 5, 5, 8, 22]),
    replicas: choose([3, 3, 5, 20]),
    idleMs: choose([300, 3_000, 15_000]),
    conditions: conditionsOf(seed),
    steps: Array.from({ length: 3 }, (_, index) => ({
      index,
      kind: choose(CHANGES),
      seed: 1_000 * seed + index,
    })),
  };
}

export function titleOf({ nodes, replicas, idleMs, conditions }: History): string {
  return [
    `actors, ${nodes} nodes, ${replicas} replicas, idle after ${idleMs} ms`,
    ...traitsOf(conditions),
  ].join(', ');
}
