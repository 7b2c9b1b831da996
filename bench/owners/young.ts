// The frames of a claim in a group that has just started, and in a settled one. It runs in virtual time.

import type { Disgover } from '../../src/index.js';
import { namesOf, own } from '../../test/long-runs/owners/claims.js';
import { groupOf } from '../../test/long-runs/owners/simulated.js';
import type { Figure } from '../../test/support/runs/figures.js';
import { meanOf } from '../../test/support/runs/stats.js';
import type { Parameters } from './flags.js';

const NODES = 25;
const CLAIMS = 2 * NODES;
const EVERY_MS = 20;
/** The frames are counted for this long from the first claim. */
const WINDOW_MS = 3_000;
const YOUNG_MS = 5_000;
const SETTLED_MS = 45_000;

/** The frames of the whole network. The hosts claim the names in turn. */
async function framesOf(seed: number, ageMs: number, claims: number): Promise<number> {
  const nodes = groupOf(seed);
  const { runtime, network } = nodes;
  let frames = 0;
  await nodes.run(async () => {
    await nodes.startMany(NODES);
    await runtime.sleep(ageMs);
    const before = network.counts.frames;
    const calls = namesOf(claims).map(async (name, i) => {
      await runtime.sleep(i * EVERY_MS);
      await own(nodes.all[i % NODES] as Disgover, [name]);
    });
    await Promise.all([...calls, runtime.sleep(WINDOW_MS)]);
    frames = network.counts.frames - before;
  });
  return frames;
}

export async function young({ seed: first, seeds }: Parameters): Promise<Figure[]> {
  const framesOfClaim = async (ageMs: number) => {
    const samples: number[] = [];
    for (let seed = first; seed < first + seeds; seed++) {
      const background = await framesOf(seed, ageMs, 0);
      samples.push(((await framesOf(seed, ageMs, CLAIMS)) - background) / CLAIMS);
    }
    return meanOf(samples);
  };
  const [inYoung, inSettled] = [await framesOfClaim(YOUNG_MS), await framesOfClaim(SETTLED_MS)];
  return [
    { name: 'a claim in a group that is 5 s old', value: inYoung, unit: 'frames' },
    { name: 'a claim in a settled group', value: inSettled, unit: 'frames' },
    { name: 'the first over the second', value: inYoung / inSettled, unit: '', most: 1.2 },
  ];
}
