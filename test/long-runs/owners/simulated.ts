// Simulated nodes of this clone and of an earlier release.

import { Disgover, idOf } from '../../../src/index.js';
import { memory } from '../../../transports/memory/index.js';
import { exportsOf, packagesOf } from '../../support/built/released.js';
import { SimulatedGroup } from '../../support/simulated-group.js';
import { REPLICAS } from './claims.js';

export const current = { Disgover, memory };

export type Build = typeof current;

/** One way, as in a busy data centre. */
export const latencyMs = (random: () => number) => 2 + 6 * random();

export function releasedBuild(folder: string): Promise<Build> {
  return exportsOf<Build>(packagesOf(folder, '').old, ['', '/transports/memory']);
}

/** The seed of the simulation chooses the ids. */
export const groupOf = (seed: number, replicas = REPLICAS) =>
  new SimulatedGroup(seed, (host) => ({ id: idOf(`${host} of ${seed}`), replicas }), { latencyMs });
