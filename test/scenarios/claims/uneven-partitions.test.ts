// @slow
// With `quorum`, a standby waits on the smaller side, where the name's first holders are, while the larger side owns the name.

import { expect } from 'chai';
import { amongOwners, byDistance, claimAt } from '../../support/owners.js';
import type { SimulatedGroup } from '../../support/simulated-group.js';
import { sized } from '../../support/size.js';

const WAITING = { wait: true, leaseMs: 5_000 };

/** What follows the partition, as the sides that stay apart. */
const sequels: Record<string, (small: string[], large: string[]) => string[][]> = {
  'it heals': () => [],
  'it heals for one node of the larger side': (small, large) => [small, large.slice(0, -1)],
  'one node changes sides': (small, large) => [[...small, ...large.slice(-1)], large.slice(0, -1)],
};

async function ownersOf(nodes: SimulatedGroup, quorum: number, sequel: (typeof sequels)[string]) {
  const large = byDistance(nodes);
  const small = large.splice(0, large.length - quorum);
  const owners = { now: 0, most: 0 };
  const stop = new AbortController();
  const contend = async (host: string) => {
    const { lost } = await claimAt(nodes, host, { ...WAITING, signal: stop.signal });
    owners.most = Math.max(owners.most, ++owners.now);
    lost.addEventListener('abort', () => owners.now--);
  };
  nodes.cutOff(small, { from: large });
  const claims = Promise.allSettled([small[0], large[0]].map((host) => contend(host as string)));
  await nodes.runtime.sleep(60_000);
  expect(owners.now, 'the larger side goes on').to.equal(1);
  nodes.heal();
  const [side = [], from = []] = sequel(small, large);
  nodes.cutOff(side, { from });
  await nodes.runtime.sleep(60_000);
  const result = { ...owners };
  stop.abort();
  nodes.heal();
  await claims;
  return result;
}

describe('a name of a group with a quorum', () => {
  for (const [count, replicas] of sized(
    [[7, 3]],
    [
      [7, 3],
      [7, 20],
      [23, 3],
      [23, 20],
    ],
  ) as [number, number][])
    for (const [what, sequel] of Object.entries(sequels))
      it(`has one owner after a partition of ${count} nodes with ${replicas} replicas, if ${what}`, () => {
        const quorum = (count + 1) / 2;
        return amongOwners(
          async (nodes) =>
            void expect(await ownersOf(nodes, quorum, sequel)).to.deep.equal({ now: 1, most: 1 }),
          { count, replicas, quorum },
        );
      });
});
