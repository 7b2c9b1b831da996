// Claims and watches: takeovers and notices in virtual time; cost and size over TCP.

import { printFigures, type Run } from '../../test/support/runs/figures.js';
import { record } from '../../test/support/runs/results.js';
import { cost } from './cost.js';
import type { Parameters } from './flags.js';
import { million } from './million.js';
import { survival } from './survival.js';
import { takeOvers } from './takeovers.js';
import { idle, notices } from './watches.js';

const parts = { takeovers: takeOvers, notices, idle, survival, cost, million };

export { flags } from './flags.js';

export async function run(parameters: Parameters): Promise<void> {
  const runs: Record<string, Run> = {};
  for (const name of parameters.parts) runs[name] = { figures: await parts[name](parameters) };
  printFigures(runs);
  record(parameters.json, { bench: 'claims', parameters, runs });
}
