// A simulated network of more than k nodes, whose tables are full and whose sessions have closed.

import { type NodeOptions, SimulatedNodes } from './simulated-nodes.js';
import { sized } from './size.js';

export const ROUND_TRIP_MS = 50;
export const SILENCE_MS = 70_000;

export function world(scenario: (nodes: SimulatedNodes) => Promise<void>, options: NodeOptions = {}) {
  const nodes = new SimulatedNodes(3, options, { latencyMs: ROUND_TRIP_MS / 2 });
  return nodes.run(async () => {
    await nodes.startMany(sized(32, 60));
    await nodes.runtime.sleep(SILENCE_MS);
    await scenario(nodes);
  });
}
