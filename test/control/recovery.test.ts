// @slow
// The recoveries of docs/CONTROL.md, step by step, in virtual time.

import { expect } from 'chai';
import { certifier } from '../../src/cluster/control/certificate.js';
import { UNCONFIRMED } from '../../src/cluster/directory/control-origin.js';
import type { Cluster } from '../../src/cluster/index.js';
import { type ControlBackend, copyLog } from '../../src/control/index.js';
import { count } from '../support/clusters.js';
import { StoreInMemory } from '../support/directory-members.js';
import { expectCode } from '../support/expect-code.js';
import { MANUAL, type Recovering, recovering } from '../support/recovering-clusters.js';
import { ControlStore } from '../support/simulated-control-store.js';
import { sized } from '../support/size.js';

/** No member has the controller as its seed. */
const chained = (name: string) => [name === 'b' ? 'a' : 'b'];
const termsOf = (cluster: Cluster) => cluster.orders().map(({ term }) => term);

async function withoutSeedController(world: Recovering) {
  await world.begin('abcd', MANUAL, chained);
  world.group.get('b').setSeeds(['memory://c:1']);
}

describe('a controller that returns with a new key', () => {
  it(
    'is a member within 15 s, although it is not a seed and joins are manual',
    recovering(async (world) => {
      await withoutSeedController(world);
      await world.stop('a');
      world.newKey('a');
      await world.lead('a', ['c'], MANUAL);
      await world.expectOne('abcd', 15_000);
      expect(world.member('b').control.epoch).to.equal(1);
    }),
  );

  it(
    'is found within 15 s by members that have it as their seed, if it has no seeds',
    recovering(async (world) => {
      await world.begin('abc', MANUAL);
      await world.stop('a');
      await world.runtime.sleep(sized(90_000, 300_000));
      world.newKey('a');
      await world.lead('a', [], MANUAL);
      await world.expectOne('abc', 15_000);
    }),
  );

  it(
    'begins with an empty store, although the former one was lost right after an admission',
    recovering(async (world) => {
      const control = await world.begin('a', MANUAL);
      await world.join('b', ['a']);
      await control.approve(world.idOf('b'));
      await world.runtime.sleep(100);
      await world.stop('a');
      world.newKey('a');
      await world.lead('a', [], MANUAL, { on: new ControlStore(world.runtime) });
      await world.until(['a'], ({ control }) => control.state === 'normal', 20_000);
      expect(world.member('a').control.leader).to.equal(world.idOf('a'));
    }),
  );

  it(
    'needs no approval while another controller leads',
    recovering(async (world) => {
      await world.begin('ab', MANUAL);
      await world.lead('c', ['b'], MANUAL);
      await world.expectOne('abc');
    }),
  );
});

describe('controllers with manual joins that start together', () => {
  it(
    'begin one control plane in their store',
    recovering(async (world) => {
      await Promise.all([...'abc'].map((name) => world.lead(name, [...'abc'.replace(name, '')], MANUAL)));
      await world.expectOne('abc', 10_000);
    }),
  );
});

describe('a controller that is the only member', () => {
  it(
    'is a member after its restart, although only a removed controller answers',
    recovering(async (world) => {
      const control = await world.begin('a', MANUAL);
      await world.lead('b', ['a'], MANUAL);
      await world.expectOne('ab');
      await control.remove(world.idOf('b'));
      await world.runtime.sleep(20_000);
      await world.stop('a');
      await world.lead('a', ['b'], MANUAL);
      await world.expectOne('a');
    }),
  );
});

describe('a controller whose membership has ended', () => {
  it(
    'is a member again within 15 s, after the other controller has died',
    recovering(async (world) => {
      await world.begin('acd');
      await world.lead('b', ['a']);
      await world.group.get('a').close();
      await world.until(['c'], ({ control }) => control.members === 3);
      await world.stop('b');
      await world.lead('a', ['c']);
      await world.expectOne('acd', 15_000);
    }),
  );

  it(
    'stays out if it is denied, until it approves itself',
    recovering(async (world) => {
      const a = await world.begin('ac');
      const b = await world.lead('b', ['c']);
      await a.deny(world.idOf('b'));
      await world.until(['b'], ({ control }) => control.state === 'refused');
      await world.stop('a');
      await world.runtime.sleep(60_000);
      expect(count(world.member('c'), 'alive')).to.equal(1);
      expect(b.log?.cause).to.include('disgover control approve');
      await b.approve(world.idOf('b'));
      await world.expectOne('bc');
    }),
  );
});

