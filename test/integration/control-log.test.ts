// Controllers in processes of their own, while leaders and servers fail. `npm run bench -- control` does the same for longer, and times it.

import { expect } from 'chai';
import { history, leaders, majority } from '../../bench/control/scenarios.js';
import { suiteNeeds } from '../support/needs.js';

const size = { clients: 5, seed: 1 };

describe('the log of three controllers', () => {
  it('in a file has each confirmed entry once and in order, while its leaders are killed', async () => {
    expect((await leaders('sqlite', { ...size, kills: 2 })).faults).to.deep.equal([]);
  });

  context('in etcd', () => {
    suiteNeeds('etcd');

    it('has the same while its leaders are killed, and stopped until another leads', async () => {
      expect((await leaders('etcd', { ...size, kills: 2 })).faults).to.deep.equal([]);
    });

    it('has the same when two of three servers are killed and come back', async () => {
      expect((await majority({ ...size, kills: 1 })).faults).to.deep.equal([]);
    });

    it('is linearizable while servers are killed, stopped and cut off', async () => {
      expect((await history({ ...size, kills: 4 })).faults).to.deep.equal([]);
    });
  });
});
