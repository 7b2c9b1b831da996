// Members among nodes that are none.

import { expect } from 'chai';
import { Clusters, listed, stateOf } from '../support/clusters.js';
import { idOf } from '../support/ids.js';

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
