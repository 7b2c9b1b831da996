import { expect } from 'chai';
import { idOf } from '../../../../src/index.js';
import { SimulatedGroup } from '../../../support/simulated-group.js';

/** Three nodes with `quorum: 2` have met one with `quorum: 4`, so they need three pledges. One of them has crashed. */
const afterMeeting = (scenario: (group: SimulatedGroup) => Promise<void>) =>
  new SimulatedGroup(1, { quorum: 2, maxLeaseMs: 5_000 }).run(async (group) => {
    await group.startMany(3);
    await group.start('strict', ['node-0'], { quorum: 4 });
    await group.runtime.sleep(6_000);
    group.kill('node-2');
    await scenario(group);
  });

async function outcomeAt(group: SimulatedGroup): Promise<object> {
  const node = group.get('node-0');
  const claim = await node.claim({ name: 'job' }).then(
    ({ isMine }) => isMine,
    ({ code }) => code,
  );
  return { claim, warns: node.snapshot().warnings.some(({ condition }) => condition === 'unproved') };
}

describe("a peer's larger quorum", () => {
  it('ends no lease and blocks no claim, however large it is, if the group has a spare node', () =>
    new SimulatedGroup(1, { quorum: 2, maxLeaseMs: 5_000 }).run(async (group) => {
      await group.startMany(3);
      const { stillOwns } = await group.get('node-1').claim({ name: 'cart' });
      await group.start('mistyped', ['node-0'], { quorum: 20 });
      await group.runtime.sleep(10_000);
      group.kill('mistyped');
      await group.runtime.sleep(10_000);
      expect(stillOwns()).to.equal(true);
      expect(await outcomeAt(group)).to.deep.equal({ claim: true, warns: true });
    }));

  it('does not count in a group that has been too small for two quorums, even without a spare node', () =>
    new SimulatedGroup(1, { quorum: 3, maxLeaseMs: 5_000 }).run(async (group) => {
      await group.startMany(3);
      const { stillOwns } = await group.get('node-1').claim({ name: 'cart' });
      await group.start('mistyped', ['node-0'], { quorum: 4 });
      await group.runtime.sleep(10_000);
      group.kill('mistyped');
      await group.runtime.sleep(10_000);
      expect(stillOwns()).to.equal(true);
      expect(await outcomeAt(group)).to.include({ claim: true });
      expect(group.all.map((node) => node.readiness().isReady)).to.deep.equal([true, true, true]);
    }));

  it('counts at a client-only host that was idle while the group has grown', () =>
    new SimulatedGroup(1, { quorum: 3, maxLeaseMs: 5_000 }).run(async (group) => {
      await group.startMany(3);
      const host = await group.start('host', ['node-0'], { listen: false, quorum: 2 });
      await group.runtime.sleep(10_000);
      for (const added of ['a', 'b']) await group.start(added, ['node-0']);
      await group.runtime.sleep(6_000);
      group.cutOff(['host', 'node-0', 'node-1']);
      expect((await group.get('a').claim({ name: 'job' })).stillOwns()).to.equal(true);
      expect(await host.claim({ name: 'job' }).catch(({ code }) => code)).to.equal('ERR_CLAIM_UNDECIDED');
    }));

  it('stops counting at a client-only host that has watched the group stay small', () =>
    new SimulatedGroup(1, { quorum: 2, maxLeaseMs: 5_000 }).run(async (group) => {
      await group.startMany(2);
      await group.start('mistyped', ['node-0'], { quorum: 3 });
      const host = await group.start('host', ['node-0'], { listen: false });
      const { stillOwns } = await host.claim({ name: 'job' });
      await group.runtime.sleep(8_000);
      group.kill('mistyped');
      await group.runtime.sleep(20_000);
      expect(stillOwns()).to.equal(true);
    }));

  it('is reported as missing once the peer has crashed', () =>
    afterMeeting(async (group) => {
      group.kill('strict');
      await group.runtime.sleep(40_000);
      const { warnings } = group.get('node-0').snapshot();
      expect(warnings.find(({ condition }) => condition === 'belowQuorum')?.message).to.include('quorum: 3');
    }));

  it('ends when the peer says goodbye', () =>
    afterMeeting(async (group) => {
      await group.take('strict').close();
      expect(await outcomeAt(group)).to.deep.equal({ claim: true, warns: false });
    }));

  it('outlasts refused connections, until another node has its address', () =>
    afterMeeting(async (group) => {
      group.kill('strict');
      expect(await outcomeAt(group)).to.deep.equal({ claim: 'ERR_CLAIM_UNDECIDED', warns: true });
      await group.start('strict', ['node-0'], { id: idOf('successor') });
      expect(await outcomeAt(group)).to.deep.equal({ claim: true, warns: false });
    }));
});
