// Random histories of hosts that run `disgover/actors`, and that all wait for one job. Three keepers run beside them.

import { chooser } from '../../support/choose.ts';
import { conditionsOf } from '../conditions.ts';
import { type History, numbered } from '../history.ts';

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
  'restart keepers',
  'lose a keeper',
  'quiet',
] as const;

export type Change = (typeof CHANGES)[number] | 'block' | 'bad deploy';

/** By the seed, one step of a history blocks the url of a running host, or the urls of new ones. */
const URL_FAULTS = ['block', undefined, 'bad deploy', undefined] as const;

export interface ActorHistory extends History<Change> {
  readonly nodes: number;
  readonly replicas: number;
  readonly idleMs: number;
  /** Whether the actors are in the DHT. */
  readonly announce: boolean;
}

export function historyOf(seed: number): ActorHistory {
  const choose = chooser(seed);
  return {
    seed,
    nodes: choose([3, 5, 5, 8, 22]),
    replicas: choose([3, 3, 5, 20]),
    idleMs: choose([300, 3_000, 15_000]),
    announce: choose([true, true, false]),
    ...(seed % 100 === 57 && { nodes: 100, replicas: 5 }),
    conditions: conditionsOf(seed),
    steps: numbered(
      seed,
      Array.from({ length: 3 }, (_, i) => ({
        kind: (i === seed % 3 && URL_FAULTS[seed % URL_FAULTS.length]) || choose(CHANGES),
      })),
    ),
  };
}
