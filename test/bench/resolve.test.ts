// `npm run bench -- resolve` with one restart of each kind. Figures that depend on time are left to the bench.

import { expect } from 'chai';
import { measure } from '../../bench/resolve.js';

describe('calls by name while instances restart', function () {
  this.timeout(120_000);

  it('lose no GET, and every way reaches instances', async () => {
    const { restarts } = await measure({
      what: ['restarts'],
      restarts: 1,
      drain: 100,
      pause: 100,
      callers: 1,
      rounds: 1,
    });
    expect(restarts?.isSecure).to.equal(true);
    expect(restarts?.outcomes).to.have.length(10);
    for (const { name, isGet, calls, inFlight, others } of restarts?.outcomes ?? []) {
      expect(calls, name).to.be.above(inFlight + others.length);
      if (isGet) expect({ inFlight, others }, name).to.deep.equal({ inFlight: 0, others: [] });
    }
  });
});
