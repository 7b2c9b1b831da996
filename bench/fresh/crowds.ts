// Many readers of one name: finds of a name that keeps changing, in virtual time, and pages that watch, over real WebSockets.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Disgover } from '../../src/index.ts';
import { Child } from '../../test/support/processes/child.ts';
import type { Figure } from '../../test/support/runs/figures.ts';
import { ID_OF_KEY, SimulatedGroup } from '../../test/support/simulated-group.ts';
import { buildsOf } from '../lib/builds.ts';
import type { Calls } from '../pages/program.ts';
import type { Parameters } from './parameters.ts';

const name = 'config';
const HOLDERS = 5;
const MAX_SESSIONS = 4_096;
const CHANGES = 50;
const GAP_MS = 100;
const PAGES = 2_000;
/** Longer than a holder remembers a reader that does not renew. */
const QUIET_MS = 40_000;

export async function readers({ seed }: Parameters): Promise<Figure[]> {
  const [few, many] = [await workFor(100, seed), await workFor(1_000, seed)];
  return [
    { name: "100 readers: the busiest holder's frames", value: few.frames, unit: 'a reader and change' },
    { name: '1,000 readers', value: many.frames, unit: 'a reader and change' },
    { name: '  ratio', value: many.frames / few.frames, unit: '', most: 1.1 },
    { name: "100 readers: all nodes' processor time", value: few.us, unit: 'µs a reader and change' },
    { name: '1,000 readers', value: many.us, unit: 'µs a reader and change' },
    { name: 'finds that miss, or are over a second old', value: few.wrong + many.wrong, unit: '', most: 0 },
  ];
}

/** Each client-only reader finds the name as often as it changes. The data counts the changes. */
async function workFor(count: number, seed: number) {
  const { now: build } = await buildsOf(undefined);
  const work = { frames: 0, us: 0, wrong: 0 };
  const options = { build, ...ID_OF_KEY, maxSessions: MAX_SESSIONS };
  await new SimulatedGroup(seed, options, { latencyMs: 5 }).run(async (group) => {
    const { runtime, network } = group;
    await group.startMany(HOLDERS);
    const holders = group.all.map((node) => network.trafficOf(group.nameOf(node)));
    const start = (host: string) =>
      group.start(host, [`node-${runtime.integer(HOLDERS)}`], { listen: false });
    const host = await start('host');
    let data = 0;
    await host.register({ name, data });
    const nodes: Disgover[] = [];
    while (nodes.length < count) nodes.push(await start(`reader-${nodes.length}`));
    await runtime.sleep(15_000);
    await Promise.all(nodes.map((node) => node.find({ name })));
    const repeat = async (call: () => Promise<unknown>) => {
      await runtime.sleep(GAP_MS * runtime.random());
      for (let i = 0; i < CHANGES; i++) await Promise.all([call(), runtime.sleep(GAP_MS)]);
    };
    const find = async (node: Disgover) => {
      const least = data - 1_000 / GAP_MS;
      const contact = await node.find({ name });
      if (contact === undefined || (contact.data as number) < least) work.wrong++;
    };
    const [before, cpu] = [holders.map(({ frames }) => frames), process.cpuUsage()];
    await Promise.all([
      repeat(() => host.register({ name, data: ++data })),
      ...nodes.map((node) => repeat(() => find(node))),
    ]);
    const { user, system } = process.cpuUsage(cpu);
    work.us = (user + system) / count / CHANGES;
    work.frames =
      Math.max(...holders.map(({ frames }, i) => frames - (before[i] as number))) / count / CHANGES;
  });
  return work;
}

/** A watch that polls searches for its name while nothing changes. */
export async function pages(): Promise<Figure[]> {
  await using started = new AsyncDisposableStack();
  const start = () =>
    started.adopt(new Child<Calls>(new URL('../pages/program.ts', import.meta.url)), (child) => child.end());
  const [server, crowd] = [start(), start()];
  const seed = await server.call('serve', MAX_SESSIONS);
  await server.call('publish', { name, data: 1 });
  await crowd.call('watch', { seed, name, count: PAGES });
  await sleep(10_000);
  if ((await crowd.call('countSearchers')) < PAGES) throw new Error('a first search was not counted');
  const cpuBefore = server.cpuMs;
  await sleep(QUIET_MS);
  const cpuMs = server.cpuMs - cpuBefore;
  const searchers = await crowd.call('countSearchers');
  const changedAt = await server.call('publish', { name, data: 2 });
  await sleep(10_000);
  const times = await crowd.call('timesOf', 2);
  return [
    { name: `of ${PAGES} watching pages, those that poll`, value: searchers, unit: '', most: 0 },
    { name: "the server's processor time meanwhile", value: (100 * cpuMs) / QUIET_MS, unit: '% of a core' },
    { name: 'pages that see an update', value: times.length, unit: '', least: PAGES },
    { name: '  the last one, after', value: Math.max(...times) - changedAt, unit: 'ms' },
  ];
}
