// @slow

import { expect } from 'chai';
import { signed } from '../../../arbiters/signed.js';
import { joinCluster } from '../../../src/cluster/index.js';
import { Identity } from '../../../src/index.js';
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
  withKey,
} from '../../support/owners.js';
import type { SimulatedGroup } from '../../support/simulated-group.js';

const names = namesOf(10);

/** Claims each name again and again, for that time. Resolves to how many it has won. */
async function winsOf(nodes: SimulatedGroup, host: string, ms: number): Promise<number> {
  const until = nodes.runtime.now() + ms;
  const keepClaiming = async (name: string, i: number) => {
    for (await nodes.runtime.sleep(100 * i); nodes.runtime.now() < until; await nodes.runtime.sleep(500)) {
      const [claim] = await claimAll(nodes, host, [name]).catch(() => []);
      if (claim?.isMine) return true;
    }
    return false;
  };
  return (await Promise.all(names.map(keepClaiming))).filter(Boolean).length;
}

async function joinAll(nodes: SimulatedGroup): Promise<void> {
  await Promise.all(nodes.all.map((node) => joinCluster(node)));
  await nodes.runtime.sleep(10_000);
}

describe('an owner with a lease on the larger side of a partition', () => {
  for (const replicas of [3, 20])
    it(`keeps its names, although the other members have declared it dead, with ${replicas} replicas`, () =>
      amongOwners(
        async (nodes) => {
          await joinAll(nodes);
          const owned = await claimAll(nodes, 'node-0', names, { leaseMs: 5_000 });
          nodes.runtime.setTimer(25_000, nodes.cutOff(['node-3', 'node-4']));
          expect([await winsOf(nodes, 'node-4', 35_000), areLost(owned)]).to.deep.equal([0, [false]]);
        },
        { count: 5, replicas },
      ));

  for (const cutMs of [9_000, 14_000, 19_000, 25_000])
    it(`keeps them at the end of a partition of ${cutMs} ms, at which a rival has been waiting`, () =>
      amongOwners(
        async (nodes) => {
          const owned = await claimAll(nodes, 'node-0', names, { leaseMs: 5_000 });
          nodes.runtime.setTimer(cutMs, nodes.cutOff(['node-2', 'node-3']));
          expect([await winsOf(nodes, 'node-3', cutMs + 10_000), areLost(owned)]).to.deep.equal([0, [false]]);
        },
        { count: 4 },
      ));
});

describe('an owner with a lease that reaches most nodes', () => {
  it('keeps its names, although its links to the claimant and to their holders are broken', () =>
    amongOwners(
      async (nodes) => {
        const many = namesOf(100);
        const owned = await claimAll(nodes, 'node-0', many, { leaseMs: 5_000 });
        nodes.runtime.setTimer(25_000, nodes.cutOff('node-0', { from: hostRange(1, 4) }));
        await nodes.runtime.sleep(1_000);
        const rivals = await claimAll(nodes, 'node-1', many, { timeoutMs: 60_000 });
        expect([areMine(rivals), areLost(owned)]).to.deep.equal([[false], [false]]);
      },
      { count: 7 },
    ));
});

describe('a signed owner', () => {
  it('keeps its names if only the claimant, which is a holder, does not reach it', () =>
    amongOwners(
      async (nodes) => {
        const identity = new Identity(new Uint8Array(32).fill(7));
        for (const host of ['a', 'b', 'c'])
          await nodes.start(host, host === 'a' ? [] : ['a'], signed({ identity }));
        await claimAll(nodes, 'a', names);
        nodes.cutOff('a', { from: ['b'] });
        expect(await winsOf(nodes, 'b', 20_000)).to.equal(0);
      },
      { count: 0 },
    ));
});

describe('a claimant that has been on the smaller side of a partition', () => {
  it('does not take the names that the other side has won with a single holder', () =>
    amongOwners(
      async (nodes) => {
        const many = namesOf(100);
        const claimAt = (host: string, name: string) => claimAll(nodes, host, [name], { timeoutMs: 30_000 });
        nodes.runtime.setTimer(14_000, nodes.cutOff(['node-3', 'node-4']));
        const race = async (name: string, i: number) => {
          await nodes.runtime.sleep(8_000 + 66 * i);
          return (await Promise.all([claimAt('node-0', name), claimAt('node-3', name)])).flat();
        };
        const won = (await Promise.all(many.map(race))).flat().filter(({ isMine }) => isMine);
        expect([won.length, areLost(won)]).to.deep.equal([many.length, [false]]);
      },
      { count: 5 },
    ));

  it('waits for the whole lease of an owner that pauses when the partition ends', () =>
    amongOwners(
      async (nodes) => {
        const owned = await claimAll(nodes, 'node-0', names, { leaseMs: 15_000 });
        const heal = nodes.cutOff(['node-3', 'node-4']);
        const wins = winsOf(nodes, 'node-3', 29_000);
        await nodes.runtime.sleep(19_000);
        heal();
        nodes.runtime.setTimer(6_000, nodes.pause('node-0'));
        expect([await wins, areLost(owned)]).to.deep.equal([0, [false]]);
      },
      { count: 5 },
    ));
});

