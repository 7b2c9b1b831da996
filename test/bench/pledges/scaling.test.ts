import { expect } from 'chai';
import { scaling } from '../../../bench/pledges/scaling.js';
import { actors } from '../../../src/actors/index.js';
import { Disgover, Identity } from '../../../src/index.js';
import { memory } from '../../../transports/memory/index.js';
import { isReached } from '../../support/runs/figures.js';

describe('client-only hosts under an autoscaler', () => {
  it('fail no call, lose no actor and never run one twice @slow', async () => {
    const sizes = { hosts: { fewest: 2, usual: 3, most: 6 }, names: 40, callsPerSecond: 5 };
    const figures = await scaling({ Disgover, memory, actors, Identity }, sizes, 1);
    expect(figures.filter((figure) => !isReached(figure))).to.deep.equal([]);
    expect(figures.find(({ name }) => name === 'failed calls')?.value).to.equal(0);
  });
});
