import { expect } from 'chai';
import { closestFirst, farthest, id } from '../../support/few-holders.js';
import { idOf } from '../../support/ids.js';
import { SimulatedGroup } from '../../support/simulated-group.js';
import { sized } from '../../support/size.js';

describe('a claim, after all holders but one have crashed,', () => {
  for (const replicas of sized([3], [1, 2, 3, 5]))
    for (const fault of ['pause', 'cutOff'] as const)
      for (const delayMs of sized([0, 14_000], [0, 100, 1_000, 5_000, 14_000]))
        it(`loses to the owner if it begins ${delayMs} ms into a ${fault} of the last of ${replicas}`, () =>
          new SimulatedGroup(6, { replicas }).run(async (group) => {
            await group.startMany(22);
            await group.runtime.sleep(90_000);
            const [first, second, owner] = farthest(group);
            const { lost } = await owner.claim({ id, data: 'owner' });
            await group.runtime.sleep(2_000);
            const [survivor, ...others] = closestFirst(group).slice(0, replicas).reverse();
            const repaired = group.runtime.sleep(15_000).then(group[fault](survivor as string));
            for (const name of others) group.kill(name);
            await group.runtime.sleep(delayMs);
            const claims = [first, second].map((rival) => rival.claim({ id }, { timeoutMs: 60_000 }));
            for (const { contact } of await Promise.all(claims)) expect(contact.data).to.equal('owner');
            await repaired;
            expect(lost.aborted).to.equal(false);
          }));

  for (const seed of sized([1, 4], [1, 2, 3, 4, 5, 6, 7, 8]))
    it(`loses to the owner if they restart at their addresses with new ids, with seed ${seed}`, () =>
      new SimulatedGroup(seed, { replicas: 3 }).run(async (group) => {
        await group.startMany(10);
        await group.runtime.sleep(70_000);
        const [rival, finder, owner] = farthest(group);
        await owner.claim({ id, data: 'owner' });
        const [survivor, ...others] = closestFirst(group).slice(0, 3);
        const repaired = group.runtime.sleep(24_000).then(group.pause(survivor as string));
        for (const name of others) group.kill(name);
        for (const name of others)
          await group.start(name, [group.nameOf(rival)], { id: idOf(`${name}s${seed}`) });
        const [found, { contact }] = await Promise.all([
          finder.find(id, { fresh: true }).then(
            (contact) => contact?.data,
            ({ code }) => code,
          ),
          rival.claim({ id }, { timeoutMs: 60_000 }),
        ]);
        expect(found).to.be.oneOf(['owner', 'ERR_LOOKUP_TIMEOUT']);
        expect(contact.data).to.equal('owner');
        await repaired;
      }));

  it('wins a free id although the last holder never responds again', () =>
    new SimulatedGroup(1, { replicas: 3 }).run(async (group) => {
      await group.startMany(10);
      const [first, second, survivor] = closestFirst(group) as [string, string, string];
      const [claimant] = farthest(group);
      group.cutOff(survivor);
      for (const name of [first, second]) group.kill(name);
      expect((await claimant.claim({ id }, { timeoutMs: 45_000 })).isMine).to.equal(true);
    }));
});
