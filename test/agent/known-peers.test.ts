import { expect } from 'chai';
import { startBeside } from '../support/agents.js';
import { withDataFolder } from '../support/data-folder.js';
import { until } from '../support/until.js';

describe('an agent that starts again', () => {
  it('finds its cluster although its seeds are gone', () =>
    withDataFolder(async (dataDir) => {
      const seed = await startBeside(undefined);
      const other = await startBeside(seed);
      const before = await startBeside(seed, { dataDir });
      await until(() => before.cluster.members().length === 3);
      await until(() => before.store.peers().length === 2);
      await before.close();
      await seed.close();
      const after = await startBeside(seed, { dataDir });
      try {
        expect(after.node.state).to.equal('joined');
        expect(after.cluster.members().map(({ id }) => id)).to.include(other.id);
      } finally {
        await Promise.all([after.close(), other.close()]);
      }
    }));
});
