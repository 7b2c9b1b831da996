// The requests that an idle owner sends and answers. It runs in virtual time.

import { namesOf, own } from '../../test/long-runs/owners/claims.js';
import { type Build, current, groupOf, releasedBuild } from '../../test/long-runs/owners/simulated.js';
import type { Figure } from '../../test/support/runs/figures.js';
import type { Parameters } from './flags.js';

const OWNER = 'node-1';
const SETTLE_MS = 60_000;
/** The gate with a lease. It holds for one of 5 s or more. */
const MOST_WITH_LEASE = 15;
const unit = 'requests/s';

export async function idle(parameters: Parameters): Promise<Figure[]> {
  const { nodes: sizes, claims, lease, minutes, released, seed } = parameters;
  const earlier = released === undefined ? undefined : await releasedBuild(released);

  const measure = async (build: Build, size: number, count: number, leaseMs: number) => {
    const nodes = groupOf(seed);
    // Each frame of the owner is a request or the answer to one, apart from a few handshakes.
    const traffic = nodes.network.trafficOf(OWNER);
    let frames = 0;
    const scenario = async () => {
      await nodes.startMany(size, { build });
      await nodes.runtime.sleep(SETTLE_MS);
      const owner = nodes.get(OWNER);
      const names = namesOf(count);
      await own(owner, names, leaseMs);
      await nodes.runtime.sleep(SETTLE_MS);
      const before = traffic.frames;
      await nodes.runtime.sleep(60_000 * minutes);
      frames = traffic.frames - before;
      // An owner that has given up its names would be cheap.
      const found = await nodes.get('node-0').find({ name: names[0] as string }, { fresh: true });
      if (found === undefined) throw new Error('the idle owner has lost its claim');
    };
    await nodes.run(scenario, { maxMs: 24 * 3_600_000 });
    return frames / (60 * minutes);
  };

  const figures: Figure[] = [];
  for (const size of sizes) {
    for (const count of [1, claims]) {
      const title = `${count} ${count === 1 ? 'claim' : 'claims'}, ${size} nodes`;
      const before = earlier && (await measure(earlier, size, count, 0));
      if (before !== undefined) figures.push({ name: `${title}: the release`, value: before, unit });
      // The constant covers chance where there are only a few requests a minute.
      const gate = before === undefined ? {} : { most: 1.1 * before + 0.1 };
      figures.push({
        name: `${title}: no lease`,
        value: await measure(current, size, count, 0),
        unit,
        ...gate,
      });
      if (lease === 0) continue;
      const value = await measure(current, size, count, lease);
      figures.push({ name: `${title}: lease of ${lease / 1_000} s`, value, unit, most: MOST_WITH_LEASE });
    }
  }
  return figures;
}
