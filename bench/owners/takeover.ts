// One host takes over all actors of a failed host, and claims new names meanwhile. It runs in virtual time.

import { compareDistance } from '../../src/base/id/distance.js';
import { keyOfId } from '../../src/base/id/key.js';
import { type Disgover, idOf } from '../../src/index.js';
import { namesOf, own, REPLICAS } from '../../test/long-runs/owners/claims.js';
import { latencyMs } from '../../test/long-runs/owners/simulated.js';
import type { Figure } from '../../test/support/runs/figures.js';
import { SimulatedGroup } from '../../test/support/simulated-group.js';
import type { Parameters } from './flags.js';

const NODES = 20;
const SETTLE_MS = 40_000;
/** New names are claimed at this interval, for as long as a takeover takes at least. */
const UNRELATED_EVERY_MS = 250;
const UNRELATED = 20;

const faults = [
  { title: 'killed host', silent: false, mostSeconds: 8 },
  { title: 'silent machine', silent: true, mostSeconds: 10 },
] as const;

export async function takeover({ takeovers, seed }: Parameters): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const { title, silent, mostSeconds } of faults) {
    const nodes = new SimulatedGroup(seed, { replicas: REPLICAS }, { latencyMs });
    const { runtime } = nodes;
    await nodes.run(async () => {
      await nodes.startMany(NODES);
      await runtime.sleep(SETTLE_MS);
      const [old, next] = nodes.some(2) as [Disgover, Disgover];
      const names = namesOf(takeovers);
      const newNames = unrelatedNames(nodes.all, old);
      await own(old, names);
      await runtime.sleep(5_000);

      const claim = async (name: string, afterMs = 0) => {
        await runtime.sleep(afterMs);
        const startedAt = runtime.now();
        const result = await next.claim({ name }).catch(() => undefined);
        return { isWon: result?.isMine === true, ms: runtime.now() - startedAt };
      };
      nodes.kill(old, { silent });
      const [taken, unrelated] = await Promise.all([
        Promise.all(names.map((name) => claim(name))),
        Promise.all(newNames.map((name, i) => claim(name, (i + 1) * UNRELATED_EVERY_MS))),
      ]);

      const slowest = (claims: typeof taken) => claims.reduce((most, { ms }) => Math.max(most, ms), 0);
      const failed = [...taken, ...unrelated].filter(({ isWon }) => !isWon).length;
      figures.push(
        {
          name: `${title}: ${takeovers} takeovers`,
          value: slowest(taken) / 1_000,
          unit: 's',
          most: mostSeconds,
        },
        { name: `${title}: slowest unrelated claim`, value: slowest(unrelated), unit: 'ms', most: 100 },
        { name: `${title}: claims that lost or rejected`, value: failed, unit: '', most: 0 },
      );
    });
  }
  return figures;
}

/** New names of which the failing node is no holder. */
function unrelatedNames(all: readonly Disgover[], failing: Disgover): string[] {
  const isUnrelated = (name: string) => {
    const key = keyOfId(idOf(name));
    const isCloser = (node: Disgover) =>
      compareDistance(key, keyOfId(node.contact.id), keyOfId(failing.contact.id)) < 0;
    return all.filter(isCloser).length >= REPLICAS;
  };
  const candidates = Array.from({ length: 10 * UNRELATED }, (_, i) => `new-${i}`);
  return candidates.filter(isUnrelated).slice(0, UNRELATED);
}
