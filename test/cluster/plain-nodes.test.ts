// Members among nodes that are none.

import { expect } from 'chai';
import { joinCluster } from '../../src/cluster/index.ts';
import { Clusters, listed, stateOf } from '../support/clusters.ts';
import { idOf } from '../support/ids.ts';
import { followOutsideChanges } from '../support/outside-changes.ts';
import { withKey } from '../support/owners.ts';
import { recordWatch } from '../support/record-watch.ts';
import { SimulatedGroup } from '../support/simulated-group.ts';

const id = idOf('printer');

function mixed(scenario: (world: Clusters) => Promise<void>): Promise<void> {
  const world = new Clusters();
  return world.group.run(async () => {
    await world.joinMany(4);
    for (let i = 0; i < 20; i++) await world.group.start(`plain-${i}`, ['node-0']);
    await world.runtime.sleep(60_000);
    await world.group.get('node-1').register({ id, data: 'member' });
    await world.runtime.sleep(3_000);
    await scenario(world);
  });
}

describe("a member's find of a plain node's name", () => {
  const withMembers = (scenario: (group: SimulatedGroup) => Promise<void>) => () => {
    const world = new Clusters();
    return world.group.run(() => world.joinMany(3).then(() => scenario(world.group)));
  };

  it(
    'shows a new name, an update, an unregister and a kill within 200 ms',
    withMembers((group) =>
      followOutsideChanges(group, group.get('node-0'), async () => {
        const found = await group.get('node-1').find<{ host: string }>({ name: 'db' });
        return found?.data?.host;
      }),
    ),
  );

  for (const end of ['unregisters', 'is killed'])
    it(
      `shows a member's own registration within a second, when the plain node that has outranked it ${end}`,
      withMembers(async (group) => {
        const members = group.all;
        const found = () => Promise.all(members.map(async (node) => (await node.find(id))?.data));
        const plain = await group.start('plain', ['node-0']);
        await group.get('node-1').register({ id, data: 'member' });
        await group.runtime.sleep(40_000);
        expect(await found()).to.deep.equal(Array(3).fill('member'));
        await plain.register({ id, data: 'plain' });
        await group.runtime.sleep(1_000);
        expect(await found()).to.deep.equal(Array(3).fill('plain'));
        await (end === 'unregisters' ? plain.unregister(id) : group.kill(plain));
        await group.runtime.sleep(1_000);
        expect(await found()).to.deep.equal(Array(3).fill('member'));
      }),
    );
});

describe("a member's registration that a plain node has outranked", () => {
  for (const end of ['unregisters', 'crashes'])
    it(`is listed again when that node ${end} @slow`, () =>
      mixed(async (world) => {
        await world.group.get('plain-0').register({ id, data: 'plain' });
        await world.runtime.sleep(2_000);
        expect(world.clusters().flatMap(listed)).to.deep.equal([]);
        if (end === 'crashes') world.group.kill('plain-0');
        else await world.group.get('plain-0').unregister(id);
        await world.runtime.sleep(45_000);
        expect(world.clusters().flatMap(listed)).to.deep.equal(Array(4).fill('printer'));
      }));

  it('loses at all members, although the two hosts cannot reach each other @slow', () =>
    mixed(async (world) => {
      world.group.cutOff('node-1', { from: ['plain-0'] });
      await world.group.get('plain-0').register({ id, data: 'plain' });
      await world.runtime.sleep(30_000);
      for (const node of world.group.all) expect((await node.find(id))?.data).to.equal('plain');
    }));
});

describe('a killed member whose id and address come back at once as a plain node', () => {
  it('is declared dead, and its registrations end @slow', () =>
    mixed(async (world) => {
      world.group.kill('node-1');
      await world.group.start('node-1', ['node-0']);
      await world.runtime.sleep(45_000);
      const [cluster] = world.clusters(['node-0']);
      expect(cluster && [stateOf(cluster, 'node-1'), listed(cluster)]).to.deep.equal(['dead', []]);
    }));
});

describe('a member that restarts at once as a plain node', () => {
  for (const [seed, listen] of [1, 2, 3].flatMap((seed) => [[seed, true] as const, [seed, false] as const]))
    it(`is found by members that watch its name (${listen ? 'it listened' : 'it was client-only'}, seed ${seed})`, () => {
      const nodes = new SimulatedGroup(seed, {}, { latencyMs: { min: 2, max: 30 } });
      const name = 'mail';
      return nodes.run(async () => {
        const members = [await nodes.start('a'), await nodes.start('b', ['a'])];
        const host = await nodes.start('host', ['a'], { ...withKey(1), listen });
        for (const node of [...members, host]) await joinCluster(node);
        const watched = new Map();
        for (const node of members)
          void (async () => {
            for await (const contact of node.watch({ name })) watched.set(node, contact?.data);
          })();
        await host.register({ name, data: 'old' });
        await nodes.runtime.sleep(8_000);
        await host.close();
        await (await nodes.start('host', ['a', 'b'], withKey(1))).register({ name, data: 'new' });
        await nodes.runtime.sleep(5_000);
        for (const node of members) {
          expect(await node.find({ name }, { fresh: true })).to.include({ data: 'new' });
          expect(watched.get(node)).to.equal('new');
        }
      });
    });
});

describe("a member's watch of another member's name, whose holders are plain nodes,", () => {
  for (const end of ['an unregister', 'a kill'])
    it(`ends after ${end}, although the holders learn of that before the list does`, () =>
      new SimulatedGroup(1, { k: 4 }).run(async (group) => {
        await new Clusters(group).joinMany(4);
        const host = group.get('node-2');
        const watchers = group.all.filter((node) => node !== host);
        for (let i = 0; i < 14; i++) await group.start(`plain-${i}`, ['node-0']);
        await group.runtime.sleep(10_000);
        const names = Array.from({ length: 8 }, (_, i) => `db-${i}`);
        for (const name of names) await host.register({ name });
        const watches = names.flatMap((name) => watchers.map((node) => recordWatch(group, node, name)));
        await group.runtime.sleep(5_000);
        const countFound = () => watches.filter((seen) => seen.at(-1)?.contact).length;
        expect(countFound()).to.equal(watches.length);
        if (end === 'a kill') group.kill(host);
        else for (const name of names) await host.unregister({ name });
        await group.runtime.sleep(10_000);
        expect(countFound()).to.equal(0);
      }));
});
