// @slow

import { expect } from 'chai';
import type { Contact } from '../../../src/index.js';
import { foundByAll, id, priorityOf, withFewHolders } from '../../support/few-holders.js';

describe('a host that only dials, and an arbiter without versions', () => {
  it('is confirmed after all its relays have died, although the arbiter prefers its first contact', () => {
    const arbiter = (a: Contact | undefined, b: Contact) => (a && priorityOf(a) >= priorityOf(b) ? a : b);
    return withFewHolders({ arbiter }, async (nodes) => {
      const host = await nodes.start('browser', ['node-0'], { listen: false });
      const { transport } = await host.register({ id, data: 1 });
      const relays = [transport].flat().map((address) => address?.via);
      for (const node of nodes.all) if (relays.includes(node.id)) nodes.kill(node);
      await nodes.runtime.sleep(60_000);
      expect(await foundByAll(nodes, { alive: true })).to.deep.equal(['1']);
    });
  });
});
