import { expect } from 'chai';
import { seed as first } from '../../support/seed.js';
import { sized } from '../../support/size.js';
import { arbiters, historyOf, shrink, titleOf } from './history.js';
import { explain, run } from './run.js';

/** Each history takes a second or two. CI runs more seeds, and `npm run bench -- histories` runs thousands. */
const HISTORIES = sized(1, 4 * arbiters.length);
const CONTROL_HISTORIES = sized(1, 12);

describe('agents and programs under faults', function () {
  this.timeout(600_000);

  for (const history of [
    ...Array.from({ length: HISTORIES }, (_, i) => historyOf(first + i)),
    ...Array.from({ length: CONTROL_HISTORIES }, (_, i) => historyOf(first + i, 40, true)),
  ]) {
    it(`agree with the model in history ${history.seed} (${titleOf(history)})`, async () => {
      if ((await run(history)) !== undefined) expect.fail(await explain(history));
    });
  }
});

describe('a history with a control plane', () => {
  it('agrees with the model without steps, and logs the control state of each member @slow', async () => {
    const lines: string[] = [];
    const history = historyOf(1, 0, true);
    expect(await run(history, (line) => lines.push(line))).to.equal(undefined);
    expect(lines.join('\n')).to.match(/controller 0: normal, cluster \w{12}, epoch 1, leader #0/);
  });
});

describe('a wrong history', () => {
  it('shrinks to the steps that make it wrong', async () => {
    const isWrong = async ({ steps }: ReturnType<typeof historyOf>) =>
      [3, 17, 38].every((needed) => steps.some(({ index }) => index === needed));
    const { steps } = await shrink(historyOf(1), isWrong);
    expect(steps.map(({ index }) => index)).to.deep.equal([3, 17, 38]);
  });
});
