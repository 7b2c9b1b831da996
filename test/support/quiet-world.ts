// A fast simulated network whose nodes keep their warnings to themselves.

import { SimulatedGroup } from './simulated-group.js';

const logger = { debug() {}, info() {}, warn() {}, error() {} };

export function quietWorld(scenario: (nodes: SimulatedGroup) => Promise<void>) {
  const nodes = new SimulatedGroup(1, { logger }, { latencyMs: 1 });
  return nodes.run(() => scenario(nodes));
}
