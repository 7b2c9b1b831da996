import { expect } from 'chai';
import { limits } from '../../../src/base/limits.js';
import { Turnover } from '../../../src/dht/registrar/turnover.js';
import { idOf } from '../../support/ids.js';
import { SimulatedNodes } from '../../support/simulated-nodes.js';

describe('Turnover', () => {
  it('tells once when half of the nodes are new, or gone', () => {
    for (const what of ['added', 'removed'] as const) {
      const turnover = new Turnover(() => 0);
      const told = Array.from({ length: 22 }, () => turnover.count(what, 20));
      expect(told.flatMap((isTold, i) => (isTold ? [i + 1] : []))).to.deep.equal([10, 20]);
    }
  });

  it('counts nodes no longer than holders take to be told again anyway', () => {
    let now = 0;
    const turnover = new Turnover(() => now);
    for (let i = 0; i < 9; i++) turnover.count('added', 20);
    now = limits.republishMs + 1;
    expect(turnover.count('added', 20)).to.equal(false);
  });
});

describe('a group whose nodes are restarted, one after the other', () => {
  it('finds at any time what the one host that is not restarted has registered', async () => {
    const nodes = new SimulatedNodes(1, { k: 3 }, { latencyMs: 10 });
    await nodes.run(async () => {
      await nodes.startMany(8);
      const ids = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => idOf(name));
      for (const id of ids) await nodes.get('node-0').register({ id });
      for (let i = 1; i < 8; i++) {
        await nodes.get(`node-${i}`).close();
        const node = await nodes.start(`node-${i}`, [`node-${i === 1 ? 2 : 1}`], { id: idOf(`again-${i}`) });
        await nodes.runtime.sleep(10_000);
        for (const id of ids) expect(await node.find(id, { fresh: true }), `after ${i}`).to.include({ id });
      }
    });
  });
});
