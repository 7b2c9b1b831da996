import { expect } from 'chai';
import { seed as first } from '../../support/seed.js';
import { sized } from '../../support/size.js';
import { historyOf, titleOf } from './history.js';
import { explain, run } from './run.js';

/** `npm run bench -- histories --plain` runs thousands. */
const HISTORIES = sized(1, 20);

describe('plain nodes under faults', function () {
  this.timeout(600_000);

  for (const history of Array.from({ length: HISTORIES }, (_, i) => historyOf(first + i))) {
    it(`agree with the model in history ${history.seed} (${titleOf(history)})`, async () => {
      const [kind] = (await run(history)).failures.keys();
      if (kind !== undefined) expect.fail(await explain(history, kind));
    });
  }
});

describe('a history of plain nodes', () => {
  it('has the same trace in each run @slow', async () => {
    const traces: string[][] = [[], []];
    for (const trace of traces) await run(historyOf(1), { print: (line) => trace.push(line) });
    expect(traces[0]).to.have.length.above(50).and.deep.equal(traces[1]);
  });
});
