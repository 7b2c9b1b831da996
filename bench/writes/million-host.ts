// A process of `million.ts`: one host and one more holder of its names, in virtual time.

import { serve } from '../../test/support/processes/child.ts';
import { ID_OF_KEY, SimulatedGroup } from '../../test/support/simulated-group.ts';
import { buildsOf } from '../lib/builds.ts';
import { used } from '../peers/measure-memory.ts';

export interface Command {
  readonly names: number;
  readonly seed: number;
  /** The release to run in place of this build. */
  readonly released?: string;
}

/** Of both nodes together. */
export interface Costs {
  readonly registerMs: number;
  readonly heapMiB: number;
  readonly idleMs: number;
  readonly idleFrames: number;
}

/** The host registers this many at once. */
const BATCH = 5_000;
const HOUR_MS = 3_600_000;

async function cpuMsOf(work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

serve(async ({ names, seed, released }: Command): Promise<Costs> => {
  const builds = await buildsOf(released);
  const group = new SimulatedGroup(seed, {
    build: builds.released ?? builds.now,
    ...ID_OF_KEY,
    heldBytes: 2 ** 31,
  });
  const { runtime, network } = group;
  const inVirtualTime = (work: () => Promise<unknown>) =>
    cpuMsOf(() => runtime.run(work, { maxMs: 2 * HOUR_MS }));
  await inVirtualTime(() => group.startMany(2).then(() => runtime.sleep(60_000)));
  const before = await used();
  const register = (i: number) =>
    group.get('node-0').register({ name: `cart-${i}`, data: { shard: i % 64 } });
  const registerMs = await inVirtualTime(async () => {
    for (let from = 0; from < names; from += BATCH)
      await Promise.all(Array.from({ length: Math.min(BATCH, names - from) }, (_, i) => register(from + i)));
    await runtime.sleep(10_000);
  });
  const held = group
    .get('node-1')
    .snapshot()
    .collections.find(({ name }) => name === 'held')?.size;
  if (held !== names) throw new Error(`the holder has ${held} of ${names} names`);
  const heapMiB = ((await used()).heap - before.heap) / 2 ** 20;
  const framesBefore = network.counts.frames;
  const idleMs = await inVirtualTime(() => runtime.sleep(HOUR_MS));
  return { registerMs, heapMiB, idleMs, idleFrames: network.counts.frames - framesBefore };
});
