// Random histories of small groups with `quorum` and `maxLeaseMs`. Most have two bursts of overlapping faults.

import { type Choose, chooser, oneIn, weighted } from '../../support/choose.js';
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
const BAD_DEPLOYS = {
  'stay down': 2,
  'crash loop': 3,
  'crash loop beside the owner': 1,
  'crashing newcomers': 2,
  'mistyped quorum': 2,
  'mistyped lease': 1,
};
/** These take the owner away, so that its standbys compete. */
const OWNER_FAULTS = { cut: 1, pause: 2, restart: 1, 'stay down': 1, 'crash loop': 1 };
const ROUTINES = { release: 3, deploy: 1, 'change the lease': 1, 'change the quorum': 2 };

export type Fault = keyof typeof FAULTS;
export type BadDeploy = keyof typeof BAD_DEPLOYS;
export type Routine = keyof typeof ROUTINES;

type Kind = Fault | BadDeploy | Routine;

interface Shape {
  /** The listening nodes at the beginning. */
  readonly nodes: number;
  /** By default the majority of the nodes. A larger one leaves room for newcomers. */
  readonly quorum?: number;
  /** The number of client-only hosts. */
  readonly clients?: number;
  /** The listening nodes claim nothing. */
  readonly onlyClientsClaim?: boolean;
  /** Each frame takes 20 to 150 ms. */
  readonly isDistant?: boolean;
}

export interface ProvedHistory extends History<Kind>, Shape {
  readonly replicas: number;
  /** The `maxLeaseMs` at the beginning, by default 5 s. With a longer one, a needless wait for a lease is plainly late. */
  readonly leaseMs?: number;
  readonly hasDrift: boolean;
}

const SHAPES = { plain: 9, roomy: 4, 'fixed nodes': 5, distant: 2 };

const shapes: Record<keyof typeof SHAPES, (choose: Choose) => Shape> = {
  plain: (choose) => ({ nodes: choose([3, 3, 3, 3, 4, 5]), clients: choose([0, 0, 0, 1]) }),
  roomy: (choose) => choose([{ nodes: 4 }, { nodes: 5, quorum: 4 }]),
  'fixed nodes': (choose) => ({
    nodes: choose([3, 3, 5]),
    clients: choose([2, 3, 4]),
    onlyClientsClaim: true,
  }),
  distant(choose) {
    const standbys = choose([5, 5, 7, 7, 9, 13, 21]);
    const shape = oneIn(choose, 3)
      ? { nodes: 3, clients: standbys, onlyClientsClaim: true }
      : { nodes: standbys };
    return { ...shape, isDistant: true };
  },
};

function stepsOf(shape: Shape, choose: Choose): PlannedStep<Kind>[] {
  // Many standbys cost much processor time, so their histories are short.
  if (shape.isDistant) return [{ kind: choose(weighted(OWNER_FAULTS)) }, { kind: 'release' }];
  const hasRoom = shape.nodes + 1 < 2 * (shape.quorum ?? Math.floor(shape.nodes / 2) + 1);
  const faults = weighted({ ...FAULTS, ...BAD_DEPLOYS, ...(hasRoom && { 'crashing newcomers': 8 }) });
  // The routine changes the quorum between 2 and 3.
  const routines = weighted({ ...ROUTINES, ...(shape.quorum && { 'change the quorum': 0 }) });
  const burst = (): PlannedStep<Kind>[] =>
    Array.from({ length: choose([1, 2, 3]) }, () => ({
      kind: choose(faults),
      waitMs: choose([0, 700, 3_000, 6_000]),
    }));
  return [...burst(), { kind: choose(routines) }, ...burst()];
}

export function historyOf(seed: number): ProvedHistory {
  const choose = chooser(seed);
  const shape = shapes[choose(weighted(SHAPES))](choose);
  return {
    seed,
    ...shape,
    replicas: choose([2, 3, 3, 20]),
    leaseMs: choose([5_000, 5_000, 10_000]),
    hasDrift: oneIn(choose, 2),
    conditions: { ...conditionsOf(seed), ...(oneIn(choose, 4) && { cuts: 'refused' }) },
    steps: numbered(seed, stepsOf(shape, choose)),
  };
}
