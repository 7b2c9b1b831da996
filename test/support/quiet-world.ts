// A fast simulated network whose nodes keep their warnings to themselves.

import { SimulatedNodes } from './simulated-nodes.js';

const logger = { debug() {}, info() {}, warn() {}, error() {} };

export function quietWorld(scenario: (nodes: SimulatedNodes) => Promise<void>) {
  const nodes = new SimulatedNodes(1, { logger }, { latencyMs: 1 });
  return nodes.run(() => scenario(nodes));
}
