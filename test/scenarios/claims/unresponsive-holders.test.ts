// @slow

import { expect } from 'chai';
import {
  amongOwners,
  areMine,
  byDistance,
  claimAll,
  claimAt,
  hostRange,
  namesOf,
  ownersSeenBy,
} from '../../support/owners.js';
import type { SimulatedGroup } from '../../support/simulated-group.js';

const names = namesOf(60);

/** The names that the host wins. */
async function wonBy(nodes: SimulatedGroup, host: string): Promise<string[]> {
  const results = await Promise.allSettled(names.map((name) => claimAll(nodes, host, [name])));
  return names.filter((_, i) => results[i]?.status === 'fulfilled' && results[i].value[0]?.isMine);
}

describe('silent holders', () => {
  it('block no name on the larger side, if one holder answers', () =>
    amongOwners(async (nodes) => {
      nodes.cutOff(['node-3', 'node-4']);
      expect(await ownersSeenBy(nodes, 'node-1', names)).to.deep.equal([undefined]);
      expect(areMine(await claimAll(nodes, 'node-2', names))).to.deep.equal([true]);
    }));

  it('are replaced in an idle group, so that failures a minute apart do not add up', () =>
    amongOwners(async (nodes) => {
      await claimAt(nodes, 'node-1');
      const holds = (host: string) =>
        nodes
          .get(host)
          .snapshot()
          .collections.some(({ name, size }) => name === 'held' && size > 0);
      const others = ['node-0', ...hostRange(2, 24)];
      const holders = others.filter(holds);
      expect(holders).to.have.length(3);
      for (const holder of holders) {
        nodes.cutOff(holder);
        await nodes.runtime.sleep(60_000);
      }
      const rival = others.find((host) => !holds(host)) as string;
      expect(await claimAt(nodes, rival)).to.include({ isMine: false });
    }));

  it('let only one side of a partition win each name', () =>
    amongOwners(
      async (nodes) => {
        nodes.cutOff(hostRange(0, 8));
        const [few, most] = await Promise.all([wonBy(nodes, 'node-1'), wonBy(nodes, 'node-12')]);
        expect(few.filter((name) => most.includes(name))).to.deep.equal([]);
        // The smaller side needs all three holders.
        expect(few.length).to.be.below(names.length / 10);
        expect(most.length).to.be.above(names.length / 2);
      },
      { count: 20 },
    ));

  for (const cutMs of [2_000, 4_000, 7_000])
    it(`are asked again by a node that was cut off from them for ${cutMs} ms`, () =>
      amongOwners(
        async (nodes) => {
          const heal = nodes.cutOff('node-1');
          const duringCut = wonBy(nodes, 'node-1');
          const owned = claimAll(nodes, 'node-2', names);
          await nodes.runtime.sleep(cutMs);
          heal();
          const mine = new Set((await owned).flatMap(({ isMine, contact }) => (isMine ? contact.name : [])));
          expect((await duringCut).filter((name) => mine.has(name))).to.deep.equal([]);
        },
        { count: 12 },
      ));

  it('count for 30 s, and the rest is then a group of its own', () =>
    amongOwners(
      async (nodes) => {
        nodes.cutOff(['node-0', 'node-1']);
        expect(await wonBy(nodes, 'node-1')).to.deep.equal([]);
        await nodes.runtime.sleep(30_000);
        expect(await wonBy(nodes, 'node-1')).to.deep.equal(names);
      },
      { count: 7 },
    ));

  it('do not count if they refuse connections', () =>
    amongOwners(async (nodes) => {
      for (const host of hostRange(4, 24)) nodes.kill(host);
      expect(await wonBy(nodes, 'node-1')).to.deep.equal(names);
    }));
});

describe('the copies of a name', () => {
  for (const cutMs of [2_000, 8_000, 25_000])
    it(`reach the next holders, if these were cut off for ${cutMs} ms while the former ones closed`, () =>
      amongOwners(async (nodes) => {
        const hosts = byDistance(nodes);
        const [rival, owner] = hosts.slice(-2) as [string, string];
        await claimAt(nodes, owner);
        nodes.runtime.setTimer(cutMs, nodes.cutOff(hosts.slice(3, 6)));
        await Promise.all(hosts.slice(0, 3).map((host) => nodes.take(host).close()));
        await nodes.runtime.sleep(cutMs + 7_000);
        expect(await ownersSeenBy(nodes, rival)).to.deep.equal([owner]);
        expect(await claimAt(nodes, rival)).to.include({ isMine: false });
      }));

  it('outlast one crash after the other while their owner is paused within its lease', () =>
    amongOwners(async (nodes) => {
      const hosts = byDistance(nodes);
      const [rival, owner] = hosts.slice(-2) as [string, string];
      await claimAt(nodes, owner, { leaseMs: 60_000 });
      nodes.runtime.setTimer(40_000, nodes.pause(owner));
      for (const holder of hosts.slice(0, 5)) {
        nodes.kill(holder);
        await nodes.runtime.sleep(6_000);
      }
      expect(await claimAt(nodes, rival)).to.include({ isMine: false });
    }));
});
