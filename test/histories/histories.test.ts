import { expect } from 'chai';
import { seed as first } from '../support/seed.js';
import { arbiters, historyOf, shrink } from './history.js';
import { explain, run } from './run.js';

/** About a minute. `npm run bench -- histories` runs thousands. */
const HISTORIES = 6 * arbiters.length;

describe('agents and programs under faults', function () {
  this.timeout(600_000);

  for (let seed = first; seed < first + HISTORIES; seed++) {
    const history = historyOf(seed);
    it(`agree with the model in history ${seed} (${history.arbiter})`, async () => {
      if ((await run(history)) !== undefined) expect.fail(await explain(history));
    });
  }
});

describe('a wrong history', () => {
  it('shrinks to the steps that make it wrong', async () => {
    const isWrong = async ({ steps }: ReturnType<typeof historyOf>) =>
      [3, 17, 38].every((needed) => steps.some(({ index }) => index === needed));
    const { steps } = await shrink(historyOf(1), isWrong);
    expect(steps.map(({ index }) => index)).to.deep.equal([3, 17, 38]);
  });
});
