// A client-only node cannot reach most holders. It may say "not found" only if other nodes show that those have left.

import { expect } from 'chai';
import type { Disgover } from '../../../src/index.ts';
import { SimulatedGroup } from '../../support/simulated-group.ts';

const names = Array.from({ length: 15 }, (_, i) => `queue-${i}`);

/** Finds the names, one every half second. */
async function outcomesAt(group: SimulatedGroup, reader: Disgover): Promise<Set<string>> {
  const outcomes = names.map(async (name, i) => {
    await group.runtime.sleep(500 * i);
    return reader.find({ name }).then(
      (found) => (found ? 'found' : 'absent'),
      () => 'rejected',
    );
  });
  return new Set(await Promise.all(outcomes));
}

describe('an idle client that has known 13 nodes', () => {
  const inGroup =
    (story: (group: SimulatedGroup, client: Disgover, few: Disgover[], most: Disgover[]) => Promise<void>) =>
    () =>
      new SimulatedGroup(1, {}, { latencyMs: 5 }).run(async (group) => {
        await group.startMany(13);
        const [few, most] = [group.all.slice(0, 4), group.all.slice(4)];
        const client = await group.start('client', ['node-0'], { listen: false });
        await Promise.all(names.map((name) => client.find({ name: `earlier ${name}` })));
        await group.runtime.sleep(120_000);
        await story(group, client, few, most);
      });

  it(
    'misses unknown names after nine have closed at addresses that stay silent',
    inGroup(async (group, client, _, most) => {
      group.network.closedPorts = 'silent';
      for (const node of most) await group.take(node).close();
      await group.runtime.sleep(60_000);
      expect(await outcomesAt(group, client)).to.deep.equal(new Set(['absent']));
    }),
  );

  for (const cuts of ['silent', 'hang-up'] as const)
    for (const isBusy of [false, true])
      it(
        `misses no name of nine that are cut off (${cuts}), beside four ${isBusy ? 'busy' : 'idle'} ones`,
        inGroup(async (group, client, few, most) => {
          group.network.cuts = cuts;
          group.cutOff(most);
          for (const node of isBusy ? few : []) void outcomesAt(group, node);
          const writes = names.map((name) => most[0]?.register({ name }).catch(() => {}));
          await Promise.all([group.runtime.sleep(12_000), ...writes]);
          expect(await outcomesAt(group, client)).to.deep.equal(new Set(['rejected']));
        }),
      );
});

describe('a client whose firewall rejects all connections but those to two seeds', () => {
  it('misses no registered name', () =>
    new SimulatedGroup(1, { k: 8 }, { latencyMs: 5 }).run(async (group) => {
      await group.startMany(30);
      await Promise.all(names.map((name) => group.get('node-5').register({ name })));
      group.network.cuts = 'refused';
      group.cutOff('client', { from: group.all.slice(2) });
      const client = await group.start('client', ['node-0', 'node-1'], { listen: false });
      await group.runtime.sleep(300_000);
      expect(await outcomesAt(group, client)).to.deep.equal(new Set(['found', 'rejected']));
    }));
});
