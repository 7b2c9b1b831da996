// Simulated nodes of this clone and of an earlier release.

import { Disgover, idOf } from '../../src/index.js';
import { exportsOf, packagesOf } from '../../test/support/built/released.js';
import { addressOf, SimulatedNodes } from '../../test/support/simulated-nodes.js';
import { memory } from '../../transports/memory/index.js';
import { REPLICAS } from './claims.js';

export const current = { Disgover, memory };

export type Build = typeof current;

/** One way, as in a busy data centre. */
export const latencyMs = (random: () => number) => 2 + 6 * random();

export function releasedBuild(folder: string): Promise<Build> {
  return exportsOf<Build>(packagesOf(folder, '').old, ['', '/transports/memory']);
}

export class NodesOfBuilds extends SimulatedNodes {
  readonly #replicas: number;

  constructor(seed: number, replicas = REPLICAS) {
    super(seed, {}, { latencyMs });
    this.#replicas = replicas;
  }

  /** As `start`. The seed of the simulation chooses the id. */
  async startOf(build: Build, name: string, seeds: readonly string[]): Promise<Disgover> {
    const node = await build.Disgover.start({
      id: idOf(`${name} of ${this.runtime.seed}`),
      transport: build.memory({ network: this.network, host: name, port: 1 }),
      runtime: this.runtime,
      seeds: seeds.map(addressOf),
      replicas: this.#replicas,
    });
    this.byName.set(name, node);
    return node;
  }

  /** As `startMany`. */
  async startManyOf(build: Build, count: number): Promise<void> {
    for (let i = 0; i < count; i++)
      await this.startOf(build, `node-${i}`, i === 0 ? [] : [`node-${this.runtime.integer(i)}`]);
  }
}
