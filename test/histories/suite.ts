// The tests of each family. `npm run long -- histories` runs thousands of seeds.

import { expect } from 'chai';
import { seed as first } from '../support/seed.js';
import { sized } from '../support/size.js';
import { titleOf } from './history.js';
import { explain, type Family, run, shrink } from './runner.js';

/** `seeds`: the number of histories at full size. */
export function itAgreesWithItsModel(family: Family, seeds: number, quickSeeds = 1): void {
  for (let seed = first; seed < first + sized(quickSeeds, seeds); seed++) {
    const history = family.historyOf(seed);
    it(`agree with the model in history ${seed} (${titleOf(history)})${seed > first ? ' @slow' : ''}`, async () => {
      const [kind] = (await run(family, history)).failures.keys();
      if (kind !== undefined) expect.fail(await explain(family, await shrink(family, history, kind), kind));
    }).timeout(600_000);
  }
}
