// Claims and their keepers. `cost` and `million` run over TCP, and the other parts in virtual time.

import { packagesOf } from '../../test/support/built/released.js';
import { gate } from '../../test/support/runs/figures.js';
import { record } from '../../test/support/runs/results.js';
import { cost } from './cost.js';
import { deploys } from './deploys.js';
import { failover } from './failover.js';
import type { Parameters } from './flags.js';
import { frames } from './frames.js';
import { idle } from './idle.js';
import { million } from './million.js';
import { scaling } from './scaling.js';
import { spread } from './spread.js';
import { takeovers } from './takeovers.js';

function scale({ hosts: most, seed }: Parameters) {
  const hosts = { fewest: 3, usual: Math.max(3, Math.round(0.3 * most)), most };
  return scaling({ hosts, names: 2_000, callsPerSecond: 50 }, seed);
}

const parts = { frames, takeovers, failover, spread, idle, deploys, scale, cost, million };

export { flags } from './flags.js';

export async function run(parameters: Parameters): Promise<void> {
  // This refuses a wrong folder before anything runs.
  if (parameters.released !== undefined) packagesOf(parameters.released, '');
  const results: Record<string, unknown> = {};
  for (const part of parameters.parts) results[part] = gate(part, await parts[part](parameters));
  record(parameters.json, { bench: 'claims', parameters, results });
}
