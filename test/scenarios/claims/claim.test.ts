import { expect } from 'chai';
import { gSet } from '../../../arbiters/g-set.ts';
import { lastWriteWins } from '../../../arbiters/last-write-wins.ts';
import { signed } from '../../../arbiters/signed.ts';
import { joinCluster } from '../../../src/cluster/index.ts';
import { type Contact, type Disgover, Identity } from '../../../src/index.ts';
import { expectCode } from '../../support/expect-code.ts';
import { fail, OWNER_FAULTS } from '../../support/owner-faults.ts';
import { SimulatedGroup, type StartOptions, WITH_KEEPERS } from '../../support/simulated-group.ts';
import { sizeOf } from '../../support/size-of.ts';

const name = 'cart-42';
const byData = {
  arbiter: (a: Contact | undefined, b: Contact) => (a && String(a.data) >= String(b.data) ? a : b),
};
const owner = new Identity(new Uint8Array(32).fill(7));

function world(options: StartOptions, scenario: (nodes: SimulatedGroup) => Promise<void>, count = 24) {
  const nodes = new SimulatedGroup(1, { replicas: 5, ...WITH_KEEPERS, ...options });
  return nodes.run(async () => {
    // They leave `all`, so that no test chooses one as its victim.
    for (const keeper of await nodes.startKeepers()) nodes.alsoClose(nodes.take(keeper));
    await nodes.startMany(count);
    await nodes.runtime.sleep(40_000);
    await scenario(nodes);
  });
}

async function race(hosts: readonly Disgover[], id = name) {
  const results = await Promise.all(hosts.map((host, data) => host.claim({ name: id, data })));
  const winners = results.filter(({ isMine }) => isMine);
  expect(winners).to.have.length(1);
  for (const { contact, isMine, lost } of results) {
    expect(contact).to.deep.equal(winners[0]?.contact);
    expect(lost.aborted).to.equal(!isMine);
  }
  return winners[0]?.contact;
}

async function found(nodes: SimulatedGroup) {
  const all = await Promise.all(nodes.all.map((node) => node.find({ name })));
  return [...new Set(all.map((contact) => contact?.data))];
}

