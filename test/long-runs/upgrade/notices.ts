// Cached finds and watches of two releases in real processes. The readers are client-only, so that they depend on the holders.

import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Packages, Version } from '../../support/built/released.ts';
import type { Child } from '../../support/processes/child.ts';
import { ProcessGroup } from '../../support/processes/process-group.ts';
import type { Figure } from '../../support/runs/figures.ts';
import { holdsSoon } from './agents/mixed-cluster.ts';
import type { Calls, Start } from './node-program.ts';
import { countComplaints, PROGRAM } from './nodes.ts';

const name = 'db';
/** The releases of the listening nodes. The last one hosts the name. */
const GROUPS: Readonly<Record<string, readonly Version[]>> = {
  'old holders': ['old', 'old', 'old'],
  'new holders': ['new', 'new', 'new'],
  'mixed holders, an old host': ['new', 'old', 'new', 'old'],
  'mixed holders, a new host': ['old', 'new', 'old', 'new'],
};
/** Without notices, a find is cached for 30 s, and a watch searches every 2 s. */
const MOST_SECONDS = { findCached: 35, watched: 5 };
const MOST_SECONDS_WITH_NOTICES = 1;
/** After this time, the holders of a new group are sure of a miss. */
const SETTLED_MS = 12_000;

/** Resolves to the seconds until the reader has the data. Infinite if it does not get it. */
async function secondsUntil(reader: Child<Calls>, call: keyof typeof MOST_SECONDS, data: unknown) {
  const from = performance.now();
  const hasData = () =>
    reader.call(call, name).then(
      (got) => isDeepStrictEqual(got, data),
      () => false,
    );
  const isReached = await holdsSoon(hasData, 2_000 * MOST_SECONDS[call]);
  return isReached ? (performance.now() - from) / 1_000 : Number.POSITIVE_INFINITY;
}

function inGroup(packages: Packages, title: string, versions: readonly Version[]): Promise<Figure[]> {
  return new ProcessGroup().run(async (group) => {
    const nodes: Child<Calls>[] = [];
    let seeds: Start['seeds'] = [];
    const start = async (version: Version, isClientOnly: boolean) => {
      const node = group.start<Calls>(PROGRAM);
      const contact = await node.call('start', { folder: packages[version], seeds, isClientOnly });
      if (nodes.push(node) === 1) seeds = [contact];
      return node;
    };
    for (const version of versions) await start(version, false);
    const host = nodes.at(-1) as Child<Calls>;
    const readers = [];
    // A watch would keep the cache of its own node fresh, so each kind of read has a process.
    for (const version of ['old', 'new'] as const)
      for (const call of ['findCached', 'watched'] as const)
        readers.push({ version, call, node: await start(version, true), worst: 0 });
    await sleep(SETTLED_MS);
    for (const { node, call } of readers) await node.call(call === 'watched' ? 'watch' : call, name);

    const register = (data: object) => host.call('register', { name, data });
    let complaints = 0;
    const kill = async () => {
      complaints = await countComplaints(nodes);
      await group.kill(host);
    };
    for (const [change, data] of [
      [register, { version: 1 }],
      [register, { version: 2 }],
      [() => host.call('unregister', name), undefined],
      [register, { version: 3 }],
      [kill, undefined],
    ] as const) {
      await change(data as object);
      await Promise.all(
        readers.map(async (reader) => {
          reader.worst = Math.max(reader.worst, await secondsUntil(reader.node, reader.call, data));
        }),
      );
    }
    return [
      ...readers.map(({ version, call, worst }) => ({
        name: `${title}: ${version} ${call === 'watched' ? 'watch' : 'find'}, at worst`,
        value: worst,
        unit: 's',
        most: [version, ...versions].includes('old') ? MOST_SECONDS[call] : MOST_SECONDS_WITH_NOTICES,
      })),
      { name: `${title}: warnings and refusals`, value: complaints, unit: '', most: 0 },
    ];
  });
}

/** The groups run side by side, because they mostly wait for caches to expire. */
export async function followChanges(packages: Packages): Promise<Figure[]> {
  const runs = Object.entries(GROUPS).map(([title, versions]) => inGroup(packages, title, versions));
  return (await Promise.all(runs)).flat();
}
