// @slow

import { expect } from 'chai';
import { PausableProcess } from '../../../src/testing/process.js';
import { expectCode } from '../../support/expect-code.js';
import {
  amongOwners,
  areLost,
  areMine,
  claimAll,
  claimAt,
  hostRange,
  namesOf,
  ownersSeenBy,
} from '../../support/owners.js';
import { SimulatedGroup } from '../../support/simulated-group.js';

describe('an owner that is cut off', () => {
  for (const leaseMs of [2_000, 5_000, 13_000])
    for (const side of [['node-1'], ['node-1', 'node-5', 'node-6', 'node-7']])
      it(`stops before its successor starts, with a lease of ${leaseMs} ms and a side of ${side.length}`, () =>
        amongOwners(
          async (nodes) => {
            const first = await claimAt(nodes, 'node-1', { leaseMs });
            await nodes.runtime.sleep(20_000);
            expect(first.lost.aborted).to.equal(false);
            nodes.cutOff(side);
            const second = await claimAt(nodes, 'node-2');
            expect([second.isMine, first.lost.reason?.code]).to.deep.equal([true, 'ERR_CLAIM_LOST']);
          },
          { count: 12 },
        ));

  it('gives up if it is client-only and reaches most nodes, but none of its relays', () =>
    amongOwners(
      async (nodes) => {
        await nodes.start('client', ['node-0'], { listen: false });
        const claim = await claimAt(nodes, 'client', { leaseMs: 2_000 });
        await nodes.runtime.sleep(3_000);
        const relays = [claim.contact.transport].flat().map((address) => `${address?.host}`);
        expect([relays.length, claim.stillOwns()]).to.deep.equal([3, true]);
        nodes.cutOff('client', { from: relays });
        await nodes.runtime.sleep(2_000);
        expect(claim.lost.reason?.code).to.equal('ERR_CLAIM_LOST');
      },
      { count: 12 },
    ));

  it('keeps a claim without a lease until its `ttlMs` is over', () =>
    amongOwners(async (nodes) => {
      const claim = await claimAt(nodes, 'node-1', { ttlMs: 60_000 });
      nodes.cutOff('node-1');
      await nodes.runtime.sleep(35_000);
      expect(claim.lost.aborted).to.equal(false);
      await nodes.runtime.sleep(25_000);
      expect(claim.lost.aborted).to.equal(true);
    }));

  it('ends only the claims whose lease is over', () =>
    amongOwners(async (nodes) => {
      const short = await claimAll(nodes, 'node-1', ['short'], { leaseMs: 3_000 });
      const long = await claimAll(nodes, 'node-1', ['long'], { leaseMs: 30_000 });
      const heal = nodes.cutOff('node-1');
      await nodes.runtime.sleep(4_000);
      heal();
      await nodes.runtime.sleep(60_000);
      expect([areLost(short), areLost(long)]).to.deep.equal([[true], [false]]);
      expect(await ownersSeenBy(nodes, 'node-2', ['short', 'long'])).to.deep.equal([undefined, 'node-1']);
    }));

  it('gives up if all others refuse its connections, as they do behind a firewall that rejects', () =>
    amongOwners(
      async (nodes) => {
        const claim = await claimAt(nodes, 'node-0', { leaseMs: 5_000 });
        for (const host of hostRange(1, 5)) nodes.kill(host);
        await nodes.runtime.sleep(5_000);
        expect(claim.lost.aborted).to.equal(true);
      },
      { count: 5 },
    ));

  // The rival's probes must still wait for their dials when the second outage begins, which depends on the seed.
  for (const seed of [1, 2, 3, 4, 5, 6])
    it(`keeps a name that it has won between two outages, although a rival takes it for dead (seed ${seed})`, () => {
      const nodes = new SimulatedGroup(seed, { replicas: 3 }, { latencyMs: 5 });
      return nodes.run(async () => {
        await nodes.startMany(3);
        await nodes.runtime.sleep(2_000);
        await claimAll(nodes, 'node-2', ['old'], { leaseMs: 5_000 });
        const heal = nodes.cutOff('node-2');
        await claimAll(nodes, 'node-1', ['old'], { leaseMs: 5_000 });
        heal();
        const owned = await claimAt(nodes, 'node-2', { leaseMs: 5_000 });
        nodes.runtime.setTimer(2_000, nodes.cutOff('node-2'));
        const rival = await claimAt(nodes, 'node-1');
        expect([owned, rival].filter(({ stillOwns }) => stillOwns())).to.have.length(1);
      });
    });

  it('gives up at once after a pause that was longer than its lease', () =>
    amongOwners(async (nodes) => {
      const claim = await claimAt(nodes, 'node-1', { leaseMs: 5_000 });
      const resume = nodes.pause('node-1');
      await nodes.runtime.sleep(6_000);
      resume();
      await nodes.runtime.sleep(1);
      expect(claim.lost.aborted).to.equal(true);
    }));

  it('gives up after a long pause in which its only peer has closed', () =>
    amongOwners(
      async (nodes) => {
        const claim = await claimAt(nodes, 'node-1', { leaseMs: 5_000 });
        await nodes.runtime.sleep(3_000);
        const resume = nodes.pause('node-1');
        await nodes.take('node-0').close();
        await nodes.runtime.sleep(6_000);
        resume();
        await nodes.runtime.sleep(1);
        expect(claim.stillOwns()).to.equal(false);
      },
      { count: 2 },
    ));
});

