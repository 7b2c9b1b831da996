// @slow

import { expect } from 'chai';
import type { Contact } from '../../../src/index.js';
import { memory } from '../../../transports/memory/index.js';
import { amongOwners, areLost, areMine, namesOf, withKey } from '../../support/owner-nodes.js';

const names = namesOf(40);
/** It prefers the former owner, `node-1`. */
const arbiter = (a: Contact | undefined, b: Contact) => (a && String(a.data) <= String(b.data) ? a : b);

describe('a client-only host with a lease', () => {
  it('keeps its names if it responds later than its relays wait', () =>
    amongOwners(
      async (nodes) => {
        const transport = memory({ network: nodes.network, host: 'far', listen: false });
        await nodes.start('far', ['node-0'], { transport });
        const { lost } = await nodes.claim('far', { leaseMs: 20_000 });
        nodes.network.latencyMs = (_random, from, to) => (from === 'far' || to === 'far' ? 1_200 : 10);
        const outcome = await nodes.claim('node-1').then(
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
        await nodes.claim('old', { leaseMs: 5_000 });
        nodes.kill('old');
        await start('new');
        const claim = nodes.claim('node-1');
        for (let i = 0; i < 40; i++)
          await Promise.all([nodes.ownersSeenBy('new', [`${i}`]), nodes.runtime.sleep(500)]);
        expect((await claim).isMine).to.equal(true);
      },
      { count: 8 },
    ));
});

describe('a silent host', () => {
  it('keeps its actors while its event loop blocks for 4 s at a time', () =>
    amongOwners(async (nodes) => {
      const owned = await nodes.claimAll('node-1', names);
      const rivals = [];
      for (let i = 0; i < 5; i++) {
        const resume = nodes.network.startProcess('node-1').pause();
        await nodes.runtime.sleep(2_000);
        rivals.push(nodes.claimAll(`node-${2 + i}`, names));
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
        const [claimant, owner] = nodes.byDistance().slice(-2) as [string, string];
        await nodes.claim(owner);
        nodes.network.freeze(owner);
        nodes.runtime.setTimer(3_500, () => nodes.network.thaw(owner));
        expect(await nodes.claim(claimant, { deadAfterMs: 3_000 })).to.include({ isMine: false });
      },
      { count: 5 },
    ));

  it('stays out of the lookups of a node that waits for its name', () =>
    amongOwners(
      async (nodes) => {
        const [owner, claimant] = nodes.byDistance() as [string, string];
        await nodes.claim(owner);
        nodes.cutOff(owner);
        const claim = nodes.claim(claimant, { deadAfterMs: 25_000 });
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
      await nodes.claimAll('node-1', names);
      for (const name of names.slice(0, 4)) {
        nodes.runtime.setTimer(4_000, nodes.network.startProcess('node-1').pause());
        expect(areMine(await nodes.claimAll('node-2', [name]))).to.deep.equal([false]);
        await nodes.runtime.sleep(100);
      }
    }));

  for (const name of names.slice(0, 4))
    it(`is awaited from the start of the claim, if the claimant has found ${name} before`, () =>
      amongOwners(
        async (nodes) => {
          const [owned] = await nodes.claimAll('node-1', [name], { leaseMs: 5_000 });
          await nodes.get('node-2').find({ name });
          nodes.cutOff('node-1');
          const claims = nodes.claimAll('node-2', [name]);
          expect(await nodes.msOf(claims)).to.be.within(5_000, 6_600);
          expect([areMine(await claims), owned?.lost.aborted]).to.deep.equal([[true], true]);
        },
        { count: 5 },
      ));

  it('keeps its names through a short pause, after a claimant that cannot reach it has had an old copy', () =>
    amongOwners(async (nodes) => {
      const [claimant, host, successor] = nodes.byDistance().reverse() as [string, string, string];
      const [first] = await nodes.claimAll(host, namesOf(2));
      await nodes.get(claimant).find({ name: 'cart-0' });
      await first?.release();
      await nodes.claim(successor);
      nodes.network.partition([claimant], [host]);
      // The pause makes the claimant's find late, so it probes the host that it remembers.
      nodes.runtime.setTimer(600, nodes.network.startProcess(successor).pause());
      expect((await nodes.claim(claimant)).isMine).to.equal(false);
      await nodes.runtime.sleep(10_000);
      nodes.runtime.setTimer(4_500, nodes.network.startProcess(host).pause());
      expect(areMine(await nodes.claimAll(claimant, ['cart-1']))).to.deep.equal([false]);
    }));

  it('outlives no lease, although a claimant has long been probing it for a name without one', () =>
    amongOwners(
      async (nodes) => {
        const leased = await nodes.claim('node-1', { leaseMs: 20_000 });
        await nodes.claimAll('node-1', ['plain']);
        nodes.network.partition(['node-2'], ['node-1']);
        nodes.runtime.setTimer(4_000, nodes.network.startProcess('node-1').pause());
        await nodes.claimAll('node-2', ['plain'], { timeoutMs: 3_500 }).catch(() => {});
        await nodes.runtime.sleep(22_000);
        nodes.cutOff('node-1');
        expect([(await nodes.claim('node-2')).isMine, leased.lost.aborted]).to.deep.equal([true, true]);
      },
      { count: 5 },
    ));

  it('is judged once for all its ids, and delays no other claim', () =>
    amongOwners(async (nodes) => {
      const many = namesOf(600);
      await nodes.claimAll('node-1', many);
      nodes.kill('node-1');
      const claims = nodes.claimAll('node-2', many.slice(1));
      const tookMs = nodes.msOf(claims);
      await nodes.runtime.sleep(2_000);
      expect(await nodes.msOf(nodes.claimAll('node-2', ['order-1']))).to.be.below(100);
      expect(await tookMs).to.be.within(5_000, 7_000);
      expect(areMine(await claims)).to.deep.equal([true]);
      expect(await nodes.msOf(nodes.claim('node-2'))).to.be.below(500);
    }));

  it('loses the reservations of its unfinished claims before the deadline of other claims', () =>
    amongOwners(
      async (nodes) => {
        const many = namesOf(300);
        nodes.claimAll('node-1', many).catch(() => {});
        await nodes.runtime.sleep(3);
        const resume = nodes.network.startProcess('node-1').pause();
        expect(await nodes.msOf(nodes.claimAll('node-2', many)).finally(resume)).to.be.below(11_000);
      },
      { count: 6 },
    ));

  it('is not taken for dead by a claimant that was paused itself', () =>
    amongOwners(async (nodes) => {
      await nodes.claim('node-1');
      const resumeOwner = nodes.network.startProcess('node-1').pause();
      const rival = nodes.claim('node-2', { timeoutMs: 30_000 });
      await nodes.runtime.sleep(2_000);
      const resumeRival = nodes.network.startProcess('node-2').pause();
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
      await nodes.claimAll('node-1', names);
      nodes.kill('node-1');
      const taken = await nodes.claimAll('node-2', names);
      await Promise.all(taken.map(({ release }) => release()));
      expect(await nodes.ownersSeenBy('node-3', names)).to.deep.equal([undefined]);
      expect(await nodes.msOf(nodes.claimAll('node-4', names))).to.be.below(500);
    }));

  it('frees the name for a former holder, too, which still has the dead copy', () =>
    amongOwners(
      async (nodes) => {
        await nodes.claimAll('node-1', names);
        await Promise.all(nodes.range(4, 30).map((host) => nodes.start(host)));
        await nodes.runtime.sleep(20_000);
        nodes.kill('node-1');
        const taken = await nodes.claimAll('node-20', names);
        await Promise.all(taken.map(({ release }) => release()));
        const waits = await Promise.all(names.map((name) => nodes.msOf(nodes.claimAll('node-2', [name]))));
        expect(Math.max(...waits)).to.be.below(2_000);
      },
      { count: 4 },
    ));

  for (const hasEnded of [false, true])
    it(`ends the claims of an owner that returns, whom the arbiter prefers${hasEnded ? ', after the successor has ended' : ''}`, () =>
      amongOwners(
        async (nodes) => {
          const first = await nodes.claimAll('node-1', names);
          const heal = nodes.cutOff('node-1');
          const second = await nodes.claimAll('node-2', names);
          if (hasEnded) await Promise.all(second.map(({ release }) => release()));
          heal();
          await nodes.runtime.sleep(15_000);
          expect([areLost(first), areLost(second)]).to.deep.equal([[true], [hasEnded]]);
          expect(await nodes.ownersSeenBy('node-1', names)).to.deep.equal([hasEnded ? undefined : 'node-2']);
        },
        { arbiter },
      ));

  it('yields to a host that has registered the name, if the arbiter prefers that', () =>
    amongOwners(
      async (nodes) => {
        await nodes.get('node-1').register({ name: 'cart-0', data: 'node-1' });
        const heal = nodes.cutOff('node-1');
        const successor = await nodes.claim('node-2');
        heal();
        await nodes.runtime.sleep(15_000);
        expect([successor.isMine, successor.lost.aborted]).to.deep.equal([true, true]);
        expect(await nodes.ownersSeenBy('node-3')).to.deep.equal(['node-1']);
      },
      { arbiter },
    ));
});
