import { expect } from 'chai';
import { joinCluster } from '../../src/cluster/index.js';
import { withKey } from '../support/owners.js';
import { SimulatedGroup } from '../support/simulated-group.js';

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
