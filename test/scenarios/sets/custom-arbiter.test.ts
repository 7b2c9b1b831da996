import { expect } from 'chai';
import type { Contact } from '../../../src/index.js';
import { idOf } from '../../support/ids.js';
import { SimulatedGroup } from '../../support/simulated-group.js';

type Workers = Contact<{ workers: Record<string, number> }>;

/** Three ways to merge two sets, as people write them first. */
const arbiters: Readonly<Record<string, (known: Workers | undefined, arriving: Workers) => Contact>> = {
  'into the contact that is known': (known, arriving) => {
    if (known?.data === undefined) return arriving;
    for (const name in arriving.data?.workers) known.data.workers[name] = arriving.data.workers[name] ?? 0;
    return known;
  },
  'into the contact that arrives': (known, arriving) =>
    Object.assign(arriving, { data: { workers: { ...known?.data?.workers, ...arriving.data?.workers } } }),
  'into a new contact': (known, arriving) => ({
    ...arriving,
    data: { workers: { ...known?.data?.workers, ...arriving.data?.workers } },
  }),
};

describe('a set that an arbiter of the user merges', () => {
  for (const [how, arbiter] of Object.entries(arbiters))
    for (const k of [3, 20])
      it(`is whole, merged ${how} (k = ${k})`, async () => {
        const nodes = new SimulatedGroup(7, { k, arbiter: arbiter as never });
        await nodes.run(async () => {
          await nodes.startMany(6);
          const id = idOf('workers');
          const hosts = nodes.all.slice(1, 5);
          for (const [i, host] of hosts.entries()) await host.register({ id, data: { workers: { [i]: 1 } } });
          for (const node of nodes.all) {
            const found = (await node.find(id, { agree: 2 })) as Workers | undefined;
            expect(Object.keys(found?.data?.workers ?? {})).to.have.members(['0', '1', '2', '3']);
          }
        });
      });
});
