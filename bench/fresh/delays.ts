// How soon readers with a cached result see a change or a loss of power, in virtual time with round trips of 10 ms.

import type { Contact } from '../../src/index.ts';
import type { Figure } from '../../test/support/runs/figures.ts';
import { ID_OF_KEY, SimulatedGroup } from '../../test/support/simulated-group.ts';
import { buildsOf } from '../lib/builds.ts';
import type { Parameters } from './parameters.ts';

const ONE_WAY_MS = 5;
const PATIENCE_MS = 120_000;
/** How long a name is in use before each loss of power. They cover the cycles of the cache and of the checks. */
const USED_MS = Array.from({ length: 12 }, (_, i) => 31_000 + 3_100 * i);
const dataOf = (port: number, rank = 0) => ({ host: '10.0.0.7', port, rank });
const rankOf = ({ data }: Contact) => (data as { rank?: number } | undefined)?.rank ?? 0;

/** Gives the port of a name. */
type Read = (name: string) => Promise<number | undefined>;

export async function changes(parameters: Parameters): Promise<Figure[]> {
  const steps = { 'a new name after a miss': 1, 'an update': 2, 'an unregister': undefined };
  const times = new Map<string, number[]>();
  await inGroups(parameters, async (group, reads) => {
    for (const [i, listen] of [true, false].entries()) {
      const host = await group.start(`host-${i}`, ['node-0'], { listen });
      await group.runtime.sleep(40_000);
      for (const usedMs of [500, 4_000, 20_000, 33_000]) {
        const name = `name-${i}-${usedMs}`;
        for (const [step, port] of Object.entries(steps)) {
          await use(group, reads, name, usedMs);
          const [ms] = await Promise.all([
            msUntil(group, reads, name, port, 1),
            port === undefined ? host.unregister({ name }) : host.register({ name, data: dataOf(port) }),
          ]);
          times.getOrInsert(step, []).push(ms);
        }
      }
    }
  });
  return [...times].map(([name, ms]) => ({
    name: `${name}, at worst`,
    value: Math.max(...ms),
    unit: 'ms',
    most: 100,
  }));
}

export async function power(parameters: Parameters): Promise<Figure[]> {
  const worst = { backup: 0, miss: 0 };
  await inGroups(parameters, async (group, reads) => {
    const backup = await group.start('backup', ['node-0']);
    for (const usedMs of USED_MS)
      for (const until of ['backup', 'miss'] as const) {
        const name = `${until}-${usedMs}`;
        const primary = await group.start(name, ['node-0']);
        await group.runtime.sleep(40_000);
        await primary.register({ name, data: dataOf(1, 2) });
        if (until === 'backup') await backup.register({ name, data: dataOf(2, 1) });
        await use(group, reads, name, usedMs);
        group.kill(primary, { silent: true });
        const ms = await msUntil(group, reads, name, until === 'backup' ? 2 : undefined, 100);
        // The machine comes back without the program, so that the next trial meets no silent node but its own.
        group.network.restart(name);
        worst[until] = Math.max(worst[until], ms / 1_000);
      }
  });
  return [
    { name: 'until the backup, at worst', value: worst.backup, unit: 's', most: 12 },
    { name: 'until a miss, at worst', value: worst.miss, unit: 's', most: 51 },
  ];
}

/** Runs the story at each size, with four more nodes that read: by `find` or a resolver, and listening or not. */
async function inGroups(
  { seed, nodes: sizes }: Parameters,
  story: (group: SimulatedGroup, reads: readonly Read[]) => Promise<void>,
) {
  const { now: build } = await buildsOf(undefined);
  const options = { build, ...ID_OF_KEY, ...build.byRank(rankOf) };
  for (const size of sizes)
    await new SimulatedGroup(seed, options, { latencyMs: ONE_WAY_MS }).run(
      async (group) => {
        await group.startMany(size);
        using resolvers = new DisposableStack();
        const reads: Read[] = [];
        for (const listen of [true, false]) {
          const finder = await group.start(`finder-${listen}`, ['node-0'], { listen });
          const node = await group.start(`resolver-${listen}`, ['node-0'], { listen });
          const names = build.resolver(node, { runtime: group.runtime });
          resolvers.defer(() => names.close());
          reads.push(
            async (name) => ((await finder.find({ name }))?.data as { port: number } | undefined)?.port,
            async (name) => (await names.endpoints(name))[0]?.port,
          );
        }
        await story(group, reads);
      },
      { maxMs: 24 * 3_600_000 },
    );
}

async function use({ runtime }: SimulatedGroup, reads: readonly Read[], name: string, ms: number) {
  for (const end = runtime.now() + ms; runtime.now() < end; await runtime.sleep(100))
    await Promise.all(reads.map((read) => read(name)));
}

/** The time until the last reader gets this port. A read that rejects is tried again. */
function msUntil(
  group: SimulatedGroup,
  reads: readonly Read[],
  name: string,
  port: number | undefined,
  gapMs: number,
) {
  const { runtime } = group;
  const end = runtime.now() + PATIENCE_MS;
  const wait = async (read: Read) => {
    while (runtime.now() < end && (await read(name).catch(() => 'rejected')) !== port)
      await runtime.sleep(gapMs);
  };
  return group.msOf(Promise.all(reads.map(wait)));
}
