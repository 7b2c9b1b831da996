import { expect } from 'chai';
import { actors } from '../../../src/actors/index.js';
import { Disgover } from '../../../src/index.js';
import { tcp } from '../../../transports/tcp/index.js';
import { seed } from '../../support/seed.js';
import { sized } from '../../support/size.js';
import { compareWays, explain } from './run.js';
import { compareTracedWays } from './traced.js';

describe('random conversations between a client and an actor', () => {
  it('look the same to both when they are forwarded, also during a drain', async () => {
    const { differences } = await compareWays({ Disgover, actors, tcp }, seed, sized(30, 200));
    expect(differences.map(explain)).to.deep.equal([]);
  });

  it('look the same with OpenTelemetry, which records one trace for each request @slow', async () => {
    const result = await compareTracedWays({ Disgover, actors, tcp }, seed, sized(30, 100));
    expect(result.differences.map(explain)).to.deep.equal([]);
    expect(result).to.include({ untraced: 0, strayTraces: 0 });
  });
});
