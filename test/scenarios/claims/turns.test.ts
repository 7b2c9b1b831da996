// @slow
// Which host gets a name, and how soon, when one host is slow, asleep, restarting or greedy.

import { expect } from 'chai';
import type { ClaimResult } from '../../../src/index.js';
import {
  amongOwners,
  areMine,
  claimAll,
  claimAt,
  hostRange,
  namesOf,
  withKey,
} from '../../support/owner-nodes.js';
import { SimulatedGroup } from '../../support/simulated-group.js';
import { sized } from '../../support/size.js';

const WAITING = { leaseMs: 5_000, wait: true };

/** Lets the slow frames arrive, so that none is under way when the nodes close. */
function speedUp(nodes: SimulatedGroup): Promise<void> {
  nodes.network.latencyMs = 5;
  return nodes.runtime.sleep(5_000);
}

describe('one of five hosts with round trips of 2 s', () => {
  for (const replicas of [3, 20])
    it(`delays no claim of the others for long, with ${replicas} replicas`, () =>
      amongOwners(
        async (nodes) => {
          nodes.slowDown('node-4', 2_000);
          for (const [i, name] of namesOf(20).entries()) {
            const claim = nodes.get(`node-${i % 4}`).claim({ name }, { leaseMs: 5_000 });
            expect(await nodes.msOf(claim), name).to.be.below(4_000);
            await nodes.runtime.sleep(2_000);
          }
          await speedUp(nodes);
        },
        { count: 5, replicas },
      ));

  for (let seed = 1; seed <= sized(1, 8); seed++)
    it(`leaves its job without an owner for less than 20 s, with seed ${seed}`, () => {
      const nodes = new SimulatedGroup(seed, {}, { latencyMs: { min: 2, max: 8 } });
      return nodes.run(async () => {
        await nodes.startMany(5);
        let owner: { host: string; claim: ClaimResult } | undefined;
        const standBy = async (host: string) => {
          for (let turn = 0; turn < 100; turn++) {
            const claim = await claimAt(nodes, host, WAITING);
            owner = { host, claim };
            await new Promise((resolve) => claim.lost.addEventListener('abort', resolve));
          }
        };
        for (const host of hostRange(0, 5)) standBy(host).catch(() => {});
        await nodes.runtime.sleep(20_000);
        nodes.slowDown(owner?.host as string, 2_000);
        for (let second = 0, gap = 0; second < 90; second++) {
          await nodes.runtime.sleep(1_000);
          gap = owner?.claim.lost.aborted ? gap + 1 : 0;
          expect(gap).to.be.below(20);
        }
        await speedUp(nodes);
      });
    });
});

describe('a wall clock that jumps ahead', () => {
  for (const [jumpMs, keepsClaim] of [
    [3_000, true],
    [300_000, false],
  ] as const)
    it(`by ${jumpMs} ms ${keepsClaim ? 'leaves' : 'ends'} a lease of 5 s, and leaves a later claim`, () =>
      amongOwners(
        async (nodes) => {
          const laptop = await nodes.start('laptop', ['node-0']);
          const claim = await claimAt(nodes, 'laptop', WAITING);
          nodes.clockOffsets.set('laptop', jumpMs);
          expect(claim.stillOwns()).to.equal(keepsClaim);
          await claim.release();
          nodes.clockOffsets.set('laptop', 2 * jumpMs);
          expect((await laptop.claim({ name: 'later' }, WAITING)).stillOwns()).to.equal(true);
        },
        { count: 3 },
      ));
});

describe('a host that releases a name and waits for it again', () => {
  for (const workMs of [20, 1_000])
    it(`lets each of five hosts have turns of ${workMs} ms`, () =>
      amongOwners(
        async (nodes) => {
          const turns = new Map(hostRange(0, 5).map((host) => [host, 0]));
          const until = nodes.runtime.now() + 60_000;
          const work = async (host: string) => {
            while (nodes.runtime.now() < until) {
              const { release } = await claimAt(nodes, host, WAITING);
              turns.set(host, (turns.get(host) ?? 0) + 1);
              await nodes.runtime.sleep(workMs).then(release);
            }
          };
          await Promise.all([...turns.keys()].map(work));
          expect(Math.min(...turns.values()), String([...turns.values()])).to.be.above(3);
        },
        { count: 5 },
      ));

  it('gets it at once if nobody else waits', () =>
    amongOwners(
      async (nodes) => {
        await (await claimAt(nodes, 'node-0', WAITING)).release();
        expect(await nodes.msOf(claimAt(nodes, 'node-0', WAITING))).to.be.below(100);
      },
      { count: 5 },
    ));
});

describe('an owner that closes without withdrawing', () => {
  it('gets its names back after a quick restart, although standbys watch them', () =>
    amongOwners(async (nodes) => {
      const names = namesOf(5);
      await nodes.start('owner', ['node-0'], withKey(1));
      await nodes.runtime.sleep(15_000);
      await claimAll(nodes, 'owner', names);
      claimAll(nodes, 'node-10', names, { wait: true }).catch(() => {});
      await nodes.runtime.sleep(3_000);
      await nodes.take('owner').close({ withdraw: false });
      await nodes.runtime.sleep(1_000);
      await nodes.start('owner', ['node-0'], withKey(1));
      expect(areMine(await claimAll(nodes, 'owner', names))).to.deep.equal([true]);
    }));
});