describe('a member that returns with stored decisions', () => {
  it(
    'lists at once the registrations of members that were admitted meanwhile',
    recovering(async (world) => {
      const store = new StoreInMemory();
      await world.begin('a');
      await world.join('b', ['a'], { store });
      await world.expectOne('ab');
      await world.stop('b');
      for (const name of 'cde')
        await (await world.join(name, ['a'])).services.register('web', { data: { port: 80 } });
      await world.runtime.sleep(5_000);
      await world.join('b', ['a'], { store });
      await world.until(['b'], (cluster) => count(cluster, 'alive') === 5);
      await world.until(['b'], ({ services }) => services.find('web').length === 3, 500);
    }),
  );

  for (const order of ['cb', 'bc'])
    it(
      `stays a member without a controller, beside a node that has missed its own removal: order ${order}`,
      recovering(async (world) => {
        const stores = new Map([...'bc'].map((name) => [name, new StoreInMemory()]));
        const start = (name: string) =>
          world.join(name, [...'abc'.replace(name, '')], {
            store: stores.get(name) as StoreInMemory,
            requireControl: true,
          });
        const control = await world.begin('a');
        for (const name of 'bc') await start(name);
        await world.expectOne('abc');
        await world.stop('c');
        await control.remove(world.idOf('c'));
        await world.expectOne('ab');
        await world.stop('ab');
        for (const name of order) await start(name);
        await world.runtime.sleep(30_000);
        expect(world.member('b').control.state).to.equal('degraded');
        expect(count(world.member('b'), 'alive')).to.equal(1);
        await world.lead('a', ['b']);
        await world.expectOne('ab');
        expect(world.member('c').control.state).to.equal('refused');
      }),
    );
});

describe('an approval', () => {
  it(
    'outlasts the membership and a compaction, until the node is denied',
    recovering(async (world) => {
      const control = await world.begin('ab', MANUAL);
      await world.group.get('b').close();
      await world.runtime.sleep(20_000);
      expect(world.member('a').control.members).to.equal(1);
      await control.log?.compact(0);
      await world.stop('a');
      await world.lead('a', [], MANUAL);
      await world.join('b', ['a']);
      await world.expectOne('ab');
      await world.controllers.get('a')?.deny(world.idOf('b'));
      await world.until(['b'], ({ control }) => control.state === 'refused');
      expect(world.member('b').control.cause).to.include(`disgover control approve ${world.idOf('b')}`);
    }),
  );

  it(
    'is given to the members that were admitted before joins became manual',
    recovering(async (world) => {
      await world.join('b');
      await world.lead('a', ['b']);
      await world.expectOne('ab');
      await world.stop('a');
      await world.lead('a', ['b'], MANUAL);
      await world.expectOne('ab');
      await world.group.get('b').close();
      await world.until(['a'], ({ control }) => control.members === 1);
      await world.join('b', ['a']);
      await world.expectOne('ab');
    }),
  );

  for (const who of ['controller', 'node', 'node, which starts just after it'])
    it(
      `is needed by a node that runs before the control plane begins, with a seed at the ${who}`,
      recovering(async (world) => {
        const isOwn = who === 'controller';
        if (!who.includes('after')) await world.join('b', isOwn ? [] : ['a']);
        const leading = world.lead('a', isOwn ? ['b'] : [], MANUAL);
        await world.runtime.sleep(500);
        if (who.includes('after')) await world.join('b', ['a']);
        const control = await leading;
        await world.until(['a'], ({ guests }) => guests.length === 1, 15_000);
        await world.until(['b'], ({ control }) => control.state === 'guest', 1_000);
        await control.approve(world.idOf('b'));
        await world.expectOne('ab');
      }),
    );

  it(
    'is not given to a member that a rule has admitted',
    recovering(async (world) => {
      let isAllowed = true;
      await world.lead('a', [], { admit: () => isAllowed });
      await world.join('b', ['a']);
      await world.expectOne('ab');
      await world.group.get('b').close();
      await world.until(['a'], ({ control }) => control.members === 1);
      isAllowed = false;
      await expectCode(world.join('b', ['a']), 'ERR_NOT_ADMITTED');
    }),
  );
});