describe('a member that its cluster has declared dead', () => {
  it('keeps its names for the time of its lease', () =>
    amongOwners(
      async (nodes) => {
        await joinAll(nodes);
        const owned = await claimAll(nodes, 'node-1', names, { leaseMs: 30_000 });
        nodes.runtime.setTimer(22_000, nodes.pause('node-1'));
        await nodes.runtime.sleep(12_000);
        expect([await winsOf(nodes, 'node-2', 15_000), areLost(owned)]).to.deep.equal([0, [false]]);
      },
      { count: 5 },
    ));

  it('loses its names after one lease, if it was killed just before the claims', () =>
    amongOwners(
      async (nodes) => {
        await joinAll(nodes);
        await claimAll(nodes, 'node-1', names, { leaseMs: 5_000 });
        await nodes.runtime.sleep(2_000);
        nodes.kill('node-1');
        expect(await nodes.msOf(claimAll(nodes, 'node-2', names))).to.be.within(5_000, 7_000);
      },
      { count: 7 },
    ));

  it('blocks no claim if it was killed, even with most other members', () =>
    amongOwners(
      async (nodes) => {
        await joinAll(nodes);
        for (const host of hostRange(2, 5)) nodes.kill(host);
        await nodes.runtime.sleep(15_000);
        expect(areMine(await claimAll(nodes, 'node-1', names, { timeoutMs: 2_000 }))).to.deep.equal([true]);
      },
      { count: 5, replicas: 20 },
    ));
});

