// The processor time of a find in all nodes of the benchmark `steady`, which use real sockets, beside an earlier release.

import type { Figure } from '../../test/support/runs/figures.ts';
import { median } from '../../test/support/runs/stats.ts';
import type { Cost } from '../steady/cost.ts';
import { startVersions, type Version } from '../steady/version.ts';
import { beside, type Comparison } from './beside.ts';
import type { Parameters } from './main.ts';

const WARMING_ROUNDS = 4;
const COLD_FINDS = 1_000;
const CACHED_FINDS = 100_000;
const WIDTH = 64;

export async function cpu({ released, rounds }: Parameters): Promise<Figure[]> {
  const versions = startVersions(released);
  const inAll = (call: (version: Version) => Promise<unknown>) => Promise.all(versions.map(call));
  const figures: Figure[] = [];
  const add = async (name: string, measure: (version: Version) => Promise<Cost>) =>
    figures.push(...beside({ name, unit: 'µs', most: 1.1 }, await inTurns(versions, rounds, measure)));
  try {
    await inAll((version) => version.command('start'));
    for (const width of [1, WIDTH]) {
      const names = (WARMING_ROUNDS + rounds) * COLD_FINDS;
      await inAll((version) => version.command('measure', 'register', WIDTH, names));
      await add(`a cold find, ${width} in flight`, (version) =>
        version.command('measure', 'find', width, COLD_FINDS),
      );
    }
    await add('a cached find', (version) => version.command('measureCached', CACHED_FINDS));
  } finally {
    await inAll((version) => version.end());
  }
  return figures;
}

/**
 * The releases take turns, and go first in turn, so that a slow moment of the machine hits both alike. The ratio is the
 * median of the rounds' ratios.
 */
async function inTurns(
  versions: readonly Version[],
  rounds: number,
  measure: (version: Version) => Promise<Cost>,
): Promise<Comparison> {
  const samples: [now: number, released: number][] = [];
  for (let round = 0; round < WARMING_ROUNDS + rounds; round++) {
    const sample: [number, number] = [0, 0];
    for (const i of round % 2 ? [1, 0] : [0, 1]) sample[i] = (await measure(versions[i] as Version)).us;
    if (round >= WARMING_ROUNDS) samples.push(sample);
  }
  return {
    now: median(samples.map(([now]) => now)),
    released: median(samples.map(([, released]) => released)),
    ratio: median(samples.map(([now, released]) => now / released)),
  };
}