describe('claim', () => {
  for (const [count, replicas] of [
    [2, 20],
    [3, 3],
    [24, 1],
    [24, 3],
    [24, 20],
  ] as const)
    it(`has one winner in each race among ${count} nodes with ${replicas} replicas${count < 24 || replicas === 3 ? '' : ' @slow'}`, () =>
      world(
        { replicas },
        async (nodes) => {
          for (let i = 0; i < 10; i++) await race(nodes.some(2 + (i % 7)), `cart-${i}`);
          const winner = await race(nodes.some(4));
          expect(await found(nodes)).to.deep.equal([winner?.data]);
        },
        count,
      ));

  it('has one winner among hosts that only dial', () =>
    world({}, async (nodes) => {
      const pages = await Promise.all(
        ['a', 'b', 'c'].map((page) => nodes.start(page, ['node-0'], { listen: false })),
      );
      const winner = await race(pages);
      expect(await nodes.any().ping(winner as Contact)).to.deep.equal(winner);
    }));

  it('has one winner among the members of a cluster, and is free again after an unregister @slow', () =>
    world({}, async (nodes) => {
      await Promise.all(nodes.all.map((node) => joinCluster(node)));
      await nodes.runtime.sleep(5_000);
      const hosts = nodes.some(5);
      const winner = await race(hosts);
      await nodes.runtime.sleep(2_000);
      await hosts[winner?.data as number]?.unregister({ name });
      await race(hosts);
    }));

  it('leaves no registration at a loser', () =>
    world({}, async (nodes) => {
      await race(nodes.some(8));
      await nodes.runtime.sleep(100_000);
      const total = (collection: string) =>
        nodes.all.reduce((sum, node) => sum + sizeOf(node, collection), 0);
      expect([total('registrations'), total('claims')]).to.deep.equal([1, 0]);
    }));

  it('gives the owner its own contact and signal again', () =>
    world({}, async (nodes) => {
      const host = nodes.any();
      const first = await host.claim({ name, data: 1 });
      const second = await host.claim({ name, data: 2 });
      expect(second).to.include({ isMine: true, lost: first.lost });
      expect(second.contact.data).to.equal(1);
    }));

  // Each test needs its own `signed`, which remembers the versions that it has seen.
  for (const [arbiter, optionsOf] of Object.entries({
    'the vector clock': () => ({}),
    'last write wins': () => lastWriteWins(),
    'signed contacts': () => signed({ identity: owner }),
  }))
    for (const fault of 'arbiter' in optionsOf() ? (['paused', 'cut off'] as const) : OWNER_FAULTS)
      it(`takes the id of an owner that is ${fault} after 5 to 10 s, with ${arbiter}${arbiter === 'the vector clock' ? '' : ' @slow'}`, () =>
        world(
          { ...optionsOf(), replicas: 20 },
          async (nodes) => {
            const [old, next] = nodes.some(2) as [Disgover, Disgover];
            const { lost } = await old.claim({ name, data: 'old' });
            const heal = fail(nodes, old, fault);
            const startedAt = nodes.runtime.now();
            const result = await next.claim({ name, data: 'next' });
            expect(nodes.runtime.now() - startedAt).to.be.within(5_000, 10_000);
            expect([result.isMine, ...(await found(nodes))]).to.deep.equal([true, 'next']);
            heal();
            await nodes.runtime.sleep(30_000);
            expect([lost.aborted, result.lost.aborted, ...(await found(nodes))]).to.deep.equal([
              true,
              false,
              'next',
            ]);
          },
          22,
        ));

  it('outranks a dead owner whose young copy the arbiter prefers', () =>
    world(byData, async (nodes) => {
      const [old, next] = nodes.some(2) as [Disgover, Disgover];
      await old.claim({ name, data: 'z' });
      nodes.kill(old);
      expect((await next.claim({ name, data: 'a' })).isMine).to.equal(true);
      expect(await found(nodes)).to.deep.equal(['a']);
    }));

  for (const fault of ['paused', 'cut off'] as const)
    it(`loses to an owner that is ${fault} for 3 s`, () =>
      world({}, async (nodes) => {
        const [old, next] = nodes.some(2) as [Disgover, Disgover];
        await old.claim({ name, data: 'old' });
        nodes.runtime.setTimer(3_000, fail(nodes, old, fault));
        expect((await next.claim({ name, data: 'next' })).contact.data).to.equal('old');
      }));

  it('wins at once after the owner has unregistered, whose signal aborts', () =>
    world({}, async (nodes) => {
      const [old, next] = nodes.some(2) as [Disgover, Disgover];
      const { lost } = await old.claim({ name });
      await old.unregister({ name });
      const startedAt = nodes.runtime.now();
      expect([(await next.claim({ name })).isMine, lost.reason.code]).to.deep.equal([true, 'ERR_CLAIM_LOST']);
      expect(nodes.runtime.now() - startedAt).to.be.below(1_000);
    }));

  it('yields to a running host that has registered the id, but not to one that has crashed', () =>
    world({}, async (nodes) => {
      const [old, next] = nodes.some(2) as [Disgover, Disgover];
      await old.register({ name, data: 'old' });
      expect((await next.claim({ name, data: 'next' })).contact.data).to.equal('old');
      nodes.kill(old);
      expect((await next.claim({ name, data: 'next' })).contact.data).to.equal('next');
    }));

  it('yields to a host that has the id in reserve, behind the contact of an owner that was killed', () =>
    world(byData, async (nodes) => {
      const [former, reserve, next] = nodes.some(3) as [Disgover, Disgover, Disgover];
      await former.claim({ name, data: 2 });
      await reserve.register({ name, data: 1 });
      nodes.kill(former);
      await nodes.runtime.sleep(20_000);
      expect((await next.claim({ name, data: 3 })).contact.data).to.equal(1);
    }));

  it('ends when another host registers the id', () =>
    world({}, async (nodes) => {
      const [old, next] = nodes.some(2) as [Disgover, Disgover];
      const { lost } = await old.claim({ name, data: 'old' });
      await next.register({ name, data: 'next' });
      await nodes.runtime.sleep(1_000);
      expect([lost.aborted, sizeOf(old, 'registrations')]).to.deep.equal([true, 0]);
    }));

  it('rejects at a node that has just been cut off', () =>
    world({}, async (nodes) => {
      const host = nodes.any();
      const heal = fail(nodes, host, 'cut off');
      await expectCode(host.claim({ name }), 'ERR_CLAIM_UNDECIDED');
      expect(sizeOf(host, 'registrations')).to.equal(0);
      heal();
    }));

  it('does not take the signed name of another key, even from a dead owner', () =>
    world(signed({ identity: owner }), async (nodes) => {
      const old = nodes.any();
      const stranger = await nodes.start(
        'stranger',
        ['node-0'],
        signed({ identity: new Identity(new Uint8Array(32)) }),
      );
      await old.claim({ name, data: 'old' });
      expect((await stranger.claim({ name, data: 'stolen' })).isMine).to.equal(false);
      nodes.kill(old);
      await expectCode(stranger.claim({ name, data: 'stolen' }), 'ERR_ID_KEY_MISMATCH');
      expect(await found(nodes)).not.to.include('stolen');
    }));

  for (const count of [4, 24])
    it(`leaves a withdrawn signed name to its key after another key has tried it, among ${count} nodes${count < 24 ? '' : ' @slow'}`, () =>
      world(
        signed({ identity: owner }),
        async (nodes) => {
          const host = nodes.any();
          const key = signed({ identity: new Identity(new Uint8Array(32)) });
          const stranger = await nodes.start('stranger', ['node-0'], key);
          await host.claim({ name });
          await host.unregister({ name });
          await expectCode(stranger.claim({ name }), 'ERR_ID_KEY_MISMATCH');
          await expectCode(stranger.register({ name }), 'ERR_ID_KEY_MISMATCH');
          await stranger.unregister({ name });
          expect((await host.claim({ name, data: 'again' })).isMine).to.equal(true);
          expect(await found(nodes)).to.deep.equal(['again']);
        },
        count,
      ));

  it('loses to the owner just after new nodes have replaced all holders, and a find has it @slow', () =>
    world(
      { replicas: 3 },
      async (nodes) => {
        const [old, next, caller] = nodes.some(3) as [Disgover, Disgover, Disgover];
        const names = Array.from({ length: 30 }, (_, i) => ({ name: `cart-${i}` }));
        await Promise.all(names.map((given) => old.claim(given)));
        await Promise.all(Array.from({ length: 25 }, (_, i) => nodes.start(`new-${i}`, ['node-0'])));
        await nodes.runtime.sleep(500);
        const isKept = async (given: { name: string }) =>
          (await caller.find(given)) !== undefined && !(await next.claim(given)).isMine;
        expect(await Promise.all(names.map(isKept))).not.to.include(false);
      },
      5,
    ));

  it('loses to an owner that only dials, while one of its relays answers', () =>
    world({}, async (nodes) => {
      const old = await nodes.start('old', ['node-0'], { listen: false });
      const { contact } = await old.claim({ name });
      const relays = [contact.transport].flat().map((address) => address?.via);
      const next = nodes.all.find(({ id }) => !relays.includes(id)) as Disgover;
      const hung = nodes.all.filter(({ id }) => relays.slice(0, 2).includes(id));
      const resumes = hung.map((relay) => fail(nodes, relay, 'paused'));
      const { isMine } = await next.claim({ name });
      for (const resume of resumes) resume();
      expect([hung.length, isMine]).to.deep.equal([2, false]);
    }));

  it('stays with a successor that only dials, although the arbiter prefers the owner that is back', () =>
    world(
      byData,
      async (nodes) => {
        const old = await nodes.start('old', ['node-0'], { listen: false });
        const next = await nodes.start('next', ['node-0'], { listen: false });
        const first = await old.claim({ name, data: 'z' });
        const heal = fail(nodes, old, 'cut off');
        const second = await next.claim({ name, data: 'a' });
        await nodes.runtime.sleep(20_000);
        heal();
        await nodes.runtime.sleep(30_000);
        expect([second.isMine, first.lost.aborted, second.lost.aborted]).to.deep.equal([true, true, false]);
      },
      3,
    ));

  it('has its own contact and deadline beside an earlier call for the id', () =>
    world({}, async (nodes) => {
      const [host, next] = nodes.some(2) as [Disgover, Disgover];
      const stop = new AbortController();
      const aborted = host.claim({ name, data: 'aborted' }, { signal: stop.signal }).catch(() => {});
      const wanted = host.claim({ name, data: 'wanted' });
      stop.abort();
      expect([await aborted, (await wanted).contact.data]).to.deep.equal([undefined, 'wanted']);
      nodes.kill(host);
      const claimWithin = (timeoutMs: number) =>
        next.claim({ name }, { timeoutMs }).catch(({ code }) => code);
      const [early, late, soonest] = await Promise.all([2_000, 20_000, 1_000].map(claimWithin));
      expect([early, late.isMine, soonest]).to.deep.equal([
        'ERR_CLAIM_UNDECIDED',
        true,
        'ERR_CLAIM_UNDECIDED',
      ]);
    }));

  it('does not share the result of a claim that an unregister has ended', () =>
    world({}, async (nodes) => {
      const host = nodes.any();
      for (let ms = 0; ms < 100; ms += 5) {
        const given = { name: `cart-${ms}` };
        const first = host.claim(given);
        await nodes.runtime.sleep(ms);
        const [, , { lost }] = await Promise.all([first, host.unregister(given), host.claim(given)]);
        expect(lost.aborted, `after ${ms} ms`).to.equal(false);
      }
    }));

  it('wins at once after another claimant has closed', () =>
    world({}, async (nodes) => {
      const [closing, next] = nodes.some(2) as [Disgover, Disgover];
      const cut = closing.claim({ name }).catch(() => {});
      await nodes.runtime.sleep(20);
      await Promise.all([closing.close(), cut]);
      expect((await next.claim({ name }, { timeoutMs: 2_000 })).isMine).to.equal(true);
    }));

  it('does not take a name whose copies full holders have evicted @slow', () =>
    world(
      { replicas: 3, heldBytes: 65_536 },
      async (nodes) => {
        const [old, next, flooder] = nodes.some(3) as [Disgover, Disgover, Disgover];
        const named = (count: number, data: string) =>
          Array.from({ length: count }, (_, i) => ({ name: `${data.length}-${i}`, data }));
        const [owned, flood] = [named(30, ''), named(600, 'x'.repeat(1_000))];
        await Promise.all(owned.map((given) => old.claim(given)));
        await Promise.allSettled(flood.map((given) => flooder.register(given)));
        await Promise.all(flood.map(({ name }) => flooder.unregister({ name })));
        const outcomes = owned.map((given) =>
          next.claim(given).then(
            ({ isMine }) => isMine,
            ({ code }) => code,
          ),
        );
        expect([...new Set(await Promise.all(outcomes))]).to.deep.equal([false]);
      },
      8,
    ));

  it('refuses a name that `find` refuses', () =>
    world(
      {},
      async (nodes) => {
        for (const bad of [42, '', undefined, null, 'x'.repeat(300), '\ud800'] as string[])
          await expectCode(nodes.any().claim({ name: bad }), 'ERR_NAME_WITHOUT_ID');
      },
      3,
    ));

  it('refuses the id of a set', () =>
    world(gSet({ path: 'of', leases: true }), async (nodes) => {
      const [member, host] = nodes.some(2) as [Disgover, Disgover];
      await expectCode(host.claim({ name, data: { of: ['a'] } }), 'ERR_CLAIM_OF_SET');
      await member.register({ name, data: { of: ['b'] } });
      await expectCode(host.claim({ name }), 'ERR_CLAIM_OF_SET');
    }));

  it("rejects with the signal's reason at each moment, and leaves the id free", () =>
    world({}, async (nodes) => {
      const [host, next] = nodes.some(2) as [Disgover, Disgover];
      for (const ms of [0, 15, 30, 45, 60, 80]) {
        const stop = new AbortController();
        nodes.runtime.setTimer(ms, () => stop.abort('stop'));
        const outcome = await host
          .claim({ name: `cart-${ms}` }, { signal: stop.signal })
          .catch((reason) => reason);
        await nodes.runtime.sleep(1_000);
        expect((await next.claim({ name: `cart-${ms}` })).isMine).to.equal(outcome === 'stop');
      }
    }));

  it('lets thousands of calls share requests in a small group @slow', () =>
    world(
      { replicas: 20 },
      async (nodes) => {
        const host = nodes.any();
        const { frames } = nodes.network.counts;
        const results = await Promise.all(
          Array.from({ length: 3_000 }, (_, i) => host.claim({ name: `cart-${i}` })),
        );
        expect(results.every(({ isMine }) => isMine)).to.equal(true);
        expect(nodes.network.counts.frames - frames).to.be.below(3_000);
      },
      3,
    ));
});
