// Each kind of change reaches each kind of reader within a second.

import { expect } from 'chai';
import { gSet } from '../../../arbiters/g-set.ts';
import { signed } from '../../../arbiters/signed.ts';
import { byRank } from '../../../arbiters/vector-clock.ts';
import { joinCluster } from '../../../src/cluster/index.ts';
import { type Disgover, Identity } from '../../../src/index.ts';
import { ID_OF_KEY, SimulatedGroup, type StartOptions } from '../../support/simulated-group.ts';
import { A } from '../security/secrets.ts';
import { inGroup, name, Readers } from './readers.ts';

/** `second` is killed in the end, so it must listen. */
async function followEachChange(group: SimulatedGroup, readers: Readers, first: Disgover, second: Disgover) {
  await readers.getSoon(undefined);
  for (const [change, make, data] of [
    ['a new name', () => first.register({ name, data: 1 }), 1],
    ['an update', () => first.register({ name, data: 2 }), 2],
    ['a move', () => second.register({ name, data: 3 }).then(() => first.unregister({ name })), 3],
    ['an unregister', () => second.unregister({ name }), undefined],
    ['a return', () => first.register({ name, data: 4 }), 4],
    ['a close', () => group.take(first).close(), undefined],
    ['a successor', () => second.register({ name, data: 5 }), 5],
    ['a kill', () => group.kill(second), undefined],
  ] as const) {
    await make();
    await readers.getSoon(data, change);
  }
}

const KINDS: Readonly<Record<string, () => StartOptions>> = {
  'in an open group': () => ({}),
  'in a group with a secret': () => ({ secret: A, ...ID_OF_KEY }),
  'of a signed name': () => signed({ identity: new Identity(new Uint8Array(32).fill(9)) }),
};

for (const by of ['find', 'watch'] as const)
  describe(`within a second, ${by} shows`, () => {
    for (const [kind, options] of Object.entries(KINDS))
      it(
        `each change ${kind}, at a holder, at another node and at a client-only one`,
        inGroup(async ({ group, holders, others: [first, second, other], page }) => {
          await followEachChange(group, new Readers(group, [holders[1], other, page], by), first, second);
        }, options),
      );

    it(
      'each change by hosts that are the closest holders',
      inGroup(async ({ group, holders: [first, second, holder], others, page }) => {
        await followEachChange(group, new Readers(group, [holder, others[0], page], by), first, second);
      }),
    );

    it(
      'each change by a client-only host',
      inGroup(async ({ group, holders, others: [second, other], page }) => {
        const first = await group.start('other-page', ['node-0'], { listen: false });
        await followEachChange(group, new Readers(group, [holders[1], other, page], by), first, second);
      }),
    );

    for (const [count, mark] of [
      [3, ''],
      [30, ' @slow'],
    ] as const)
      it(`each change at all of ${count} nodes with default options${mark}`, () =>
        new SimulatedGroup().run(async (group) => {
          await group.startMany(count);
          await group.start('page', ['node-0'], { listen: false });
          const nodes = group.all;
          const [first, second] = [await group.start('a', ['node-0']), await group.start('b', ['node-0'])];
          await group.runtime.sleep(40_000);
          await followEachChange(group, new Readers(group, nodes, by), first, second);
        }));

    for (const place of ['holders', 'others'] as const)
      it(
        `who wins, at hosts of the name that are ${place === 'holders' ? '' : 'no '}holders`,
        inGroup(
          async ({ group, ...scene }) => {
            const [backup, primary, third] = scene[place];
            await backup.register({ name, data: 1 });
            const readers = new Readers(group, [backup, scene.page], by);
            await readers.getSoon(1);
            for (const [change, make, data] of [
              ['a better host', () => primary.register({ name, data: 5 }), 5],
              ['its update', () => primary.register({ name, data: 6 }), 6],
              ['an update of the loser', () => backup.register({ name, data: 2 }), 6],
              ['a third host', () => third.register({ name, data: 9 }), 9],
              ['its unregister', () => third.unregister({ name }), 6],
              ['a kill of the winner', () => group.kill(primary), 2],
              ['the end of the last host', () => backup.unregister({ name }), undefined],
            ] as const) {
              await make();
              await readers.getSoon(data, change);
            }
          },
          byRank(({ data }) => Number(data)),
        ),
      );

    it(
      'each new element of a grow-only set, also at its hosts',
      inGroup(
        async ({ group, holders, others: [a, b, other], page }) => {
          const readers = new Readers(group, [a, holders[1], other, page], by);
          await readers.getSoon(undefined);
          await a.register({ name, data: { of: ['a'] } });
          await readers.getSoon({ of: ['a'] });
          await b.register({ name, data: { of: ['b'] } });
          await readers.getSoon({ of: ['a', 'b'] });
          await page.register({ name, data: { of: ['c'] } });
          await readers.getSoon({ of: ['a', 'b', 'c'] });
          group.kill(b);
          await readers.getSoon({ of: ['a', 'b', 'c'] });
        },
        gSet({ path: 'of' }),
      ),
    );

    it(
      'that a member of a set with leases joins, changes, leaves or is killed, also at its hosts',
      inGroup(
        async ({ group, holders, others: [a, b, c, other], page }) => {
          await a.register({ name, data: { of: ['a'] } });
          const readers = new Readers(group, [a, holders[1], other, page], by);
          await readers.getSoon({ of: ['a'] });
          for (const [change, make, of] of [
            ['a second host', () => b.register({ name, data: { of: ['b'] } }), ['a', 'b']],
            ['a third host', () => c.register({ name, data: { of: ['c'] } }), ['a', 'b', 'c']],
            ['an update', () => c.register({ name, data: { of: ['c', 'd'] } }), ['a', 'b', 'c', 'd']],
            ['an unregister', () => c.unregister({ name }), ['a', 'b']],
            ['a kill', () => group.kill(b), ['a']],
          ] as const) {
            await make();
            await readers.getSoon({ of }, change);
          }
        },
        gSet({ path: 'of', leases: true }),
      ),
    );
  });

describe('a name that changes ten times a second', () => {
  it(
    'is never more than a change behind at any reader',
    inGroup(async ({ holders, others: [host, other], page, sleep }) => {
      for (let data = 1; data <= 50; data++) {
        await Promise.all([host.register({ name, data }), sleep(100)]);
        for (const found of await Promise.all([holders[1], other, page].map((one) => one.find({ name }))))
          expect(found?.data).to.be.within(data - 1, data);
      }
    }),
  );
});

describe("a set with leases that its holders have from a cluster's list", () => {
  it('loses each part within a second of its unregister, at readers outside the cluster', () =>
    new SimulatedGroup(1, gSet({ path: 'workers', leases: true })).run(async (group) => {
      await group.startMany(6);
      await Promise.all(group.all.map((node) => joinCluster(node)));
      const workers = ['node-1', 'node-2', 'node-3', 'node-4'];
      for (const host of workers) await group.get(host).register({ name, data: { workers: [host] } });
      await group.runtime.sleep(60_000);
      const readers = new Readers(group, [await group.start('page', ['node-0'], { listen: false })]);
      await readers.keepGetting({ workers }, 5_000);
      for (const [i, host] of workers.slice(0, -1).entries()) {
        await group.get(host).unregister({ name });
        await readers.getSoon({ workers: workers.slice(i + 1) });
      }
    }));
});
