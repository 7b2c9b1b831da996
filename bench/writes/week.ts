// Whether anything piles up in nodes that stay, while all others are replaced each hour and their addresses go silent, as in Kubernetes.

import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Figure } from '../../test/support/runs/figures.ts';
import { ID_OF_KEY, SimulatedGroup } from '../../test/support/simulated-group.ts';
import { buildsOf } from '../lib/builds.ts';
import { used } from '../peers/measure-memory.ts';
import type { Parameters } from './flags.ts';

const SERVERS = 3;
const PODS = 3;
/** Of each pod: names that its successor registers again, and as many that are its own. */
const NAMES = 10;
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const data = { url: 'http://10.0.0.7:8080' };

interface Day {
  heapMiB: number;
  timers: number;
  idleFrames: number;
}

export async function week({ days, seed }: Parameters): Promise<Figure[]> {
  setFlagsFromString('--expose-gc');
  globalThis.gc ??= runInNewContext('gc');
  const group = new SimulatedGroup(seed, { build: (await buildsOf(undefined)).now, ...ID_OF_KEY });
  const run = (work: () => Promise<unknown>) => group.runtime.run(work, { maxMs: 2 * HOUR_MS });
  group.network.closedPorts = 'silent';
  await run(() => group.startMany(SERVERS).then(() => group.start('reader', ['node-0'], { listen: false })));
  const measured: Day[] = [];
  let wrong = 0;
  for (let day = 0; day < days; day++) {
    const figures = { heapMiB: 0, timers: 0, idleFrames: 0 };
    for (let hour = 24 * day; hour < 24 * (day + 1); hour++)
      await run(async () => {
        const { runtime, network } = group;
        const endsAt = runtime.now() + HOUR_MS;
        await deploy(group, hour);
        await runtime.sleep(2 * MINUTE_MS);
        wrong += await wrongFinds(group, hour);
        await runtime.sleep(endsAt - 50 * MINUTE_MS - runtime.now());
        const before = network.counts.frames;
        await runtime.sleep(50 * MINUTE_MS);
        figures.idleFrames += (network.counts.frames - before) / 50 / 24;
        figures.timers = Math.max(figures.timers, runtime.pendingTimers);
      });
    measured.push({ ...figures, heapMiB: (await used()).heap / 2 ** 20 });
  }
  await run(() => group.close());
  const [second, last] = [measured[1], measured.at(-1)] as [Day, Day];
  const growth = (name: string, of: keyof Day, unit: string): Figure[] => [
    { name: `${name}, day 2`, value: second[of], unit },
    { name: `  day ${days}`, value: last[of], unit },
    { name: '  ratio', value: last[of] / second[of], unit: '', most: 1.1 },
  ];
  return [
    ...growth('heap', 'heapMiB', 'MiB'),
    ...growth('timers', 'timers', ''),
    ...growth('idle frames', 'idleFrames', 'a minute'),
    { name: 'wrong or rejected finds', value: wrong, unit: '', most: 0 },
  ];
}

/** Replaces the pods one by one. Every third is killed instead of closed. */
async function deploy(group: SimulatedGroup, hour: number): Promise<void> {
  for (let slot = 0; slot < PODS; slot++) {
    const pod = await group.start(`pod-${hour}-${slot}`, [`node-${slot % SERVERS}`]);
    for (let i = 0; i < NAMES; i++)
      for (const name of [`service-${slot}-${i}`, `job-${hour}-${slot}-${i}`])
        await pod.register({ name, data: { ...data, hour } });
    if (hour === 0) continue;
    const former = `pod-${hour - 1}-${slot}`;
    if (slot % 3 > 0) await group.take(former).close();
    group.kill(former, { silent: true });
    await group.runtime.sleep(10_000);
  }
}

async function wrongFinds(group: SimulatedGroup, hour: number): Promise<number> {
  const expected = Array.from(
    { length: PODS },
    (_, slot) =>
      [
        [`service-${slot}-0`, hour],
        [`job-${hour}-${slot}-0`, hour],
        [`absent-${hour}-${slot}`, undefined],
      ] as const,
  ).flat();
  const areRight = expected.map(([name, wanted]) =>
    group
      .get('reader')
      .find<{ hour: number }>({ name })
      .then(
        (found) => found?.data?.hour === wanted,
        () => false,
      ),
  );
  return (await Promise.all(areRight)).filter((isRight) => !isRight).length;
}
