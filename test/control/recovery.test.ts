// @slow
// The recoveries of docs/CONTROL.md, step by step, in virtual time.

import { expect } from 'chai';
import { count } from '../support/clusters.js';
import { StoreInMemory } from '../support/directory-members.js';
import { expectCode } from '../support/expect-code.js';
import { MANUAL, recovering } from '../support/recovering-clusters.js';
import { ControlStore } from '../support/simulated-control-store.js';
import { sized } from '../support/size.js';
import { withoutSeedController } from './chained-seeds.js';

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
