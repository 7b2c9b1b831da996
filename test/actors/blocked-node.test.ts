import { expect } from 'chai';
import { Reachability } from '../../src/actors/reachability/reachability.js';
import { expectCode } from '../support/expect-code.js';
import { SimulatedGroup } from '../support/simulated-group.js';
import { backlogged, hostAttested, unattested } from '../support/unattested.js';
import { hostAt, ownerAt } from './with-hosts.js';

describe('an owner whose node takes no new connections', () => {
  it('is told by a new host, warns, and keeps its actors', () =>
    new SimulatedGroup().run(async (group) => {
      let isBlocked = false;
      const transportOf = (host: string) => hostAttested(group.transportOf(host));
      for (const host of ['node-0', 'node-1', 'node-2'])
        await group.start(host, host === 'node-0' ? [] : ['node-0'], { transport: transportOf(host) });
      const transport = backlogged(transportOf('owner'), () => isBlocked);
      const node = await group.start('owner', ['node-0'], { transport });
      const owner = hostAt(group, 'owner', []);
      await owner.locate('a');
      await group.runtime.sleep(10_000);
      isBlocked = true;
      const newNode = await group.start('new', ['node-0'], { transport: transportOf('new') });
      const newcomer = hostAt(group, 'new', []);
      Reachability.allAt(newNode)[0]?.endpoints.add({
        ask: async () => undefined,
        overloadedAt: () => -Infinity,
        tellUndialled: () => Reachability.allAt(node)[0]?.onUndialled(),
      });
      for (let i = 0; i < 25; i++, await group.runtime.sleep(1_000))
        expect(await ownerAt(newcomer)).to.equal('owner');
      expect(node.snapshot().warnings.map(({ condition }) => condition)).to.include('undiallable');
      expect(owner.readiness().reasons).to.deep.equal([]);
    }));

  it('is also told if no node has a connection to it, so that claims stay undecided', () =>
    new SimulatedGroup().run(async (group) => {
      let [isBlocked, isTold] = [false, false];
      const transportOf = (host: string) => unattested(group.transportOf(host));
      for (const host of ['node-0', 'node-1', 'node-2'])
        await group.start(host, host === 'node-0' ? [] : ['node-0'], { transport: transportOf(host) });
      await group.start('owner', ['node-0'], {
        transport: backlogged(transportOf('owner'), () => isBlocked),
      });
      const [owner, caller] = [hostAt(group, 'owner', []), hostAt(group, 'node-1', [])];
      await owner.locate('a');
      await group.runtime.sleep(10_000);
      Reachability.allAt(group.get('node-1'))[0]?.endpoints.add({
        ask: async () => undefined,
        overloadedAt: () => -Infinity,
        tellUndialled() {
          isTold = true;
        },
      });
      isBlocked = true;
      group.breakLinks('owner');
      for (let i = 0; i < 2; i++) await expectCode(caller.locate('a'), 'ERR_CLAIM_UNDECIDED');
      expect(isTold).to.equal(true);
    }));
});
