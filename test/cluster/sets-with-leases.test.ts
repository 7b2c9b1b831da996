import { expect } from 'chai';
import { gSet } from '../../arbiters/g-set.js';
import { Clusters } from '../support/clusters.js';
import { SimulatedGroup } from '../support/simulated-group.js';
import { namesIn, POOL, partOf } from '../support/worker-pools.js';

describe("a member's register of a set with leases", () => {
  it('resolves to the current parts of all members', () =>
    new SimulatedGroup(1, { ...gSet({ path: 'workers', leases: true }), replicas: 3 }).run(async (group) => {
      await new Clusters(group).joinMany(8);
      await group.get('node-0').register(partOf(0, 1));
      for (const node of group.all.slice(1)) {
        await group.runtime.sleep(10_000);
        for (const count of [3, 2])
          expect(namesIn(await node.register(partOf(1, count)))).to.have.length(1 + count);
        await node.unregister(POOL);
      }
    }));
});
