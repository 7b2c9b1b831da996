// @slow

import { expect } from 'chai';
import type { Contact } from '../../../src/index.js';
import { memory } from '../../../transports/memory/index.js';
import {
  amongOwners,
  areLost,
  areMine,
  byDistance,
  claimAll,
  claimAt,
  hostRange,
  namesOf,
  ownersSeenBy,
  withKey,
} from '../../support/owners.js';

const names = namesOf(40);
/** It prefers the former owner, `node-1`. */
const arbiter = (a: Contact | undefined, b: Contact) => (a && String(a.data) <= String(b.data) ? a : b);

describe('a client-only host with a lease', () => {
  it('keeps its names if it responds later than its relays wait', () =>
    amongOwners(
      async (nodes) => {
        const transport = memory({ network: nodes.network, host: 'far', listen: false });
        await nodes.start('far', ['node-0'], { transport });
        const { lost } = await claimAt(nodes, 'far', { leaseMs: 20_000 });
        nodes.network.latencyMs = (_random, from, to) => (from === 'far' || to === 'far' ? 1_200 : 10);
        const outcome = await claimAt(nodes, 'node-1').then(
          ({ isMine }) => isMine,
          () => false,
        );
        expect([outcome, lost.aborted]).to.deep.equal([false, false]);
        nodes.network.latencyMs = 10;
        await nodes.runtime.sleep(5_000);
      },
      { count: 4 },
    ));

  it('loses its names after a restart, although its key is still in use', () =>
    amongOwners(
      async (nodes) => {
        const start = (host: string) =>
          nodes.start(host, ['node-0'], {
            ...withKey(7),
            transport: memory({ network: nodes.network, host, listen: false }),
          } as never);
        await start('old');
        await claimAt(nodes, 'old', { leaseMs: 5_000 });
        nodes.kill('old');
        await start('new');
        const claim = claimAt(nodes, 'node-1');
        for (let i = 0; i < 40; i++)
          await Promise.all([ownersSeenBy(nodes, 'new', [`${i}`]), nodes.runtime.sleep(500)]);
        expect((await claim).isMine).to.equal(true);
      },
      { count: 8 },
    ));
});

describe('a silent host', () => {
  it('keeps its actors while its event loop blocks for 4 s at a time', () =>
    amongOwners(async (nodes) => {
      const owned = await claimAll(nodes, 'node-1', names);
      const rivals = [];
      for (let i = 0; i < 5; i++) {
        const resume = nodes.pause('node-1');
        await nodes.runtime.sleep(2_000);
        rivals.push(claimAll(nodes, `node-${2 + i}`, names));
        await nodes.runtime.sleep(2_000);
        resume();
        await nodes.runtime.sleep(50);
      }
      expect(areMine((await Promise.all(rivals)).flat())).to.deep.equal([false]);
      expect(areLost(owned)).to.deep.equal([false]);
    }));

  it('gets one more dial after the wait, since the earlier probes may be stuck on a broken connection', () =>
    amongOwners(
      async (nodes) => {
        const [claimant, owner] = byDistance(nodes).slice(-2) as [string, string];
        await claimAt(nodes, owner);
        nodes.network.freeze(owner);
        nodes.runtime.setTimer(3_500, () => nodes.network.thaw(owner));
        expect(await claimAt(nodes, claimant, { deadAfterMs: 3_000 })).to.include({ isMine: false });
      },
      { count: 5 },
    ));

  it('stays out of the lookups of a node that waits for its name', () =>
    amongOwners(
      async (nodes) => {
        const [owner, claimant] = byDistance(nodes) as [string, string];
        await claimAt(nodes, owner);
        nodes.cutOff(owner);
        const claim = claimAt(nodes, claimant, { deadAfterMs: 25_000 });
        await nodes.runtime.sleep(5_000);
        for (let i = 0; i < 70; i++) {
          const { steps } = await nodes.get(claimant).trace({ name: `absent-${i}` });
          expect(steps.map(({ id }) => id)).not.to.include(nodes.get(owner).id);
          await nodes.runtime.sleep(250);
        }
        expect(await claim).to.include({ isMine: true });
      },
      { count: 5 },
    ));

  it('starts with a new wait after each answer', () =>
    amongOwners(async (nodes) => {
      await claimAll(nodes, 'node-1', names);
      for (const name of names.slice(0, 4)) {
        nodes.runtime.setTimer(4_000, nodes.pause('node-1'));
        expect(areMine(await claimAll(nodes, 'node-2', [name]))).to.deep.equal([false]);
        await nodes.runtime.sleep(100);
      }
    }));

  for (const name of names.slice(0, 4))
    it(`is awaited from the start of the claim, if the claimant has found ${name} before`, () =>
      amongOwners(
        async (nodes) => {
          const [owned] = await claimAll(nodes, 'node-1', [name], { leaseMs: 5_000 });
          await nodes.get('node-2').find({ name });
          nodes.cutOff('node-1');
          const claims = claimAll(nodes, 'node-2', [name]);
          expect(await nodes.msOf(claims)).to.be.within(5_000, 6_600);
          expect([areMine(await claims), owned?.lost.aborted]).to.deep.equal([[true], true]);
        },
        { count: 5 },
      ));

  it('keeps its names through a short pause, after a claimant that cannot reach it has had an old copy', () =>
    amongOwners(async (nodes) => {
      const [claimant, host, successor] = byDistance(nodes).reverse() as [string, string, string];
      const [first] = await claimAll(nodes, host, namesOf(2));
      await nodes.get(claimant).find({ name: 'cart-0' });
      await first?.release();
      await claimAt(nodes, successor);
      nodes.cutOff(claimant, { from: [host] });
      // The pause makes the claimant's find late, so it probes the host that it remembers.
      nodes.runtime.setTimer(600, nodes.pause(successor));
      expect((await claimAt(nodes, claimant)).isMine).to.equal(false);
      await nodes.runtime.sleep(10_000);
      nodes.runtime.setTimer(4_500, nodes.pause(host));
      expect(areMine(await claimAll(nodes, claimant, ['cart-1']))).to.deep.equal([false]);
    }));

  it('outlives no lease, although a claimant has long been probing it for a name without one', () =>
    amongOwners(
      async (nodes) => {
        const leased = await claimAt(nodes, 'node-1', { leaseMs: 20_000 });
        await claimAll(nodes, 'node-1', ['plain']);
        nodes.cutOff('node-2', { from: ['node-1'] });
        nodes.runtime.setTimer(4_000, nodes.pause('node-1'));
        await claimAll(nodes, 'node-2', ['plain'], { timeoutMs: 3_500 }).catch(() => {});
        await nodes.runtime.sleep(22_000);
        nodes.cutOff('node-1');
        expect([(await claimAt(nodes, 'node-2')).isMine, leased.lost.aborted]).to.deep.equal([true, true]);
      },
      { count: 5 },
    ));

  it('is judged once for all its ids, and delays no other claim', () =>
    amongOwners(async (nodes) => {
      const many = namesOf(600);
      await claimAll(nodes, 'node-1', many);
      nodes.kill('node-1');
      const claims = claimAll(nodes, 'node-2', many.slice(1));
      const tookMs = nodes.msOf(claims);
      await nodes.runtime.sleep(2_000);
      expect(await nodes.msOf(claimAll(nodes, 'node-2', ['order-1']))).to.be.below(100);
      expect(await tookMs).to.be.within(5_000, 7_000);
      expect(areMine(await claims)).to.deep.equal([true]);
      expect(await nodes.msOf(claimAt(nodes, 'node-2'))).to.be.below(500);
    }));

  it('loses the reservations of its unfinished claims before the deadline of other claims', () =>
    amongOwners(
      async (nodes) => {
        const many = namesOf(300);
        claimAll(nodes, 'node-1', many).catch(() => {});
        await nodes.runtime.sleep(3);
        const resume = nodes.pause('node-1');
        expect(await nodes.msOf(claimAll(nodes, 'node-2', many)).finally(resume)).to.be.below(11_000);
      },
      { count: 6 },
    ));

  it('is not taken for dead by a claimant that was paused itself', () =>
    amongOwners(async (nodes) => {
      await claimAt(nodes, 'node-1');
      const resumeOwner = nodes.pause('node-1');
      const rival = claimAt(nodes, 'node-2', { timeoutMs: 30_000 });
      await nodes.runtime.sleep(2_000);
      const resumeRival = nodes.pause('node-2');
      await nodes.runtime.sleep(6_000);
      resumeRival();
      await nodes.runtime.sleep(2_000);
      resumeOwner();
      expect((await rival).isMine).to.equal(false);
    }));
});