describe('members that never return from a stop of the whole cluster', () => {
  it(
    'are replaced as heralds after a minute, and lose their membership after ten',
    recovering(async (world) => {
      await world.begin('abcdef');
      await world.stop('abcdef');
      for (const name of 'abc') world.newKey(name);
      await world.lead('a');
      for (const name of 'bc') await world.join(name, ['a']);
      await world.runtime.sleep(60_000);
      const running = [...'abc'].map((name) => world.idOf(name));
      const orders = world.member('b').orders();
      expect(running).to.include.members(orders.map(({ herald }) => herald?.id));
      expect(orders.flatMap(({ shards }) => shards)).to.have.length(64);
      await world.runtime.sleep(540_000);
      await world.until([...'abc'], ({ control }) => control.members === 3, 60_000);
    }),
  );
});

describe('a controller that is cut off from all members', () => {
  it(
    'replaces no herald',
    recovering(async (world) => {
      await world.begin('abcdefghi');
      const before = world.member('b').orders();
      const heal = world.group.cutOff('a', { from: [...'bcdefghi'] });
      await world.runtime.sleep(sized(90_000, 300_000));
      expect(world.member('b').control.state).to.equal('degraded');
      heal();
      await world.expectOne('abcdefghi');
      expect(world.member('b').orders()).to.deep.equal(before);
    }),
  );
});

