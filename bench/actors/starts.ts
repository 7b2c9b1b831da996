// How long whole groups of hosts take to become ready, with and without a fault. It runs in virtual time.

import { exportsOf, packagesOf } from '../../test/support/built/released.js';
import { type ColdStart, FAULTS, hasEndedRight, STYLES, startCold } from '../../test/support/cold-hosts.js';
import type { Figure } from '../../test/support/runs/figures.js';
import type { Parameters } from './flags.js';

const MAX_DELAY_MS = 2_000;

type Build = NonNullable<ColdStart['build']>;

export async function starts({ sizes, seed, seeds, tries, released }: Parameters): Promise<Figure[]> {
  const build =
    released === undefined
      ? undefined
      : await exportsOf<Build>(packagesOf(released, '').old, ['', '/actors', '/transports/memory']);
  const figures: Figure[] = [];
  for (const style of STYLES)
    for (const hosts of sizes) {
      const runsOf = (count: number) =>
        Array.from({ length: count }, (_, i) => ({ seed: seed + i, hosts, style }));
      figures.push(...(await healthy(`${hosts}, ${style}`, runsOf(seeds), build)));
      // A single host has nobody to differ from.
      for (const fault of FAULTS.filter((fault) => hosts > 1 || fault === 'failing source'))
        figures.push(await faulty(fault, runsOf(tries)));
    }
  return figures;
}

async function healthy(
  title: string,
  runs: readonly ColdStart[],
  build: Build | undefined,
): Promise<Figure[]> {
  let [stuck, longestMs, delayMs] = [0, 0, -Infinity];
  for (const run of runs) {
    const hosts = await startCold(run);
    if (!hasEndedRight(run, hosts)) stuck++;
    const readyMs = hosts.map(({ readyMs }) => readyMs);
    longestMs = Math.max(longestMs, ...readyMs);
    const before = build ? await startCold({ ...run, build }) : [];
    delayMs = Math.max(delayMs, ...before.map((host, i) => (readyMs[i] as number) - host.readyMs));
  }
  return [
    { name: `${title}: starts that are stuck`, value: stuck, unit: '', most: 0 },
    { name: '  the slowest host is ready after', value: longestMs, unit: 'ms' },
    ...(build
      ? [
          {
            name: '  most that a host is later than released',
            value: delayMs,
            unit: 'ms',
            most: MAX_DELAY_MS,
          },
        ]
      : []),
  ];
}

async function faulty(fault: (typeof FAULTS)[number], runs: readonly ColdStart[]): Promise<Figure> {
  let wrong = 0;
  for (const run of runs.map((run) => ({ ...run, fault })))
    if (!hasEndedRight(run, await startCold(run))) wrong++;
  return { name: `  wrong outcomes with a ${fault}`, value: wrong, unit: '', most: 0 };
}
