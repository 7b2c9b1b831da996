import { expect } from 'chai';
import { SimulatedGroup } from '../../../support/simulated-group.ts';

const db = { name: 'db' };
const HOLDERS = ['node-0', 'node-1', 'node-2'];

/** The reader has cached the better of two contacts, and then the holders lose sight of its host. */
const withCachedWinner = (scenario: (group: SimulatedGroup) => Promise<void>) => () =>
  new SimulatedGroup(1, {}, { latencyMs: 1 }).run(async (group) => {
    await group.startMany(HOLDERS.length);
    const better = await group.start('better', ['node-0']);
    await group.get('node-1').register({ ...db, data: 'worse', vectorClock: 1 });
    await better.register({ ...db, data: 'better', vectorClock: 2 });
    const reader = await group.start('reader', ['node-0'], { listen: false });
    expect((await reader.find(db))?.data).to.equal('better');
    group.cutOff('better', { from: HOLDERS });
    await group.runtime.sleep(120_000);
    await scenario(group);
  });

describe('CacheConflicts', () => {
  it(
    "keeps a cached contact that beats the holders' result, if its host confirms it",
    withCachedWinner(async (group) => {
      expect((await group.get('node-2').find(db))?.data).to.equal('worse');
      expect((await group.get('reader').find(db))?.data).to.equal('better');
    }),
  );

  it(
    "takes the holders' result if that host does not respond",
    withCachedWinner(async (group) => {
      group.kill('better', { silent: true });
      expect((await group.get('reader').find(db))?.data).to.equal('worse');
    }),
  );
});