describe('a lease', () => {
  it('lasts while a minority is silent, and while most nodes close or are killed', () =>
    amongOwners(async (nodes) => {
      const claim = await claimAt(nodes, 'node-1', { leaseMs: 3_000 });
      const heal = nodes.cutOff(hostRange(18, 24));
      await nodes.runtime.sleep(20_000);
      heal();
      await Promise.all(hostRange(8, 24).map((host) => nodes.take(host).close()));
      await nodes.runtime.sleep(20_000);
      for (const host of hostRange(3, 8)) nodes.kill(host);
      await nodes.runtime.sleep(20_000);
      expect(claim.lost.aborted).to.equal(false);
    }));

  it('lasts when all other nodes have said goodbye', () =>
    amongOwners(
      async (nodes) => {
        const claim = await claimAt(nodes, 'node-0', { leaseMs: 3_000 });
        await Promise.all(hostRange(1, 5).map((host) => nodes.take(host).close()));
        await nodes.runtime.sleep(20_000);
        expect(claim.lost.aborted).to.equal(false);
      },
      { count: 5 },
    ));

  it('costs the same few requests for one claim and for many', async () => {
    for (const count of [1, 500])
      await amongOwners(async (nodes) => {
        await claimAll(nodes, 'node-1', namesOf(count), { leaseMs: 5_000 });
        await nodes.runtime.sleep(10_000);
        const { frames } = nodes.network.trafficOf('node-1');
        await nodes.runtime.sleep(20_000);
        expect((nodes.network.trafficOf('node-1').frames - frames) / 20).to.be.at.most(15);
      });
  });

  it('reaches the holders that join later', () =>
    amongOwners(
      async (nodes) => {
        await claimAt(nodes, 'node-1', { leaseMs: 20_000 });
        await Promise.all(hostRange(3, 20).map((host) => nodes.start(host, ['node-0'])));
        await Promise.all(['node-0', 'node-2'].map((host) => nodes.take(host).close()));
        nodes.kill('node-1');
        expect(await nodes.msOf(claimAt(nodes, 'node-10'))).to.be.within(20_000, 22_000);
      },
      { count: 3 },
    ));

  it('counts at holders that have joined during a long pause of the owner', () =>
    amongOwners(
      async (nodes) => {
        const owned = await claimAll(nodes, 'node-1', namesOf(20), { leaseMs: 120_000 });
        nodes.runtime.setTimer(55_000, nodes.pause('node-1'));
        await Promise.all(hostRange(7, 20).map((host) => nodes.start(host, ['node-0'])));
        await nodes.runtime.sleep(37_000);
        expect([areMine(await claimAll(nodes, 'node-8', namesOf(20))), areLost(owned)]).to.deep.equal([
          [false],
          [false],
        ]);
      },
      { count: 7 },
    ));

  it('is at least 2 s, and at most a third of `ttlMs`', () =>
    amongOwners(
      async (nodes) => {
        for (const options of [{ leaseMs: 1_999 }, { leaseMs: 20_001, ttlMs: 60_000 }])
          await expectCode(claimAt(nodes, 'node-1', options), 'ERR_BAD_DURATION');
      },
      { count: 2 },
    ));
});

describe('a lease that has expired during a pause', () => {
  it('is not renewed by responses that the owner reads before its timer fires', () =>
    amongOwners(
      async (nodes) => {
        // This process holds back only its timers.
        const process = new PausableProcess(nodes.runtime);
        const owner = await nodes.start('owner', ['node-0'], { runtime: process });
        const { stillOwns } = await claimAt(nodes, 'owner', { leaseMs: 5_000 });
        const resume = process.pause();
        await nodes.runtime.sleep(12_000);
        await owner.find({ name: 'other' }, { fresh: true });
        const isOwner = stillOwns();
        resume();
        expect(isOwner).to.equal(false);
      },
      { count: 2 },
    ));
});
