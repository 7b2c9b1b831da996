import { readdirSync } from 'node:fs';
import { expect } from 'chai';
import { readHistory, replay } from './saved.js';

const folder = new URL('saved/', import.meta.url);

describe('a saved history agrees with its model', function () {
  this.timeout(600_000);

  for (const name of readdirSync(folder).filter((one) => one.endsWith('.json'))) {
    const saved = readHistory(new URL(name, folder));
    it(`${name}: ${saved.covers}`, async () => {
      expect(saved.covers, 'the sentence in "covers"').to.not.equal('');
      const story = await replay(saved);
      if (story !== undefined)
        expect.fail(`${story}\nnpm run bench -- histories --replay test/histories/saved/${name} --trace`);
    });
  }
});
