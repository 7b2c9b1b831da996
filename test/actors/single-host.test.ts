import { expect } from 'chai';
import { actors } from '../../src/actors/index.js';
import { expectCode } from '../support/expect-code.js';
import { SimulatedGroup } from '../support/simulated-group.js';

describe('a host without another node', () => {
  it('says at once that it needs `expect: 1`', async () => {
    await new SimulatedGroup().run(async (group) => {
      const { runtime } = group;
      const node = await group.start('one');
      const call = actors(node, { prefix: 'room/', activate: () => 0 }).locate('a');
      await runtime.sleep(1);
      expect(
        node
          .snapshot()
          .warnings.map(({ message }) => message)
          .join(),
      ).to.include('expect: 1');
      await expectCode(call, 'ERR_CLAIM_UNDECIDED');
    });
  });
});
