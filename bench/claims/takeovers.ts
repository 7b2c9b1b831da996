// How long a claim takes after the owner has failed, in virtual time.

import type { Disgover } from '../../src/index.js';
import { latencyMs, REPLICAS } from '../../test/long-runs/claims/races.js';
import { fail, OWNER_FAULTS } from '../../test/support/owner-faults.js';
import type { Figure } from '../../test/support/runs/figures.js';
import { SimulatedGroup } from '../../test/support/simulated-group.js';
import type { Parameters } from './flags.js';

export async function takeOvers({ seed }: Parameters): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const fault of OWNER_FAULTS) {
    const times: number[] = [];
    for (const replicas of REPLICAS) {
      const nodes = new SimulatedGroup(seed, { replicas }, { latencyMs });
      await nodes.run(async () => {
        await nodes.startMany(40);
        for (let i = 0; i < 10; i++) {
          await nodes.runtime.sleep(40_000);
          const [old, next] = nodes.some(2) as [Disgover, Disgover];
          await old.claim({ name: `cart-${i}` });
          const heal = fail(nodes, old, fault);
          const startedAt = nodes.runtime.now();
          const { isMine } = await next.claim({ name: `cart-${i}` });
          times.push(isMine ? (nodes.runtime.now() - startedAt) / 1_000 : Infinity);
          heal();
        }
      });
    }
    figures.push(
      { name: `owner ${fault}: fastest of ${times.length}`, value: Math.min(...times), unit: 's', least: 5 },
      { name: `owner ${fault}: slowest`, value: Math.max(...times), unit: 's', most: 10 },
    );
  }
  return figures;
}
