// @slow

import { readdirSync } from 'node:fs';
import { expect } from 'chai';
import { families } from './families.js';
import { run } from './runner.js';
import { readHistory } from './saved.js';

const folder = new URL('saved/', import.meta.url);

describe('a saved history agrees with its model', function () {
  this.timeout(600_000);

  for (const name of readdirSync(folder).filter((one) => one.endsWith('.json'))) {
    const saved = readHistory(new URL(name, folder));
    it(`${name}: ${saved.covers}`, async () => {
      expect(saved.covers, 'the sentence in "covers"').to.not.equal('');
      const { failures, story } = await run(families[saved.family], saved.history);
      if (failures.size > 0)
        expect.fail(
          `${story.join('\n')}\nnpm run long -- histories --replay test/histories/saved/${name} --trace`,
        );
    });
  }
});
