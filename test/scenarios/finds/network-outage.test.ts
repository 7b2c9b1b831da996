// @slow

import { expect } from 'chai';
import { idOf } from '../../support/ids.js';
import { SimulatedGroup } from '../../support/simulated-group.js';

describe('a find during a network outage', () => {
  it('succeeds when the network comes back within a second, though all of its dials are lost', async () => {
    const nodes = new SimulatedGroup(1, { k: 4 });
    await nodes.run(async () => {
      await nodes.startMany(12);
      const id = idOf('entity');
      const registered = await nodes.get('node-2').register({ id });
      // Only then no session is open.
      await nodes.runtime.sleep(300_000);
      const others = [...nodes.byName.keys()];
      const asker = await nodes.start('asker', ['node-0']);
      await nodes.runtime.sleep(300_000);
      nodes.cutOff('asker', { from: others });
      const finding = asker.find(id, { fresh: true });
      await nodes.runtime.sleep(1_000);
      nodes.heal();
      expect(await finding).to.deep.equal(registered);
    });
  });
});
