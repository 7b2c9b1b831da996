// @slow

import { expect } from 'chai';
import { amongOwners, byDistance, claimAt, hostRange, namesOf, ownersSeenBy } from '../../support/owners.js';
import type { SimulatedGroup } from '../../support/simulated-group.js';

describe('beside a machine that has vanished', () => {
  for (const [count, replicas] of [
    [3, 20],
    [8, 20],
    [24, 3],
  ] as const) {
    const calls: Record<string, (nodes: SimulatedGroup, host: string) => Promise<unknown>> = {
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
            const [gone, host] = [byDistance(nodes)[0], byDistance(nodes).at(-1)] as [string, string];
            await nodes.get(gone).register({ name: 'billing', data: 'old' });
            await nodes.runtime.sleep(100_000);
            nodes.kill(gone, { silent: true });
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
        for (const host of hostRange(3, 6)) {
          await nodes.start(host, ['node-0']);
          await nodes.runtime.sleep(100_000);
          nodes.kill(host, { silent: true });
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
          await claimAt(nodes, 'node-0', { leaseMs: 5_000 });
          await nodes.get('node-1').claim({ name: 'without a lease' });
          const claiming = claimAt(nodes, 'node-1', { leaseMs: 5_000, wait: true, timeoutMs: 150_000 });
          await nodes.runtime.sleep(5_000);
          for (const host of ['node-0', ...hostRange(2, count)]) nodes.kill(host, { silent: true });
          const claim = await claiming;
          await nodes.runtime.sleep(60_000);
          expect(claim.stillOwns()).to.equal(true);
          expect(await ownersSeenBy(nodes, 'node-1', ['absent'])).to.deep.equal([undefined]);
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
          const earlier = await claimAt(nodes, 'node-0', earlierMs && { leaseMs: earlierMs });
          for (const host of hostRange(2, 5)) nodes.kill(host, { silent: true });
          const later = await nodes.get('node-0').claim({ name: 'later' }, { leaseMs: laterMs, wait: true });
          await nodes.runtime.sleep(200_000);
          expect([earlier.stillOwns(), later.stillOwns()]).to.deep.equal([earlierMs === undefined, true]);
        },
        { count: 5, replicas: 20 },
      ));
});
