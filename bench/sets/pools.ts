// Pools of workers in virtual time.

import { closestOf } from '../../src/base/id/closest-list.js';
import { keyOf } from '../../src/base/id/key.js';
import { utf8 } from '../../src/plugin.js';
import { Disgover, gSet, joinCluster, memory } from '../../test/support/built/disgover.js';
import { exportsOf } from '../../test/support/built/released.js';
import type { Figure } from '../../test/support/runs/figures.js';
import { SimulatedGroup } from '../../test/support/simulated-group.js';
import { namesIn, POOL, partOf } from '../../test/support/worker-pools.js';

export interface Pool {
  readonly hosts: number;
  readonly workers: number;
  readonly replicas: number;
  readonly seed: number;
}

const current = { Disgover, gSet, memory };
const optionsOf = (build: typeof current) => ({ build, ...build.gSet({ path: 'workers' }) });
const NODES = 24;

/** Hosts add their workers. Then each holder is replaced, by a node that is closer to the set than all others. */
export async function fillAndReplace(
  { hosts, workers, replicas, seed }: Pool,
  isCluster: boolean,
): Promise<Figure[]> {
  const figures: Figure[] = [];
  await new SimulatedGroup(seed, { replicas, ...optionsOf(current) }).run(async (group) => {
    const start = async (host: string) => {
      const node = await group.start(host, [...group.byName.keys()].slice(-1));
      if (isCluster) await joinCluster(node);
      return node;
    };
    const sent = () =>
      [...group.byName.keys()].reduce((sum, host) => sum + group.network.trafficOf(host).bytes, 0);
    const traffic = async (name: string, call: () => Promise<unknown>) => {
      const before = sent();
      await call();
      await group.runtime.sleep(1_000);
      figures.push({ name, value: Math.round((sent() - before) / 1_000), unit: 'kB' });
    };
    const count = async (name: string, node: Disgover, fresh: boolean) =>
      figures.push({
        name,
        value: namesIn(await node.find(POOL, { fresh })).length,
        unit: '',
        least: hosts * workers,
      });

    for (let i = 0; i < Math.max(hosts, NODES); i++) await start(`node-${i}`);
    for (let i = 1; i < hosts; i++) await group.get(`node-${i}`).register(partOf(i, workers));
    await group.runtime.sleep(20_000);
    await traffic('the last register', () => group.get('node-0').register(partOf(0, workers)));
    await traffic('the next 10 s, in which holders compare', () => group.runtime.sleep(9_000));
    const reader = await start('reader');
    await group.runtime.sleep(20_000);
    await traffic('a find', () => count('workers found', reader, false));

    const holders = closestNames([...group.byName.keys()], replicas);
    const successors = closestNames(
      Array.from({ length: 100_000 }, (_, i) => `new-${i}`),
      replicas,
    );
    for (const [i, holder] of holders.entries()) {
      const node = await start(successors[i] as string);
      if (i === 0) await node.register(partOf(0, 0));
      await group.take(holder).close();
      await group.runtime.sleep(3_000);
    }
    await count('after all holders were replaced', await start('last-reader'), true);
  });
  return figures;
}

function closestNames(names: readonly string[], count: number): string[] {
  const nodes = names.map((id) => ({ id, key: keyOf(utf8(id)) }));
  return closestOf(keyOf(utf8(POOL.name)), nodes, count).map(({ id }) => id);
}

/** Compares what released nodes find among their own kind, and when every other node is new. */
export async function besideRelease(pool: Pool, folder: string): Promise<Figure[]> {
  const released = await exportsOf<typeof current>(folder, ['', '/transports/memory', '/arbiters/g-set']);
  const alone = await viewsOf(pool, released, released);
  const mixed = await viewsOf(pool, released, current);
  const differing = mixed.views.filter((view, i) => view !== alone.views[i]).length;
  return [
    { name: 'finds of released nodes', value: mixed.views.length, unit: '' },
    { name: 'with another result than among their own kind', value: differing, unit: '', most: 0 },
    {
      name: 'peers lost, frames refused, and faults of the arbiter',
      value: mixed.troubles,
      unit: '',
      most: 0,
    },
    { name: 'the fewest workers that a new node finds', value: mixed.fewest, unit: '' },
  ];
}

async function viewsOf({ replicas, seed }: Pool, released: typeof current, other: typeof current) {
  const result = { views: [] as string[], troubles: 0, fewest: Number.POSITIVE_INFINITY };
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  await new SimulatedGroup(seed, { replicas, logger }).run(async (group) => {
    let troubles = 0;
    for (let i = 0; i < NODES; i++) {
      const node = await group.start(
        `node-${i}`,
        i === 0 ? [] : ['node-0'],
        optionsOf(i % 2 ? other : released),
      );
      for (const event of ['nodeRemoved', 'refused', 'arbiterFault'] as const)
        node.on(event, () => troubles++);
      // A released host cannot register more than 29 workers.
      if (i < 20) await node.register(partOf(i, 25));
    }
    for (const waitMs of [10_000, 25 * 60_000]) {
      await group.runtime.sleep(waitMs);
      for (const [i, node] of group.all.entries()) {
        const names = namesIn(await node.find(POOL));
        if (i % 2) result.fewest = Math.min(result.fewest, names.length);
        else result.views.push(names.join());
      }
    }
    result.troubles = troubles;
  });
  return result;
}
