// A simulated group with one host of a few names, for benchmarks in which that host fails.

import type { Disgover } from '../../src/index.ts';
import { ID_OF_KEY, SimulatedGroup } from '../../test/support/simulated-group.ts';
import type { Build } from './builds.ts';

export const SIZES = [5, 30, 100];
export const NAMES = Array.from({ length: 20 }, (_, i) => `name-${i}`);
export const data = { url: 'http://10.0.0.7:8080' };
const HOURS = { maxMs: 24 * 3_600_000 };

/** Runs a story in a group, with one more node that hosts NAMES. */
export async function withHost<Result>(
  { build, seed, size, listen = true }: { build: Build; seed: number; size: number; listen?: boolean },
  story: (group: SimulatedGroup, host: Disgover, others: readonly Disgover[]) => Promise<Result>,
): Promise<Result> {
  let result: Result | undefined;
  await new SimulatedGroup(seed, { build, ...ID_OF_KEY }).run(async (group) => {
    await group.startMany(size - 1);
    const others = group.all;
    const host = await group.start('host', ['node-0'], { listen });
    await Promise.all(NAMES.map((name) => host.register({ name, data })));
    await group.runtime.sleep(60_000);
    result = await story(group, host, others);
  }, HOURS);
  return result as Result;
}

/** Makes a call at each tick, without waiting for the earlier ones. */
export async function atRate<Result>(
  { runtime }: SimulatedGroup,
  { count, gapMs }: { count: number; gapMs: number },
  call: (i: number) => Promise<Result>,
): Promise<Result[]> {
  const calls: Promise<Result>[] = [];
  for (let i = 0; i < count; i++) {
    calls.push(call(i));
    await runtime.sleep(gapMs);
  }
  return Promise.all(calls);
}

export const pick = <Item>({ runtime }: SimulatedGroup, items: readonly Item[]) =>
  items[runtime.integer(items.length)] as Item;
