import { expect } from 'chai';
import { idOf } from '../../../support/ids.ts';
import { SimulatedGroup } from '../../../support/simulated-group.ts';

describe('a host that was cut off while its entities moved to another', () => {
  const ids = ['a', 'b', 'c', 'd'].map((name) => idOf(name));

  async function moveWhileAway(check: (nodes: SimulatedGroup, displaced: string[]) => Promise<void>) {
    const nodes = new SimulatedGroup(1, { k: 3 }, { latencyMs: 10 });
    await nodes.run(async () => {
      await nodes.startMany(8);
      await nodes.runtime.sleep(10_000);
      const [old, home] = [nodes.get('node-5'), nodes.get('node-2')];
      const displaced: string[] = [];
      old.on('displaced', ({ own }) => displaced.push(own.id));
      for (const id of ids) await old.register({ id, data: 'old' });
      const others = [...nodes.byName.keys()].filter((name) => name !== 'node-5');
      nodes.cutOff('node-5', { from: others });
      await Promise.all(ids.map((id) => home.register({ id, data: 'new' })));
      await nodes.runtime.sleep(30_000);
      nodes.heal();
      await check(nodes, displaced);
    });
  }

  it('emits displaced once for each entity, within 30 seconds', () =>
    moveWhileAway(async (nodes, displaced) => {
      await nodes.runtime.sleep(30_000);
      expect(displaced).to.have.members(ids);
      await nodes.runtime.sleep(120_000);
      expect(displaced).to.have.length(ids.length);
    }));

  it('finds the new contacts at once with a fresh find', () =>
    moveWhileAway(async (nodes) => {
      for (const id of ids)
        expect(await nodes.get('node-5').find(id, { fresh: true })).to.include({ data: 'new' });
    }));
});