describe('a restored backup', () => {
  for (const how of ['under a running controller', 'while the controller is stopped', 'with a new key'])
    it(
      `begins a higher epoch each time, and keeps the running members: ${how}`,
      recovering(async (world) => {
        await world.begin('abc', MANUAL);
        const backup = world.store.backup();
        let names = 'abc';
        for (const [i, name] of [...'de'].entries()) {
          await world.controllers.get('a')?.approve(world.idOf(name));
          await world.join(name, ['b']);
          names += name;
          await world.expectOne(names);
          const highest = Math.max(...termsOf(world.member('b')));
          if (!how.includes('running')) await world.stop('a');
          world.store.restore(backup);
          if (how.includes('key')) world.newKey('a');
          if (!how.includes('running')) await world.lead('a', ['b'], MANUAL);
          await world.until(['b'], ({ control }) => control.epoch === 2 + i, 30_000);
          await world.expectOne(names);
          expect(Math.min(...termsOf(world.member('b')))).to.be.above(highest);
        }
        await world.controllers.get('a')?.deny(world.idOf('c'));
        await world.expectOne('abde');
      }),
    );

  it(
    'keeps the members that were approved after it, and admits no stranger and no refused node',
    recovering(async (world) => {
      const first = await world.begin('a', MANUAL);
      const backup = world.store.backup();
      for (const name of 'bcde') {
        await first.approve(world.idOf(name));
        await world.join(name, ['a']);
      }
      await world.join('s', ['a']);
      await world.expectOne('abcde');
      await first.deny(world.idOf('e'));
      await world.until(['e'], ({ control }) => control.state === 'refused');
      await world.stop('a');
      world.store.restore(backup);
      await world.lead('a', [], MANUAL);
      await world.expectOne('abcd', 15_000);
      expect(world.member('a').control).to.include({ epoch: 2, members: 4 });
    }),
  );

  it(
    'is the only reason to accept a receipt, and only the receipt of that node from that store',
    recovering(async (world) => {
      const control = await world.begin('ab', MANUAL);
      const [node, member] = [world.idOf('x'), 99];
      const certify = certifier(control.log?.secret as string);
      const standingOf = async (admitted: unknown) =>
        (await control.decide({ node, roles: [] }, undefined, admitted))?.standing;
      const foreign = certifier(`${'A'.repeat(43)}=`)(node, member);
      for (const receipt of [undefined, 'text', foreign, certify(world.idOf('b'), member), certify(node, 98)])
        expect(await standingOf({ member, receipt })).to.equal('guest');
      expect(await standingOf({ member, receipt: certify(node, member) })).to.equal('member');
      const logged = (await control.entries()).find((entry) => entry.type === 'join' && entry.node === node);
      const number = logged?.number as number;
      await control.log?.append(() => ({ type: 'leave', member: number }));
      expect(await standingOf({ member: number, receipt: certify(node, number) })).to.equal('guest');
      await control.deny(node);
      expect(await standingOf({ member, receipt: certify(node, member) })).to.equal('refused');
    }),
  );

  for (const name of ['a', 'b'])
    it(
      `gets a denial that is repeated at once, at the controller ${name}`,
      recovering(async (world) => {
        const a = await world.begin('ac');
        await world.lead('b', ['a']);
        const backup = world.store.backup();
        await a.deny(world.idOf('c'));
        await world.expectOne('ab');
        // The controllers hear of the restore only when their watches connect again.
        for (const host of 'ab') world.store.cutOff.add(host);
        world.store.restore(backup);
        await world.runtime.sleep(10);
        world.store.cutOff.clear();
        await world.controllers.get(name)?.deny(world.idOf('c'));
        await world.runtime.sleep(20_000);
        expect(a.log?.decided.denied.has(world.idOf('c'))).to.equal(true);
        await world.expectOne('ab');
      }),
    );

  it(
    'is noticed by members that never missed the controller, which has no seeds',
    recovering(async (world) => {
      await world.begin('abc');
      await world.stop('a');
      const backup = world.store.backup();
      await (await world.lead('a', ['b'])).approve(world.idOf('lost'));
      await world.expectOne('abc');
      await world.stop('a');
      world.store.restore(backup);
      const second = await world.lead('a');
      await world.runtime.sleep(100);
      for (const name of 'vwxyz') void second.deny(world.idOf(name));
      await world.until(['b'], ({ control }) => control.epoch === 2, 15_000);
      await world.expectOne('abc');
      expect(world.member('b').control.members).to.equal(3);
    }),
  );

  it(
    'is noticed by members that were cut off until the log had grown past them',
    recovering(async (world) => {
      const first = await world.begin('abc');
      const backup = world.store.backup();
      await first.approve(world.idOf('lost'));
      await world.until([...'bc'], ({ control }) => control.members === 4);
      const heal = world.group.cutOff('a', { from: ['b', 'c'] });
      await world.stop('a');
      world.store.restore(backup);
      const second = await world.lead('a');
      await world.runtime.sleep(60_000);
      for (const name of 'vwxyz') await second.deny(world.idOf(name));
      heal();
      await world.until(['b'], ({ control }) => control.epoch === 2);
      await world.expectOne('abc');
      expect(world.member('b').control.members).to.equal(3);
    }),
  );

  for (const starts of [1, 12])
    it(
      `is noticed by a member that was off, and is killed right after its start: ${starts} in a row`,
      recovering(async (world) => {
        const store = new StoreInMemory();
        const first = await world.begin('a');
        await world.join('c', ['a'], { store });
        await world.expectOne('ac');
        const backup = world.store.backup();
        await first.approve(world.idOf('lost'));
        await world.until(['c'], ({ control }) => control.members === 3);
        const lostTerm = world.member('c').control.term;
        await world.stop('ac');
        world.store.restore(backup);
        const second = await world.lead('a');
        await world.expectOne('a');
        for (let i = 0; i < starts; i++) {
          for (const name of 'vwxyz') await second.deny(world.idOf(`${name}${i}`));
          await world.join('c', ['a'], { store });
          await world.runtime.sleep(1_000);
          await world.stop('c');
        }
        // The member takes a lost entry for the one that names the new leader.
        expect(world.member('c').control).to.include({ epoch: 1, term: lostTerm });
        expect(world.member('a').control.term).not.to.equal(lostTerm);
        await world.join('c', ['a'], { store });
        await world.expectOne('ac');
        expect(world.member('c').control).to.include({
          epoch: 2,
          members: 2,
          term: world.member('a').control.term,
        });
        await world.runtime.sleep(20_000);
        expect([...store.load()].map(({ origin }) => origin)).not.to.include(UNCONFIRMED);
      }),
    );

  it(
    'does not keep a returning member from the registrations of a member that came after it',
    recovering(async (world) => {
      const store = new StoreInMemory();
      const first = await world.begin('a');
      await world.join('b', ['a'], { store });
      await world.expectOne('ab');
      const backup = world.store.backup();
      for (const name of 'uvwxyz') await first.deny(world.idOf(name));
      await world.runtime.sleep(1_000);
      await world.stop('ab');
      world.store.restore(backup);
      await world.lead('a');
      await (await world.join('e', ['a'])).services.register('web', { data: { port: 80 } });
      await world.expectOne('ae');
      await world.join('b', ['a'], { store });
      await world.until(['b'], (cluster) => count(cluster, 'alive') === 3);
      await world.until(['b'], ({ services }) => services.find('web').length === 1, 500);
    }),
  );

  it(
    'is not suspected when a member is killed right after its start',
    recovering(async (world) => {
      const store = new StoreInMemory();
      const control = await world.begin('a');
      for (const name of 'xyz') {
        await world.join('b', ['a'], { store });
        await world.runtime.sleep(1_000);
        await world.stop('b');
        await control.deny(world.idOf(name));
      }
      await world.join('b', ['a'], { store });
      await world.expectOne('ab');
      expect(control.log?.epoch).to.equal(1);
    }),
  );
});

