// How evenly actors spread when all hosts want them at once, and what that costs a call. It runs in virtual time.

import { actors } from '../../src/actors/index.js';
import { current } from '../../test/long-runs/owners/simulated.js';
import { exportsOf, packagesOf } from '../../test/support/built/released.js';
import { type ActorBuild, type Setting, stories } from '../../test/support/competing-hosts.js';
import type { Figure } from '../../test/support/runs/figures.js';
import { median } from '../../test/support/runs/stats.js';
import type { Parameters } from './flags.js';

const ACTORS = 100;
/** Latencies are random, and another build draws them in another order. */
const NOISE = 1.02;

const waits = [
  { title: 'a lone first call', mostOverRelease: NOISE, msOf: stories.firstCallMs },
  {
    title: 'a lone takeover',
    mostOverRelease: NOISE,
    msOf: (setting: Setting) => stories.takeoverMs(setting, 1),
  },
  {
    title: `${ACTORS} takeovers`,
    mostOverRelease: 1.1,
    msOf: (setting: Setting) => stories.takeoverMs(setting, ACTORS),
  },
];

interface Variant extends Pick<Setting, 'build' | 'isProved'> {
  readonly label: string;
  readonly isRelease?: boolean;
}

export async function spread({ released, groups, callers, seed, seeds }: Parameters): Promise<Figure[]> {
  const variants = await variantsOf(released);
  const runSeeds = async <Result>(story: (seed: number) => Promise<Result>) => {
    const results: Result[] = [];
    for (let i = 0; i < seeds; i++) results.push(await story(seed + i));
    return results;
  };
  const figures: Figure[] = [];
  for (const hosts of groups)
    for (const event of ['crash', 'reconnect'] as const)
      for (const variant of variants) {
        const results = await runSeeds((seed) =>
          stories[event]({ ...variant, hosts, callers, seed }, ACTORS),
        );
        const name = `${event}, ${hosts} hosts${variant.label}`;
        const value = median(results.map(({ fullest }) => fullest));
        const gate = variant.isRelease ? {} : { most: hosts <= 5 ? 1.5 : 3 };
        figures.push(
          { name: `${name}: fullest host`, value, unit: '× even', ...gate },
          { name: `${name}: slowest call`, value: Math.max(...results.map(({ ms }) => ms)), unit: 'ms' },
        );
      }
  for (const { title, mostOverRelease, msOf } of waits) {
    let gate = {};
    for (const variant of variants) {
      const value = median(await runSeeds((seed) => msOf({ ...variant, hosts: 5, seed })));
      figures.push({ name: title + variant.label, value, unit: 'ms', ...gate });
      if (variant.isRelease) gate = { most: mostOverRelease * value };
    }
  }
  return figures;
}

/** The release comes first, because it sets the gates of the others. */
async function variantsOf(released: string | undefined): Promise<readonly Variant[]> {
  const build = { ...current, actors };
  const ours = [
    { label: '', build },
    { label: ', with maxLeaseMs', build, isProved: true },
  ];
  if (released === undefined) return ours;
  const earlier = await exportsOf<ActorBuild>(packagesOf(released, '').old, [
    '',
    '/transports/memory',
    '/actors',
  ]);
  return [{ label: ', the release', build: earlier, isRelease: true }, ...ours];
}