describe('an owner that only dials', () => {
  it('is found by the larger group that its only relay has joined', () =>
    amongOwners(
      async (nodes) => {
        const loner = await nodes.start('loner', [], { expect: 1 });
        await nodes.start('client', ['loner'], { listen: false });
        await claimAll(nodes, 'client', names, { leaseMs: 5_000 });
        // By now the client has stopped polling its seed.
        await nodes.runtime.sleep(90_000);
        loner.add(nodes.get('node-0').contact);
        await nodes.runtime.sleep(35_000);
        expect(await ownersSeenBy(nodes, 'node-1', names)).to.deep.equal(['client']);
        expect(areMine(await claimAll(nodes, 'node-2', names))).to.deep.equal([false]);
      },
      { k: 4, count: 30 },
    ));

  it('stops before its successor starts, if it is cut off soon after the group has grown', () =>
    amongOwners(
      async (nodes) => {
        await nodes.start('client', ['node-0'], { listen: false });
        const owned = await claimAll(nodes, 'client', names, { leaseMs: 5_000 });
        await Promise.all(hostRange(3, 7).map((host) => nodes.start(host, ['node-0'])));
        await nodes.runtime.sleep(2_000);
        nodes.cutOff(['client', ...hostRange(0, 3)]);
        await nodes.runtime.sleep(5_000);
        expect(areLost(owned)).to.deep.equal([true]);
      },
      { count: 3 },
    ));

  for (const [before, after] of [
    [1, 3],
    [3, 7],
  ] as const)
    it(`wins nothing on the smaller side, although it knows only ${before} of the ${after} nodes`, () =>
      amongOwners(
        async (nodes) => {
          await nodes.start('client', ['node-0'], { listen: false });
          await nodes.runtime.sleep(90_000);
          await Promise.all(hostRange(before, after).map((host) => nodes.start(host, ['node-0'])));
          await claimAll(nodes, `node-${before}`, names, { leaseMs: 5_000 });
          nodes.cutOff(['client', ...hostRange(0, before)]);
          // Their own claims make the old nodes notice the partition, so they stop naming the new ones.
          await Promise.all(hostRange(0, before).map((host) => winsOf(nodes, host, 1_000)));
          const claims = names.map((name) => claimAll(nodes, 'client', [name], { timeoutMs: 12_000 }));
          for (const claim of await Promise.allSettled(claims))
            expect(claim.status === 'fulfilled' && areMine(claim.value)[0]).to.equal(false);
        },
        { count: before, replicas: 20 },
      ));

  it('cannot claim through a relay that has yet to reach its own seeds', () =>
    amongOwners(
      async (nodes) => {
        await claimAll(nodes, 'node-1', names);
        const heal = nodes.cutOff(['loner', 'client'], { from: [...nodes.byName.keys()] });
        expect((await nodes.start('loner', ['node-0'])).state).to.equal('isolated');
        await nodes.start('client', ['loner'], { listen: false });
        await expectCode(claimAt(nodes, 'client'), 'ERR_CLAIM_UNDECIDED');
        heal();
        await nodes.runtime.sleep(30_000);
        expect(areMine(await claimAll(nodes, 'client', names))).to.deep.equal([false]);
        expect(areMine(await claimAll(nodes, 'client', ['order-1']))).to.deep.equal([true]);
      },
      { count: 4 },
    ));

  it('keeps its names through a quick deploy that replaces all its relays', () =>
    amongOwners(
      async (nodes) => {
        await nodes.start('page', ['node-0'], { listen: false });
        const owned = await claimAll(nodes, 'page', names, { leaseMs: 5_000 });
        const wins = winsOf(nodes, 'node-0', 20_000);
        for (const host of hostRange(1, 8)) {
          await nodes.start(`new-${host}`, ['node-0']);
          await nodes.take(host).close();
        }
        expect(await ownersSeenBy(nodes, 'node-0', names)).not.to.include(undefined);
        expect([await wins, areLost(owned)]).to.deep.equal([0, [false]]);
      },
      { count: 8 },
    ));

  it('keeps its lease while its relays restart in turn with their keys', () =>
    amongOwners(
      async (nodes) => {
        const relays = ['a', 'b', 'c'];
        const start = (relay: string) =>
          nodes.start(
            relay,
            [...nodes.byName.keys()].filter((name) => name !== 'page'),
            withKey(relays.indexOf(relay)),
          );
        for (const relay of relays) await start(relay);
        await nodes.take('node-0').close();
        await nodes.start('page', relays, { listen: false });
        const owned = await claimAll(nodes, 'page', names, { leaseMs: 2_000 });
        for (const relay of [...relays, ...relays, ...relays]) {
          await nodes.take(relay).close();
          await nodes.runtime.sleep(300);
          expect(
            await (await start(relay)).find({ name: 'cart-0' }, { fresh: true, alive: true }),
          ).to.include({ data: 'page' });
        }
        expect(areLost(owned)).to.deep.equal([false]);
      },
      { count: 1 },
    ));

  it('is found alive at the moment at which all its relays have closed', () =>
    amongOwners(
      async (nodes) => {
        await nodes.start('page', ['node-0'], { listen: false });
        await claimAll(nodes, 'page', names);
        await Promise.all(hostRange(8, 16).map((host) => nodes.start(host, ['node-0'])));
        await nodes.runtime.sleep(2_000);
        await Promise.all(hostRange(0, 8).map((host) => nodes.take(host).close()));
        const finds = names.map((name) => nodes.get('node-9').find({ name }, { fresh: true, alive: true }));
        expect(await Promise.all(finds)).not.to.include(undefined);
      },
      { count: 8 },
    ));

  it('keeps its names when its relays and most holders close together, twice', () =>
    amongOwners(
      async (nodes) => {
        await nodes.start('page', ['node-0'], { listen: false });
        const owned = await claimAll(nodes, 'page', names, { leaseMs: 5_000 });
        const wins = winsOf(nodes, 'node-0', 20_000);
        for (const first of [1, 6]) {
          await Promise.all(hostRange(first, first + 5).map((host) => nodes.take(host).close()));
          await nodes.runtime.sleep(1_500);
          await Promise.all(hostRange(first + 6, first + 11).map((host) => nodes.start(host, ['node-0'])));
          await nodes.runtime.sleep(1_500);
        }
        expect([await wins, areLost(owned)]).to.deep.equal([0, [false]]);
      },
      { count: 7 },
    ));

  it('stops before a successor starts, if a short cut has ended its sessions with its relays', () =>
    amongOwners(
      async (nodes) => {
        await nodes.start('page', ['node-0'], { listen: false });
        const first = await claimAt(nodes, 'page', { leaseMs: 5_000 });
        nodes.runtime.setTimer(2_500, nodes.cutOff('page'));
        const second = await claimAt(nodes, 'node-1');
        expect(second.isMine && !first.lost.aborted).to.equal(false);
      },
      { count: 5 },
    ));
});