describe('a lost store', () => {
  it(
    'whose keys were deleted is followed by a new cluster',
    recovering(async (world) => {
      await world.begin('abc');
      const store = world.store.connect('operator', world.runtime);
      await store.commit({ deletes: (await store.read('')).entries.map(({ key }) => key) });
      await world.until(['b'], ({ control }) => control.epoch === 2, 15_000);
      await world.expectOne('abc');
    }),
  );

  for (const how of ['under running controllers', 'while the controllers are stopped'])
    it(
      `is followed by a new cluster with all running members: ${how}`,
      recovering(async (world) => {
        await world.begin('acd', MANUAL);
        await world.lead('b', ['a'], MANUAL);
        await world.expectOne('abcd');
        const lost = world.member('c').control.cluster;
        if (how.includes('stopped')) await world.stop('ab');
        world.store.restore();
        if (how.includes('stopped')) for (const name of 'ab') await world.lead(name, ['c'], MANUAL);
        await world.until(['c'], ({ control }) => control.cluster !== lost, 30_000);
        await world.expectOne('abcd');
        expect(world.member('c').control.epoch).to.equal(2);
      }),
    );

  it(
    'is followed by a new cluster after a stop of all, in whichever order they start',
    recovering(async (world) => {
      const stores = new Map([...'abc'].map((name) => [name, new StoreInMemory()]));
      const start = (name: string) => {
        const [store, seeds] = [stores.get(name) as StoreInMemory, [...'abc'.replace(name, '')]];
        return name === 'c' ? world.join(name, seeds, { store }) : world.lead(name, seeds, {}, { store });
      };
      for (const order of ['abc', 'abc', 'cba', 'bca']) {
        world.store.restore();
        for (const name of order) await start(name);
        await world.expectOne('abc');
        await world.stop('abc');
      }
      expect(world.member('c').control.epoch).to.equal(4);
    }),
  );

  it(
    'reaches a member that has missed the new cluster, and starts first after a stop of all',
    recovering(async (world) => {
      const stores = new Map([...'abc'].map((name) => [name, new StoreInMemory()]));
      const start = (name: string) => {
        const [store, seeds] = [stores.get(name) as StoreInMemory, [...'abc'.replace(name, '')]];
        return name === 'a' ? world.lead(name, seeds, {}, { store }) : world.join(name, seeds, { store });
      };
      for (const name of 'abc') await start(name);
      await world.expectOne('abc');
      await world.stop('c');
      await world.runtime.sleep(30_000);
      world.store.restore();
      await world.runtime.sleep(30_000);
      await world.expectOne('ab');
      await world.stop('ab');
      world.store.cutOff.add('a');
      for (const name of 'ca') await Promise.all([start(name), world.runtime.sleep(10_000)]);
      world.store.cutOff.clear();
      await world.expectOne('ac');
    }),
  );

  it(
    'reaches a member that was cut off meanwhile',
    recovering(async (world) => {
      await world.begin('abc');
      const heal = world.group.cutOff('c', { from: ['a', 'b'] });
      world.store.restore();
      await world.runtime.sleep(700_000);
      heal();
      await world.expectOne('abc');
    }),
  );

  for (const seeds of [[], ['b']])
    it(
      `and a lost controller key are repaired by a controller at a seed's address, with the seeds [${seeds}]`,
      recovering(async (world) => {
        await world.begin('abc');
        await world.stop('a');
        await world.runtime.sleep(60_000);
        world.store.restore();
        world.newKey('a');
        await world.lead('a', seeds);
        await world.expectOne('abc');
        expect(world.member('b').control.epoch).to.equal(2);
      }),
    );

  it(
    'and a lost controller key need an operator if the new controller is not a seed',
    recovering(async (world) => {
      await withoutSeedController(world);
      await world.stop('a');
      world.store.restore();
      await world.lead('z', ['c'], MANUAL);
      await world.runtime.sleep(60_000);
      const views = [...'zc'].map((name) => world.member(name).control);
      expect(views.map(({ state }) => state)).to.deep.equal(['guest', 'degraded']);
      for (const { cause } of views) expect(cause).to.include('must be a seed of a member');
      world.group.get('c').setSeeds(['memory://z:1']);
      await world.expectOne('zbcd');
    }),
  );
});

