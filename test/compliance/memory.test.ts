import { SimulatedNetwork } from '../../src/testing/network.js';
import { VirtualRuntime } from '../../src/testing/virtual-runtime.js';
import { Hub, memory } from '../../transports/memory/index.js';
import { complies } from '../support/transport-suite.js';

const hub = new Hub();
complies(() => memory({ network: hub }), { name: 'memory on a hub' });

describe('with virtual time driven meanwhile', () => {
  const runtime = new VirtualRuntime();
  const network = new SimulatedNetwork(runtime, { latencyMs: { min: 1, max: 9 } });
  let isOver = false;
  let driving: Promise<void>;

  before(() => {
    driving = (async () => {
      while (!isOver) await runtime.advance(1);
    })();
  });
  after(() => {
    isOver = true;
    return driving;
  });

  complies(() => memory({ network }), { name: 'memory on a simulated network' });
});
