// The processor time of a find in all nodes of the benchmark `steady`, which use real sockets, beside an earlier release.

import type { Figure } from '../../test/support/runs/figures.ts';
import { median } from '../../test/support/runs/stats.ts';
import { beside, type Comparison } from '../lib/beside.ts';
import type { Cost } from '../steady/cost.ts';
import { startVersions, type Version } from '../steady/version.ts';
import type { Parameters } from './parameters.ts';

const WARMING_ROUNDS = 6;
const COLD_FINDS = 256;
const CACHED_FINDS = 50_000;
const WIDTH = 64;

type Sample = [now: Cost, released: Cost];

interface Work {
  /** Is not measured. */
  prepare?(version: Version): Promise<unknown>;
  measure(version: Version): Promise<Cost>;
}

/** Each round has new names, which nobody has found yet. */
const cold = (width: number): Work => ({
  prepare: (version) => version.command('measure', 'register', WIDTH, COLD_FINDS),
  measure: (version) => version.command('measure', 'find', width, COLD_FINDS),
});

/** The cached finds come last, because they need the names of the others. */
const WORKS: Record<string, Work> = {
  [`a cold find, ${WIDTH} in flight`]: cold(WIDTH),
  'a cold find, one at a time': cold(1),
  'a cached find': { measure: (version) => version.command('measureCached', CACHED_FINDS) },
};

export async function cpu({ released, rounds }: Parameters): Promise<Figure[]> {
  const versions = startVersions(released);
  const figures: Figure[] = [];
  try {
    await Promise.all(versions.map((version) => version.command('start')));
    for (const [name, work] of Object.entries(WORKS)) {
      const samples = await inTurns(versions, rounds, work);
      const frames = compared(samples, 'frames');
      figures.push(...beside({ name, unit: 'µs', most: 1.1 }, compared(samples, 'us')));
      if (frames.released > 0)
        figures.push({ name: '  ratio of frames', value: frames.now / frames.released, unit: '' });
    }
  } finally {
    await Promise.all(versions.map((version) => version.end()));
  }
  return figures;
}

/** The releases take turns, and go first in turn, so that a slow moment of the machine hits both alike. */
async function inTurns(
  versions: readonly Version[],
  rounds: number,
  { prepare, measure }: Work,
): Promise<Sample[]> {
  const samples: Sample[] = [];
  for (let round = 0; round < WARMING_ROUNDS + rounds; round++) {
    await Promise.all(versions.map((version) => prepare?.(version)));
    const costs: Cost[] = [];
    for (const i of round % 2 ? [1, 0] : [0, 1]) costs[i] = await measure(versions[i] as Version);
    if (round >= WARMING_ROUNDS) samples.push(costs as Sample);
  }
  return samples;
}

/** The ratio is the median of the rounds' ratios. */
function compared(samples: readonly Sample[], what: keyof Cost): Comparison {
  return {
    now: median(samples.map(([now]) => now[what])),
    released: median(samples.map(([, released]) => released[what])),
    ratio: median(samples.map(([now, released]) => now[what] / released[what])),
  };
}
