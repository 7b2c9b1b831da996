import { expect } from 'chai';
import { closestOf } from '../../../src/base/id/closest-list.ts';
import { keyOfId } from '../../../src/base/id/key.ts';
import { type Disgover, idOf } from '../../../src/index.ts';
import { SimulatedGroup } from '../../support/simulated-group.ts';
import { sizeOf } from '../../support/size-of.ts';

const K = 4;
const ROUND_TRIP_MS = 50;
const name = 'cart';

interface World {
  readonly nodes: SimulatedGroup;
  readonly host: Disgover;
  /** The other nodes, closest to the name first. */
  readonly closest: readonly Disgover[];
}

/** No routing table has room for the whole group, so the host needs lookups. */
function world(scenario: (world: World) => Promise<void>) {
  return new SimulatedGroup(1, { k: K }, { latencyMs: ROUND_TRIP_MS / 2 }).run(async (nodes) => {
    await nodes.startMany(24);
    await nodes.runtime.sleep(10_000);
    const keyed = nodes.all.map((node) => ({ node, key: keyOfId(node.id as never) }));
    const closest = closestOf(keyOfId(idOf(name)), keyed, keyed.length).map(({ node }) => node);
    await scenario({ nodes, host: closest.pop() as Disgover, closest });
  });
}

const ranksOfHolders = (closest: readonly Disgover[], from = 0) =>
  closest.flatMap((node, rank) => (rank >= from && sizeOf(node, 'held') > 0 ? rank : []));

describe('a contact', () => {
  it('goes to the closest nodes, and to none on the way', () =>
    world(async ({ host, closest }) => {
      await host.register({ name });
      expect(ranksOfHolders(closest)).to.deep.equal([0, 1, 2, 3]);
    }));

  it('is updated in one round trip, and withdrawn in one', () =>
    world(async ({ nodes, host, closest }) => {
      await host.register({ name, data: 1 });
      await nodes.runtime.sleep(1_000);
      expect(await nodes.msOf(host.register({ name, data: 2 }))).to.be.below(1.2 * ROUND_TRIP_MS);
      expect(await nodes.msOf(host.unregister({ name }))).to.be.below(1.2 * ROUND_TRIP_MS);
      expect(ranksOfHolders(closest)).to.deep.equal([]);
    }));

  it('goes to the next closest node in place of a killed holder', () =>
    world(async ({ nodes, host, closest }) => {
      await host.register({ name, data: 1 });
      nodes.kill(closest[0] as Disgover);
      await host.register({ name, data: 2 });
      expect(ranksOfHolders(closest, 1)).to.deep.equal([1, 2, 3, 4]);
    }));

  it('reaches a holder that was cut off, within seconds of its return', () =>
    world(async ({ nodes, host, closest }) => {
      const holder = closest[1] as Disgover;
      const heal = nodes.cutOff(holder, { from: [host] });
      await host.register({ name });
      await nodes.runtime.sleep(20_000);
      expect(sizeOf(host, 'redeliveries')).to.equal(1);
      heal();
      await nodes.runtime.sleep(11_000);
      expect([sizeOf(holder, 'held'), sizeOf(host, 'redeliveries')]).to.deep.equal([1, 0]);
    }));

  it('is withdrawn from a closer node that has joined since its last announce', () =>
    world(async ({ nodes, host, closest }) => {
      const newcomer = nodes.nameOf(closest[0] as Disgover);
      await nodes.take(newcomer).close();
      await host.register({ name });
      const holder = await nodes.start(newcomer, [nodes.nameOf(closest[5] as Disgover)]);
      await nodes.runtime.sleep(5_000);
      expect(sizeOf(holder, 'held')).to.equal(1);
      await host.unregister({ name });
      await nodes.runtime.sleep(1_000);
      expect(ranksOfHolders([holder, ...closest.slice(1)])).to.deep.equal([]);
    }));
});

describe('many contacts', () => {
  it('go to the next closest nodes if a quarter of the group has been killed', () =>
    world(async ({ nodes, host, closest }) => {
      for (const [rank, node] of closest.entries()) if (rank % 4 === 0) nodes.kill(node);
      const names = Array.from({ length: 100 }, (_, i) => `cart-${i}`);
      await Promise.all(names.map((one) => host.register({ name: one })));
      await nodes.runtime.sleep(30_000);
      const held = nodes.all.reduce((sum, node) => sum + sizeOf(node, 'held'), 0);
      expect(held).to.be.at.least(0.9 * K * names.length);
      for (const one of names) expect(await nodes.any().find({ name: one }), one).not.to.equal(undefined);
    }));
});
