// The replicas of registered contacts: what they survive, what their repair costs, and a million of them.

import { packagesOf } from '../../test/support/built/released.js';
import { printFigures, type Run } from '../../test/support/runs/figures.js';
import { record } from '../../test/support/runs/results.js';
import type { Parameters } from './flags.js';
import { million } from './million.js';
import { repair } from './repair.js';
import { survival } from './survival.js';

const parts = { survival, repair, million };

export { flags } from './flags.js';

export async function run(parameters: Parameters): Promise<void> {
  // This refuses a wrong folder before anything runs.
  if (parameters.released !== undefined) packagesOf(parameters.released, '');
  const runs: Record<string, Run> = {};
  for (const name of parameters.parts) runs[name] = { figures: await parts[name](parameters) };
  printFigures(runs);
  record(parameters.json, { bench: 'replicas', parameters, runs });
}
