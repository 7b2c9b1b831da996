// @slow

import { expect } from 'chai';
import { amongOwners, namesOf, type OwnerNodes } from '../../support/owner-nodes.js';

function vanish(nodes: OwnerNodes, host: string) {
  nodes.network.crash(host, { silent: true });
  void nodes.take(host).close({ timeoutMs: 0 });
}

describe('beside a machine that has vanished', () => {
  for (const [count, replicas] of [
    [3, 20],
    [8, 20],
    [24, 3],
  ] as const) {
    const calls: Record<string, (nodes: OwnerNodes, host: string) => Promise<unknown>> = {
      'a new name': (nodes, host) => nodes.get(host).register({ name: 'cart-0' }),
      'its former name': (nodes, host) => nodes.get(host).register({ name: 'billing', data: 'new' }),
      "a script's name": async (nodes, host) =>
        (await nodes.start('script', [host], { listen: false })).register({ name: 'cart-0' }),
      'a hundred names': (nodes, host) =>
        Promise.all(namesOf(100).map((name) => nodes.get(host).register({ name }))),
    };
    for (const [what, call] of Object.entries(calls))
      it(`registering ${what} takes under two seconds, among ${count} nodes`, () =>
        amongOwners(
          async (nodes) => {
            const [gone, host] = [nodes.byDistance()[0], nodes.byDistance().at(-1)] as [string, string];
            await nodes.get(gone).register({ name: 'billing', data: 'old' });
            await nodes.runtime.sleep(100_000);
            vanish(nodes, gone);
            expect(await nodes.msOf(call(nodes, host))).to.be.below(2_000);
          },
          { count, replicas },
        ));
  }

  it('a claim costs nothing extra a day later', () =>
    amongOwners(
      async (nodes) => {
        async function framesOfClaim(name: string) {
          await nodes.get('node-0').claim({ name: `before ${name}` });
          await nodes.runtime.sleep(500);
          const before = nodes.network.counts.frames;
          await nodes.get('node-0').claim({ name });
          return nodes.network.counts.frames - before;
        }
        const usual = await framesOfClaim('first');
        for (const host of nodes.range(3, 6)) {
          await nodes.start(host);
          await nodes.runtime.sleep(100_000);
          vanish(nodes, host);
        }
        await nodes.runtime.sleep(25 * 3_600_000);
        expect(await framesOfClaim('second')).to.be.at.most(usual);
      },
      { count: 3, replicas: 20, maxMs: 26 * 3_600_000 },
    ));
});

describe('the last host with expect: 1, after all other machines have vanished', () => {
  for (const [count, replicas] of [
    [2, 20],
    [3, 20],
    [8, 20],
    [24, 3],
  ] as const)
    it(`takes the job over, keeps its lease, and reports absent names, in a former group of ${count}`, () =>
      amongOwners(
        async (nodes) => {
          await nodes.claim('node-0', { leaseMs: 5_000 });
          await nodes.get('node-1').claim({ name: 'without a lease' });
          const claiming = nodes.claim('node-1', { leaseMs: 5_000, wait: true, timeoutMs: 150_000 });
          await nodes.runtime.sleep(5_000);
          for (const host of ['node-0', ...nodes.range(2, count)]) vanish(nodes, host);
          const claim = await claiming;
          await nodes.runtime.sleep(60_000);
          expect(claim.stillOwns()).to.equal(true);
          expect(await nodes.ownersSeenBy('node-1', ['absent'])).to.deep.equal([undefined]);
        },
        { count, replicas, expect: 1 },
      ));
});

describe('after most machines have vanished', () => {
  for (const [earlierMs, laterMs] of [
    [undefined, 5_000],
    [120_000, 5_000],
    [60_000, 60_000],
  ] as const)
    it(`a new lease of ${laterMs} ms is renewed beside an earlier one of ${earlierMs} ms`, () =>
      amongOwners(
        async (nodes) => {
          const earlier = await nodes.claim('node-0', earlierMs && { leaseMs: earlierMs });
          for (const host of nodes.range(2, 5)) vanish(nodes, host);
          const later = await nodes.get('node-0').claim({ name: 'later' }, { leaseMs: laterMs, wait: true });
          await nodes.runtime.sleep(200_000);
          expect([earlier.stillOwns(), later.stillOwns()]).to.deep.equal([earlierMs === undefined, true]);
        },
        { count: 5, replicas: 20 },
      ));
});
