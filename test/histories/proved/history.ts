// Random histories of small groups with `quorum` and `maxLeaseMs`. Each has two bursts of overlapping faults.

import { chooser, oneIn, weighted } from '../../support/choose.js';
import { conditionsOf } from '../conditions.js';
import { type History, numbered, type PlannedStep } from '../history.js';

const FAULTS = {
  cut: 2,
  'cut links': 1,
  pause: 1,
  'pause many': 1,
  slow: 1,
  'slow, then cut': 1,
  sleep: 2,
  restart: 1,
  'restart behind a cut': 3,
  'lose all holders': 2,
  'move an address': 2,
  register: 1,
  'register after restarts': 1,
  'register behind a cut': 2,
  'change sides': 2,
};
const ROUTINES = { release: 3, deploy: 1, 'change the lease': 1, 'change the quorum': 2 };

export type Fault = keyof typeof FAULTS;
export type Routine = keyof typeof ROUTINES;

export interface ProvedHistory extends History<Fault | Routine> {
  /** The listening nodes at the beginning. The quorum is their majority. */
  readonly nodes: number;
  readonly replicas: number;
  readonly hasClientOnly: boolean;
  readonly hasDrift: boolean;
}

export function historyOf(seed: number): ProvedHistory {
  const choose = chooser(seed);
  const burst = (): PlannedStep<Fault>[] =>
    Array.from({ length: choose([1, 2, 3]) }, () => ({
      kind: choose(weighted(FAULTS)),
      waitMs: choose([0, 700, 3_000, 6_000]),
    }));
  return {
    seed,
    nodes: choose([3, 3, 3, 3, 4, 5]),
    replicas: choose([2, 3, 3, 20]),
    hasClientOnly: oneIn(choose, 4),
    hasDrift: oneIn(choose, 2),
    conditions: { ...conditionsOf(seed), ...(oneIn(choose, 4) && { cuts: 'refused' }) },
    steps: numbered<Fault | Routine>(seed, [...burst(), { kind: choose(weighted(ROUTINES)) }, ...burst()]),
  };
}
