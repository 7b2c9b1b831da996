import { expect } from 'chai';
import { gSet } from '../../arbiters/g-set.ts';
import { joinCluster } from '../../src/cluster/index.ts';
import type { Disgover, DisgoverOptions } from '../../src/index.ts';
import { SimulatedGroup } from '../support/simulated-group.ts';

const MEMBERS = ['node-1', 'node-2', 'node-3', 'node-4'];
const leased = gSet({ path: 'workers', leases: true });

/** Four members, and two readers outside their cluster: a holder and a client-only node. */
function withOutsiders(
  seed: number,
  options: Partial<DisgoverOptions>,
  use: (group: SimulatedGroup, readers: readonly Disgover[]) => Promise<void>,
) {
  return new SimulatedGroup(seed, options, { closedPorts: 'refused' }).run(async (group) => {
    await group.startMany(1 + MEMBERS.length);
    for (const name of MEMBERS) await joinCluster(group.get(name));
    const client = await group.start('client', ['node-0'], { listen: false });
    await group.runtime.sleep(15_000);
    await use(group, [group.get('node-0'), client]);
  });
}

const addWorker = (node: Disgover, worker: string) =>
  node.register({ name: 'pool', data: { workers: { [worker]: true } } });

async function workersAt(reader: Disgover): Promise<string[]> {
  const pool = await reader.find({ name: 'pool' });
  return Object.keys((pool?.data as { workers?: object } | undefined)?.workers ?? {});
}

describe('a reader outside a cluster', () => {
  it('finds a member that freezes when its update has reached one holder, from which gossip spreads it', () =>
    withOutsiders(1, {}, async (group, readers) => {
      const host = group.get('node-1');
      await host.register({ name: 'db', data: 1 });
      await group.runtime.sleep(1_000);
      group.cutOff('node-1', { from: ['node-0', 'node-3', 'node-4'] });
      void host.register({ name: 'db', data: 2 }).catch(() => {});
      await group.runtime.sleep(50);
      const resume = group.pause('node-1');
      await group.runtime.sleep(1_000);
      const found = await Promise.all(readers.map((reader) => reader.find({ name: 'db' }, { maxAgeMs: 0 })));
      expect(found.map((contact) => contact?.data)).to.deep.equal([2, 2]);
      resume();
    }));

  it("loses a killed member's part of a set with leases at once, although the cluster still lists it", () =>
    withOutsiders(1, leased, async (group, readers) => {
      for (const name of MEMBERS) await addWorker(group.get(name), name);
      await group.runtime.sleep(10_000);
      for (const reader of readers) expect(await workersAt(reader)).to.have.members(MEMBERS);
      group.kill('node-1');
      await group.runtime.sleep(200);
      for (const reader of readers) expect(await workersAt(reader)).to.have.members(MEMBERS.slice(1));
    }));

  it("does not get a dead member's part back from a holder that is no member, while other parts change", async () => {
    for (const seed of [1, 2, 3])
      await withOutsiders(seed, leased, async (group, readers) => {
        for (const name of MEMBERS) await addWorker(group.get(name), name);
        const resume = group.pause('node-1');
        await Promise.all(readers.map((reader) => reader.find({ name: 'pool' }, { fresh: true })));
        await group.runtime.sleep(12_000);
        for (let round = 0; round < 40; round++) {
          const updating = group.runtime
            .sleep(round % 8)
            .then(() => addWorker(group.get('node-2'), `v${round}`));
          const find = (reader: Disgover) => reader.find({ name: 'pool' }, { agree: 2 });
          for (const pool of await Promise.all(readers.map(find)))
            expect(pool?.data).to.not.have.nested.property('workers.node-1');
          await updating;
        }
        resume();
      });
  });
});
