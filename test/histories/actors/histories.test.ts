import { expect } from 'chai';
import { seed as first } from '../../support/seed.js';
import { sized } from '../../support/size.js';
import { historyOf, titleOf } from './history.js';
import { explain, run } from './run.js';

/** `npm run bench -- histories --plain --family actors` runs thousands. */
const HISTORIES = sized(1, 5);

describe('actors and waiting claims through deploys and faults', () => {
  for (const history of Array.from({ length: HISTORIES }, (_, i) => historyOf(first + i)))
    it(`agree with the model in history ${history.seed} (${titleOf(history)})`, async () => {
      const [kind] = (await run(history)).failures.keys();
      if (kind !== undefined) expect.fail(await explain(history, kind));
    });
});
