import { expect } from 'chai';
import { seed as first } from '../support/seed.js';
import { sized } from '../support/size.js';
import { historyOf, titleOf } from './history.js';
import { explain, run } from './run.js';

/** `npm run bench -- histories --plain` runs thousands. */
const HISTORIES = sized(1, 20);
/** Histories with rare cases: sweeps of sets, relays that host the id, bridges that know only one side, races. */
const RARE = [38, 58, 253, 350, 400, 1070, 1950, 880275, 20260398];
/** Priorities, and a set with leases, as rules of `byPrefix`. */
const PREFIXED = [500_004, 500_012];
/** A plain function that merges, while its hosts close. */
const MERGING = [600_001, 600_002];

describe('plain nodes under faults', function () {
  this.timeout(600_000);

  for (const history of [
    ...sized([], [...RARE, ...PREFIXED, ...MERGING]),
    ...Array.from({ length: HISTORIES }, (_, i) => first + i),
  ].map((seed) => historyOf(seed))) {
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
