// How the network and the hosts of a history fail.

import type { DialFailure } from '../../src/testing/index.ts';
import { chooser, oneIn } from '../support/choose.ts';
import { type Effect, effects, faults } from './faults.ts';

/** Options of `SimulatedNetwork`, the kind of fault for each effect, and the group's secret. What a saved history lacks has its default. */
export interface Conditions extends Partial<Record<Effect, string>> {
  /** `refused` only in histories of owners. A find takes a refused connection for the exit of its host. */
  readonly cuts?: DialFailure;
  readonly closedPorts?: DialFailure;
  readonly idleTimeoutMs?: number;
  readonly coalesce?: boolean;
  readonly hasSecret?: boolean;
}

/** In half of the networks, an exited node looks like one that is cut off. A third drop idle links, half encrypt, and half read frames in chunks. */
export function conditionsOf(seed: number): Conditions {
  const choose = chooser(seed + 0.25e9);
  const cuts = choose(['silent', 'error', 'hang-up'] as const);
  return {
    cuts,
    closedPorts: choose(['refused', cuts]),
    ...(oneIn(choose, 3) && { idleTimeoutMs: 70_000 }),
    ...Object.fromEntries(effects.map((effect) => [effect, choose(Object.keys(faults[effect]))])),
    hasSecret: oneIn(choose, 2),
    coalesce: oneIn(choose, 2),
  };
}
