// @slow
// Controllers in processes of their own, while leaders and servers fail.
// `npm run bench -- control` runs the same scenarios for longer, and times them.

import { expect } from 'chai';
import { history, leaders, majority } from '../long-runs/control-log/scenarios.js';
import { suiteNeeds } from '../support/needs.js';
import { sized } from '../support/size.js';

const size = { clients: 5, seed: 1, pauseMs: sized(100, 0) };

describe('the log of three controllers', () => {
  it('in a file keeps each confirmed entry once and in order while its leaders are killed', async () => {
    expect((await leaders('sqlite', { ...size, kills: 2 })).faults).to.deep.equal([]);
  });

  context('in etcd', () => {
    suiteNeeds('etcd');

    it('keeps each confirmed entry once and in order while its leaders are killed or paused', async () => {
      expect((await leaders('etcd', { ...size, kills: 2 })).faults).to.deep.equal([]);
    });

    it('keeps each confirmed entry once and in order when two of three servers crash and restart', async () => {
      expect((await majority({ ...size, kills: 1 })).faults).to.deep.equal([]);
    });

    it('is linearizable while servers are killed, paused and cut off', async () => {
      expect((await history({ ...size, kills: 4 })).faults).to.deep.equal([]);
    });
  });
});
