import { expect } from 'chai';
import { amongOwners, byDistance, claimAt, ownersSeenBy } from '../../support/owners.js';
import type { SimulatedGroup } from '../../support/simulated-group.js';
import { sizeOf } from '../../support/size-of.js';

/** A name has an owner, and another node has just reported all three holders. */
function afterReports(scenario: (nodes: SimulatedGroup, reporter: string, owner: string) => Promise<void>) {
  return amongOwners(
    async (nodes) => {
      const hosts = byDistance(nodes);
      const [owner, reporter] = hosts.slice(-2) as [string, string];
      await claimAt(nodes, owner);
      for (const holder of hosts.slice(0, 3)) nodes.get(reporter).unreachable(nodes.get(holder).contact);
      await scenario(nodes, reporter, owner);
    },
    { count: 12 },
  );
}

describe('a node whose application reports healthy holders as unreachable', () => {
  it('does not win their name', () =>
    afterReports(async (nodes, reporter) => {
      expect((await claimAt(nodes, reporter)).isMine).to.equal(false);
    }));

  it('finds the owner', () =>
    afterReports(async (nodes, reporter, owner) => {
      expect(await ownersSeenBy(nodes, reporter)).to.deep.equal([owner]);
    }));

  it('counts them as unresponsive until they respond to its pings', () =>
    afterReports(async (nodes, reporter) => {
      const node = nodes.get(reporter);
      expect([sizeOf(node, 'silentNodes'), node.routing.size]).to.deep.equal([3, 8]);
      await nodes.runtime.sleep(1_000);
      expect([sizeOf(node, 'silentNodes'), node.routing.size]).to.deep.equal([0, 11]);
    }));
});