describe('a take-over', () => {
  it("ends the dead owner's copy, so that the name is free after the successor's release", () =>
    amongOwners(async (nodes) => {
      await claimAll(nodes, 'node-1', names);
      nodes.kill('node-1');
      const taken = await claimAll(nodes, 'node-2', names);
      await Promise.all(taken.map(({ release }) => release()));
      expect(await ownersSeenBy(nodes, 'node-3', names)).to.deep.equal([undefined]);
      expect(await nodes.msOf(claimAll(nodes, 'node-4', names))).to.be.below(500);
    }));

  it('frees the name for a former holder, too, which still has the dead copy', () =>
    amongOwners(
      async (nodes) => {
        await claimAll(nodes, 'node-1', names);
        await Promise.all(hostRange(4, 30).map((host) => nodes.start(host, ['node-0'])));
        await nodes.runtime.sleep(20_000);
        nodes.kill('node-1');
        const taken = await claimAll(nodes, 'node-20', names);
        await Promise.all(taken.map(({ release }) => release()));
        const waits = await Promise.all(names.map((name) => nodes.msOf(claimAll(nodes, 'node-2', [name]))));
        expect(Math.max(...waits)).to.be.below(2_000);
      },
      { count: 4 },
    ));

  for (const hasEnded of [false, true])
    it(`ends the claims of an owner that returns, whom the arbiter prefers${hasEnded ? ', after the successor has ended' : ''}`, () =>
      amongOwners(
        async (nodes) => {
          const first = await claimAll(nodes, 'node-1', names);
          const heal = nodes.cutOff('node-1');
          const second = await claimAll(nodes, 'node-2', names);
          if (hasEnded) await Promise.all(second.map(({ release }) => release()));
          heal();
          await nodes.runtime.sleep(15_000);
          expect([areLost(first), areLost(second)]).to.deep.equal([[true], [hasEnded]]);
          expect(await ownersSeenBy(nodes, 'node-1', names)).to.deep.equal([hasEnded ? undefined : 'node-2']);
        },
        { arbiter },
      ));

  it('yields to a host that has registered the name, if the arbiter prefers that', () =>
    amongOwners(
      async (nodes) => {
        await nodes.get('node-1').register({ name: 'cart-0', data: 'node-1' });
        const heal = nodes.cutOff('node-1');
        const successor = await claimAt(nodes, 'node-2');
        heal();
        await nodes.runtime.sleep(15_000);
        expect([successor.isMine, successor.lost.aborted]).to.deep.equal([true, true]);
        expect(await ownersSeenBy(nodes, 'node-3')).to.deep.equal(['node-1']);
      },
      { arbiter },
    ));
});
