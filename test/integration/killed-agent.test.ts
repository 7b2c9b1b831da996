// @slow
// An agent whose process is killed while clients write. `npm run bench -- agent --what kills` does it a hundred times.

import { expect } from 'chai';
import { SeededRandom } from '../../src/testing/seeded-random.js';
import { built } from '../support/command.js';
import { killWhileWriting } from '../support/processes/agent-kills.js';
import { sized } from '../support/size.js';

describe('an agent that is killed', () => {
  before(built);

  it('has every acknowledged write after each restart', async () => {
    const { acknowledged, lost, damaged } = await killWhileWriting(sized(2, 5), new SeededRandom(1));
    expect({ lost, damaged }).to.deep.equal({ lost: [], damaged: 0 });
    expect(acknowledged).to.be.above(0);
  });
});
