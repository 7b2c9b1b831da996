// Random histories of hosts that run `disgover/actors`, and that all wait for one job.

import { chooser } from '../../support/choose.js';
import { conditionsOf } from '../conditions.js';
import { type History, numbered } from '../history.js';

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

export type Change = (typeof CHANGES)[number] | 'block';

/** In these histories, one of the steps blocks the url of a host. */
const BLOCKED_ONE_IN = 4;

export interface ActorHistory extends History<Change> {
  readonly nodes: number;
  readonly replicas: number;
  readonly idleMs: number;
}

export function historyOf(seed: number): ActorHistory {
  const choose = chooser(seed);
  return {
    seed,
    nodes: choose([3, 5, 5, 8, 22]),
    replicas: choose([3, 3, 5, 20]),
    idleMs: choose([300, 3_000, 15_000]),
    conditions: conditionsOf(seed),
    steps: numbered(
      seed,
      Array.from({ length: 3 }, (_, i) => ({
        kind: seed % BLOCKED_ONE_IN === 0 && i === seed % 3 ? 'block' : choose(CHANGES),
      })),
    ),
  };
}
