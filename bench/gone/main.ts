// How soon finds give up a host that has gone while its name was not in use, and what a silent host costs other finds. All
// parts run in virtual time.

import type { Disgover } from '../../src/index.ts';
import { type Figure, printFigures, type Run } from '../../test/support/runs/figures.ts';
import { choices, file, type Given, seed, text } from '../../test/support/runs/flags.ts';
import { record } from '../../test/support/runs/results.ts';
import { meanOf } from '../../test/support/runs/stats.ts';
import { type Build, buildsOf } from '../lib/builds.ts';
import { atRate, data, NAMES, pick, SIZES, withHost } from '../lib/hosted-names.ts';

const PARTS = ['last', 'costs', 'checks'] as const;

export const flags = {
  parts: choices(PARTS, 'what is measured; `costs` has gates only with --released', PARTS),
  released: text('a built clone of an earlier release'),
  seed: seed(1),
  json: file('where the results are written'),
};

interface Setting {
  readonly now: Build;
  readonly released: Build | undefined;
  readonly seed: number;
}

export async function run(parameters: Given<typeof flags>): Promise<void> {
  const setting = { ...(await buildsOf(parameters.released)), seed: parameters.seed };
  const runs: Record<string, Run> = {};
  for (const part of parameters.parts) runs[part] = { figures: await { last, costs, checks }[part](setting) };
  printFigures(runs);
  record(parameters.json, { bench: 'gone', parameters, runs });
}

/**
 * The host has just been confirmed, which is the worst case. Without power, the time counts from the first find that asks
 * it, which comes when that confirmation is 30 s old.
 */
async function last({ now: build, seed }: Setting): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const silent of [false, true])
    for (const listen of [true, false]) {
      const seconds: number[] = [];
      for (const size of SIZES)
        await withHost({ build, seed, size, listen }, async (group, host, others) => {
          const { runtime } = group;
          const name = NAMES[0] as string;
          const names = build.resolver(others[0] as Disgover, { runtime });
          await host.register({ name, data });
          group.kill(host, { silent });
          if (silent) await runtime.sleep(30_000);
          const from = runtime.now();
          await atRate(group, { count: 400, gapMs: 250 }, async (i) => {
            const reading =
              i % 2 ? names.endpoints(name).then(([first]) => first) : pick(group, others).find({ name });
            if (await reading.catch(() => undefined)) seconds.push((runtime.now() - from) / 1_000);
          });
          names.close();
        });
      const name = `the last result with a ${listen ? 'listening' : 'client-only'} host, ${silent ? 'without power' : 'killed'}`;
      figures.push({ name, value: Math.max(0, ...seconds), unit: 's', most: silent ? 45 : listen ? 1 : 35 });
    }
  return figures;
}

async function costs({ now, released, seed }: Setting): Promise<Figure[]> {
  const measure = (build: Build) =>
    withHost({ build, seed, size: 30 }, async (group, host, others) => {
      const healthy = Array.from({ length: 600 }, (_, i) => `healthy-${i}`);
      await Promise.all(healthy.map((name) => pick(group, others).register({ name })));
      await group.runtime.sleep(60_000);
      const reader = others[0] as Disgover;
      group.kill(host, { silent: true });
      const [ms] = await Promise.all([
        atRate(group, { count: 600, gapMs: 200 }, (i) =>
          group.msOf(reader.find({ name: healthy[i] as string })),
        ),
        atRate(group, { count: 2_400, gapMs: 50 }, () =>
          reader.find({ name: pick(group, NAMES) }).catch(() => {}),
        ),
      ]);
      return meanOf(ms);
    });
  const ms = await measure(now);
  const before = released && (await measure(released));
  return [
    { name: 'a healthy name, beside 20 finds a second of a silent host', value: ms, unit: 'ms' },
    ...(before ? [{ name: 'over the released time', value: ms / before, unit: '', most: 1.1 }] : []),
  ];
}

/** With the default interval and timeout of 5 s each. The check begins to fail just after it has passed. */
async function checks({ now: build, seed }: Setting): Promise<Figure[]> {
  const failures = { fails: () => false, hangs: () => new Promise(() => {}) };
  const figures: Figure[] = [];
  for (const [how, failure] of Object.entries(failures))
    await withHost({ build, seed, size: 30 }, async (group, host, others) => {
      const { services } = await build.joinCluster(host);
      const members = await Promise.all(others.map((node) => build.joinCluster(node)));
      await group.runtime.sleep(30_000);
      let failsAt = Number.POSITIVE_INFINITY;
      let passes = 0;
      const check = () => {
        if (++passes === 3) failsAt = group.runtime.now();
        return passes <= 3 || failure();
      };
      await services.register('web', { data, check });
      await group.runtime.sleep(11_000);
      const isListed = () => members.some((member) => member.services.find('web').length > 0);
      for (let i = 0; i < 1_000 && isListed(); i++) await group.runtime.sleep(20);
      const value = (group.runtime.now() - failsAt) / 1_000;
      figures.push({ name: `out of 30 lists after its check ${how}`, value, unit: 's', most: 11 });
    });
  return figures;
}
