// The round trips and frames of one call among 20 nodes, three of which are keepers.

import type { Disgover } from '../../src/index.js';
import type { Figure } from '../../test/support/runs/figures.js';
import { median } from '../../test/support/runs/stats.js';
import type { Parameters } from './flags.js';
import { actorsOf, newGroup, ONE_WAY_MS } from './simulated.js';

const HOSTS = 17;
const CALLS = 10 * HOSTS;
/** Each call has ended, with its announce, before the next begins. */
const EVERY_MS = 200;
const SETTLE_MS = 40_000;

type Caller = (node: Disgover) => (name: string) => Promise<unknown>;

const callers: Readonly<Record<string, Caller>> = {
  'a plain claim': (node) => (name) => node.claim({ name }),
  "an actor's start": (node) => startAt(node, true),
  'the same with announce: false': (node) => startAt(node, false),
};

function startAt(node: Disgover, announce: boolean) {
  const host = actorsOf(node, 'cart/', announce);
  return (name: string) => host.locate(name);
}

export async function frames({ seed }: Parameters): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const [title, caller] of Object.entries(callers)) {
    const [idle, busy] = [await measure(seed, caller, 0), await measure(seed, caller, CALLS)];
    figures.push(
      { name: `${title}: round trips`, value: median(busy.times) / (2 * ONE_WAY_MS), unit: '' },
      { name: '  frames, beyond those of an idle group', value: (busy.sent - idle.sent) / CALLS, unit: '' },
    );
  }
  return figures;
}

/** The hosts that are no keepers make the calls in turn. Each owns a name before, so it renews a lease already. */
async function measure(seed: number, caller: Caller, count: number) {
  const times: number[] = [];
  let sent = 0;
  await newGroup(seed).run(async (group) => {
    const { runtime, network } = group;
    await group.startKeepers();
    await group.startMany(HOSTS);
    const calls = group.all.slice(-HOSTS).map(caller);
    await Promise.all(calls.map((call, i) => call(`first-${i}`)));
    await runtime.sleep(SETTLE_MS);
    const before = network.counts.frames;
    const timed = Array.from({ length: count }, async (_, i) => {
      await runtime.sleep(i * EVERY_MS);
      times.push(await group.msOf(calls[i % HOSTS]?.(`name-${i}`) as Promise<unknown>));
    });
    await Promise.all([...timed, runtime.sleep(CALLS * EVERY_MS)]);
    sent = network.counts.frames - before;
  });
  return { times, sent };
}
