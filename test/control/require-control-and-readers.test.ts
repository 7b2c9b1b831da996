// The options `requireControl` and `readers`, and the contacts of nodes that are not admitted.

import { expect } from 'chai';
import { joinCluster, observeCluster } from '../../src/cluster/index.js';
import { controller } from '../../src/control/index.js';
import { count, listed } from '../support/clusters.js';
import { expectCode } from '../support/expect-code.js';
import { idOf } from '../support/ids.js';
import { MANUAL, recovering } from '../support/recovering-clusters.js';

describe('a member with requireControl', () => {
  it(
    'admits no removed node after a restart without a store, and becomes a member again @slow',
    recovering(async (world) => {
      const control = await world.begin('abx', {}, (name) => [name === 'b' ? 'a' : 'b']);
      world.group.get('a').setSeeds(['memory://b:1']);
      await control.remove(world.idOf('x'));
      await world.stop('bx');
      const heal = world.group.cutOff('a', { from: ['b', 'x'] });
      const b = await world.join('b', [], { requireControl: true });
      await world.group.get('b').register({ id: idOf('inner') });
      const x = await world.join('x', ['b']);
      await world.group.get('x').register({ id: idOf('outer') });
      await world.runtime.sleep(30_000);
      expect([listed(b), listed(x)]).to.deep.equal([['inner'], ['outer']]);
      expect(b.control.state).to.equal('guest');
      expect(b.control.cause).to.include('check the seeds');
      heal();
      await world.expectOne('ab');
      expect(listed(world.member('a'))).to.deep.equal(['inner']);
    }),
  );

  it(
    'waits for a control plane that begins later @slow',
    recovering(async (world) => {
      await world.join('b', ['a'], { requireControl: true });
      await world.join('c', ['a', 'b'], { requireControl: true });
      await world.runtime.sleep(100_000);
      expect(count(world.member('b'), 'alive')).to.equal(1);
      await world.lead('a', [], {}, { requireControl: true });
      await world.expectOne('abc', 10_000);
    }),
  );

  it(
    'refuses a value that is not a boolean',
    recovering(async (world) => {
      await expectCode(world.join('a', [], { requireControl: 'yes' as never }), 'ERR_BAD_OPTION');
    }),
  );
});

describe('a replica that a member has held since before its admission', () => {
  it(
    'is not found if its host is not admitted',
    recovering(async (world) => {
      await world.begin('a');
      await world.group.start('b');
      await (await world.group.start('x', ['b'])).register({ id: idOf('printer') });
      world.group.get('b').setSeeds(['memory://a:1']);
      await world.group.get('b').bootstrap.retry();
      const b = await joinCluster(world.group.get('b'));
      // The other member has been handed the replica, and cannot deny it while its host counts as silent.
      await world.runtime.sleep(40_000);
      expect(b.control.state).to.equal('normal');
      expect(await world.group.get('a').find(idOf('printer'))).to.equal(undefined);
    }),
  );
});

describe('a control plane with readers', () => {
  it(
    'lets a plain node find and observe, but not register',
    recovering(async (world) => {
      await world.begin('ab', { ...MANUAL, readers: true });
      await world.group.get('b').register({ id: idOf('printer') });
      const reader = await world.group.start('r', ['b']);
      expect((await reader.find(idOf('printer')))?.id).to.equal(idOf('printer'));
      const observer = await observeCluster(reader);
      expect(observer?.list().map(({ id }) => id)).to.deep.equal([idOf('printer')]);
      await reader.register({ id: idOf('forged') }).catch(() => {});
      await world.runtime.sleep(5_000);
      expect(reader.snapshot().warnings.map(({ code }) => code)).to.include('ERR_GUEST');
      expect(
        await world.group
          .get('a')
          .find(idOf('forged'))
          .catch(() => undefined),
      ).to.equal(undefined);
      expect(
        world.group
          .get('b')
          .snapshot()
          .nodes.map(({ id }) => id),
      ).to.deep.equal([world.idOf('a')]);
      await world.expectOne('ab');
    }),
  );

  it(
    'tells a plain node why its claim is not decided',
    recovering(async (world) => {
      await world.begin('ab', { ...MANUAL, readers: true });
      const reader = await world.group.start('r', ['b']);
      await expectCode(reader.claim({ name: 'job' }), 'ERR_CLAIM_UNDECIDED');
      expect(reader.snapshot().warnings.map(({ code }) => code)).to.include('ERR_GUEST');
    }),
  );

  it(
    'makes a reader that joins wait for its approval',
    recovering(async (world) => {
      const control = await world.begin('ab', { ...MANUAL, readers: true });
      const node = await world.group.start('c', ['a', 'b']);
      await world.runtime.sleep(5_000);
      const cluster = await joinCluster(node);
      expect(cluster.control.state).to.equal('guest');
      await world.runtime.sleep(30_000);
      await world.expectOne('ab');
      await control.approve(node.id);
      await world.until(['a', 'b'], (one) => count(one, 'alive') === 3, 5_000);
      await world.runtime.sleep(2_000);
      expect([cluster.control.state, count(cluster, 'alive')]).to.deep.equal(['normal', 3]);
    }),
  );

  it(
    'refuses a value of `readers` that is not a boolean',
    recovering(async (world) => {
      const make = async () => controller(world.store.connect('a', world.runtime), { readers: 1 as never });
      await expectCode(make(), 'ERR_BAD_OPTION');
    }),
  );
});
