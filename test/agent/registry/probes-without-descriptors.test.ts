import { expect } from 'chai';
import { put, story } from '../../support/simulated-agents.js';

const PORT = '127.0.0.1:8080';

describe('a check whose agent has no file descriptor left', () => {
  it(
    'keeps its last result, and goes on afterwards',
    story(async ({ world, a, sleep, agreed }) => {
      await put(a, 'api', { data: 'up', check: { tcp: PORT, interval: 1 } });
      world.failing.add(PORT);
      world.failure = `${PORT}: EMFILE`;
      await sleep(60_000);
      expect(await agreed('api')).to.equal('up');
      world.failure = `${PORT}: ECONNREFUSED`;
      await sleep(10_000);
      expect(await agreed('api')).to.equal(undefined);
    }),
  );
});
