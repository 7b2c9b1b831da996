import { expect } from 'chai';
import { seed as first } from '../support/seed.js';
import { sized } from '../support/size.js';
import { basicHistoryOf, historyOf, titleOf } from './history.js';
import { explain, run } from './run.js';

/** `npm run bench -- histories --plain --family owners` runs thousands. */
const HISTORIES = sized(1, 15);
/** In this one, a claim is won while its announce goes on for longer than a reservation lasts. */
const SLOW_ANNOUNCE = 33;
/** In this one, a new host claims names while no holder can verify its address. */
const UNVERIFIED_HOST = 133;
/** In this one, all other nodes are replaced while an owner with a lease is paused. */
const REPLACED_DURING_PAUSE = 459;
/** In this one, the holders of a name change while a ballot waits for a voter that is cut off. */
const GROWTH_DURING_BALLOT = 798;

describe('owners through deploys, scaling and stalls', function () {
  this.timeout(600_000);

  const rare = sized([], [SLOW_ANNOUNCE, UNVERIFIED_HOST, REPLACED_DURING_PAUSE, GROWTH_DURING_BALLOT]);
  for (const history of [
    ...Array.from({ length: HISTORIES }, (_, i) => historyOf(first + i)),
    ...rare.map((seed) => basicHistoryOf(seed)),
  ]) {
    it(`agree with the model in history ${history.seed} (${titleOf(history)})`, async () => {
      const [kind] = (await run(history)).failures.keys();
      if (kind !== undefined) expect.fail(await explain(history, kind));
    });
  }
});

describe('a history of owners', () => {
  it('has the same trace in each run @slow', async () => {
    const traces: string[][] = [[], []];
    for (const trace of traces) await run(historyOf(1), { print: (line) => trace.push(line) });
    expect(traces[0]).to.have.length.above(50).and.deep.equal(traces[1]);
  });
});
