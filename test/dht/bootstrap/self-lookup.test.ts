import { expect } from 'chai';
import { quietWorld } from '../../support/quiet-world.js';

describe('the start of a node', () => {
  it('takes under 2 s throughout a deploy of 50 nodes whose old addresses fall silent', () =>
    quietWorld(async (nodes) => {
      const { runtime, network } = nodes;
      await nodes.startMany(51);
      const { id } = await nodes.get('node-0').register({});
      await runtime.sleep(120_000);
      for (let i = 1; i <= 50; i++) {
        await nodes.get(`node-${i}`).close();
        network.crash(`node-${i}`, { silent: true });
        const before = runtime.now();
        const node = await nodes.start(`new-${i}`, ['node-0']);
        expect(runtime.now() - before, `start ${i}`).to.be.below(2_000);
        expect(node.state).to.equal('joined');
        expect(await node.find(id)).to.include({ id });
      }
    })).timeout(60_000);

  it('does not wait for a very slow node, but still meets it', () =>
    quietWorld(async (nodes) => {
      await nodes.startMany(5);
      nodes.network.latencyMs = (_, from, to) => ([from, to].includes('node-4') ? 750 : 1);
      const node = await nodes.start('new', ['node-0']);
      expect([node.state, node.routing.size]).to.deep.equal(['joined', 4]);
      await nodes.runtime.sleep(4_000);
      expect(node.routing.size).to.equal(5);
    }));
});
