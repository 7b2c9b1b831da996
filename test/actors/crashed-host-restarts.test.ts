// @slow

import { expect } from 'chai';
import { actors } from '../../src/actors/index.js';
import { localViewOf } from '../../src/base/local-view.js';
import { type Disgover, idOf } from '../../src/index.js';
import { amongOwners, claimAll, claimAt, namesOf, withKey } from '../support/owners.js';
import type { SimulatedGroup } from '../support/simulated-group.js';

const NAMES = namesOf(50);
const DOWN_MS = 1_000;
const [SAME_KEY, NEW_KEY] = [1, 2];

function locateAll(node: Disgover) {
  const rooms = actors(node, { prefix: 'room/', idleMs: Infinity, activate: () => 0 });
  return Promise.all(
    NAMES.map(async (name) => expect(await rooms.locate(name)).to.include({ isMine: true })),
  );
}

/** The story begins when a host with actors and plain claims has just crashed. */
function afterCrash(key: number, story: (nodes: SimulatedGroup) => Promise<void>) {
  const crash = async (nodes: SimulatedGroup) => {
    await locateAll(await nodes.start('owner', ['node-0'], withKey(SAME_KEY)));
    await claimAll(nodes, 'owner', NAMES, { leaseMs: 5_000 });
    await nodes.runtime.sleep(15_000);
    nodes.kill('owner');
    const restarted = nodes.runtime.sleep(DOWN_MS).then(() => nodes.start('owner', ['node-0'], withKey(key)));
    await Promise.all([story(nodes), restarted]);
  };
  return amongOwners(crash, { count: 4, replicas: 20 });
}

describe('a host of actors that crashes, and restarts at its address', () => {
  for (const [which, key] of [
    ['the same', SAME_KEY],
    ['a new', NEW_KEY],
  ] as const) {
    it(`with ${which} key frees its actors within a second`, () =>
      afterCrash(key, async (nodes) => {
        expect(await nodes.msOf(locateAll(nodes.get('node-1')))).to.be.within(DOWN_MS, DOWN_MS + 1_000);
      }));

    it(`with ${which} key keeps its plain claims for 10 s, which does not delay its actors`, () =>
      afterCrash(key, async (nodes) => {
        const claimMs = nodes.msOf(claimAt(nodes, 'node-1'));
        await nodes.runtime.sleep(500);
        expect(await nodes.msOf(locateAll(nodes.get('node-1')))).to.be.below(DOWN_MS + 500);
        expect(await claimMs).to.be.above(10_000);
      }));
  }

  it('with a new key makes the holders drop all its actors, but not its plain claims', () =>
    afterCrash(NEW_KEY, async (nodes) => {
      await nodes.runtime.sleep(2 * DOWN_MS);
      const isHeld = (name: string) => localViewOf(nodes.get('node-1')).knownContact(idOf(name));
      expect(NAMES.filter((name) => isHeld(`room/${name}`))).to.deep.equal([]);
      expect(NAMES.filter(isHeld)).to.deep.equal(NAMES);
    }));

  it('with a new key is not dialled under its old key for each name', () =>
    afterCrash(NEW_KEY, async (nodes) => {
      await nodes.runtime.sleep(2 * DOWN_MS);
      const before = nodes.network.counts.dials;
      for (const name of NAMES) await nodes.get('node-1').find({ name }, { maxAgeMs: 0 });
      expect(nodes.network.counts.dials - before).to.be.below(NAMES.length / 2);
    }));
});