describe('a controller with manual joins whose machine is replaced', () => {
  it(
    'keeps a last member that knows the decisions only from its own store',
    recovering(async (world) => {
      const store = new StoreInMemory();
      const control = await world.begin('a', MANUAL);
      await control.approve(world.idOf('b'));
      await world.join('b', ['a'], { store });
      await world.expectOne('ab');
      await world.stop('ab');
      world.store.restore();
      world.newKey('a');
      await world.join('b', ['a'], { store });
      await world.lead('a', ['b'], MANUAL);
      await world.expectOne('ab');
    }),
  );

  for (const seeds of [[], ['s'], ['s', 'b']])
    for (const offMs of [0, 700, 2_000, 3_000, 5_000, 20_000, 61_000, 200_000])
      it(
        `keeps the members and admits no stranger: seeds [${seeds}], off for ${offMs} ms`,
        recovering(async (world) => {
          await world.begin('abc', MANUAL);
          await world.join('s', ['a']);
          await world.stop('a');
          await world.runtime.sleep(offMs);
          world.store.restore();
          world.newKey('a');
          const control = await world.lead('a', seeds, MANUAL);
          await world.expectOne('abc');
          expect(control.log?.decided.members.size).to.equal(3);
          expect(world.member('s').control.state).to.equal('guest');
          expect(count(world.member('s'), 'alive')).to.equal(1);
        }),
      );
});

describe('a controller with an empty store beside a working control plane', () => {
  it(
    'stays unused when that one ends, until an operator begins an epoch at it',
    recovering(async (world) => {
      await world.begin('ac');
      const b = await world.lead('b', ['a'], {}, { on: new ControlStore(world.runtime) });
      await world.runtime.sleep(15_000);
      expect(world.faults).to.deep.equal(['ERR_NOT_CONTROLLER']);
      await expectCode(b.deny(world.idOf('c')), 'ERR_NOT_CONTROLLER');
      await world.stop('a');
      await world.runtime.sleep(60_000);
      expect(world.member('c').control).to.include({ state: 'degraded', epoch: 1 });
      expect(world.member('c').control.cause).to.include('disgover control epoch');
      expect(await b.newEpoch()).to.equal(2);
      await world.expectOne('bc');
    }),
  );
});

describe('a controller that was cut off while another one took over with an empty store', () => {
  // The seed decides which side dials first after the partition.
  for (const seed of [1, 2, 5, 6, 7])
    it(
      `joins the new cluster, refuses decisions, and does not take over after a restart (seed ${seed})`,
      recovering(async (world) => {
        const old = await world.begin('acd', {}, () => ['a', 'b']);
        const heal = world.group.cutOff('a', { from: [...'bcd'] });
        await world.runtime.sleep(30_000);
        await world.lead('b', ['c'], {}, { on: new ControlStore(world.runtime) });
        await world.expectOne('bcd');
        heal();
        await world.expectOne('bacd');
        await world.runtime.sleep(10_000);
        await expectCode(old.deny(world.idOf('c')), 'ERR_NOT_CONTROLLER');
        expect(world.member('a').control.cause).to.include('another store');
        const { cluster } = world.member('c').control;
        await world.stop('ab');
        await world.lead('a', ['c']);
        await world.runtime.sleep(60_000);
        expect(world.member('c').control).to.include({ state: 'degraded', cluster });
      }, seed),
    );
});

describe('the store that a log was copied from', () => {
  it(
    'does not displace the copy',
    recovering(async (world) => {
      await world.begin('abc');
      await world.stop('a');
      const copy = new ControlStore(world.runtime);
      const [from, to] = [world.store, copy].map((store) => store.connect('a', world.runtime));
      await copyLog(from as ControlBackend, to as ControlBackend, world);
      await world.lead('a', ['b'], {}, { on: copy });
      await world.expectOne('abc');
      await world.stop('a');
      await world.lead('a', ['b']);
      await world.runtime.sleep(60_000);
      expect(world.member('c').control).to.include({ state: 'degraded', epoch: 2 });
      expect(world.faults).to.deep.equal(['ERR_NOT_CONTROLLER']);
    }),
  );
});

describe('a controller with a copy of the store', () => {
  for (const decisions of [0, 1, 9])
    it(
      `and the original agree on one log when the original returns with ${decisions} decisions of its own`,
      recovering(async (world) => {
        const a = await world.begin('acd');
        const copy = new ControlStore(world.runtime);
        copy.restore(world.store.backup());
        const heal = world.group.cutOff('a', { from: [...'bcd'] });
        await world.runtime.sleep(30_000);
        const b = await world.lead('b', ['c'], {}, { on: copy });
        await world.expectOne('bcd');
        await b.approve(world.idOf('x'));
        for (let i = 0; i < decisions; i++) await a.approve(world.idOf(`y${i}`));
        heal();
        await world.runtime.sleep(60_000);
        expect(world.faults).to.deep.equal(['ERR_NOT_CONTROLLER']);
        const used = world.member('a').control.cause === undefined ? a : b;
        await world.expectOne(used === a ? 'abcd' : 'bacd');
        for (const { control } of world.clusters())
          expect([control.leader, control.members]).to.deep.equal([
            used.log?.leader?.node,
            used.log?.decided.members.size,
          ]);
      }),
    );

  it(
    'does not fight with the original for ever',
    recovering(async (world) => {
      const a = await world.begin('ac');
      const copy = new ControlStore(world.runtime);
      copy.restore(world.store.backup());
      await a.deny(world.idOf('x'));
      await world.lead('b', ['a'], {}, { on: copy });
      await world.runtime.sleep(120_000);
      await world.expectOne('abc');
      expect(a.log?.epoch).to.equal(2);
      expect(world.faults).to.deep.equal(['ERR_NOT_CONTROLLER']);
    }),
  );
});

describe('two clusters', () => {
  it(
    'stay apart when one loses its controller, although a member has the controller of the other as its seed',
    recovering(async (world) => {
      await world.lead('x', [], {}, { on: new ControlStore(world.runtime) });
      await world.begin('abc');
      world.group.get('c').setSeeds(['memory://x:1']);
      await world.stop('a');
      await world.runtime.sleep(60_000);
      await world.expectOne('x');
      expect(world.member('x').control).to.include({ epoch: 1, members: 1 });
    }),
  );

  for (const requireControl of [false, true])
    it(
      `stay apart when a member of one gets the address of the other's controller and seed, requireControl: ${requireControl}`,
      recovering(async (world) => {
        await world.begin('abc');
        const other = await world.lead('x', [], {}, { on: new ControlStore(world.runtime) });
        const { cluster } = world.member('b').control;
        await world.stop('a');
        world.newKey('a');
        await world.join('a', ['x'], { requireControl });
        await world.runtime.sleep(60_000);
        await world.expectOne('xa');
        expect(other.log?.decided.members.size).to.equal(2);
        expect(world.member('b').control).to.include({ state: 'degraded', cluster });
        expect(count(world.member('b'), 'alive')).to.equal(2);
      }),
    );
});

describe('newEpoch', () => {
  it(
    'works at a controller that does not lead',
    recovering(async (world) => {
      await world.begin('ac');
      const b = await world.lead('b', ['a']);
      expect([await b.newEpoch(), await b.newEpoch()]).to.deep.equal([2, 3]);
      await world.expectOne('abc');
    }),
  );
});

describe('a full store', () => {
  it(
    'is noticed by the leader when a write of another controller fails',
    recovering(async (world) => {
      await world.begin('ac');
      const b = await world.lead('b', ['a']);
      await world.expectOne('abc');
      world.store.isFull = true;
      await expectCode(b.deny(world.idOf('x')), 'ERR_CONTROL_UNAVAILABLE');
      await world.until(['c'], ({ control }) => control.state === 'degraded', 12_000);
    }),
  );

  it(
    'makes all members degraded with its cause, and a newcomer waits until there is room',
    recovering(async (world) => {
      await world.begin('ac');
      await world.lead('b', ['a']);
      await world.expectOne('abc');
      world.store.isFull = true;
      const d = await world.join('d', ['c']);
      await world.runtime.sleep(15_000);
      expect(world.member('c').control.state).to.equal('degraded');
      expect(world.member('c').control.cause).to.match(/full|space/);
      expect(d.control).to.deep.equal({ state: 'guest', cause: world.member('c').control.cause });
      world.store.isFull = false;
      await world.expectOne('abcd', 10_000);
    }),
  );
});
