// The replicas of registered contacts: what they survive, what their repair costs, and a million of them.

import { packagesOf } from '../../test/support/built/released.ts';
import { printFigures, type Run } from '../../test/support/runs/figures.ts';
import { record } from '../../test/support/runs/results.ts';
import { counts } from './counts.ts';
import type { Parameters } from './flags.ts';
import { million } from './million.ts';
import { repair } from './repair.ts';
import { survival } from './survival.ts';

const parts = { survival, counts, repair, million };

export { flags } from './flags.ts';

export async function run(parameters: Parameters): Promise<void> {
  // This refuses a wrong folder before anything runs.
  if (parameters.released !== undefined) packagesOf(parameters.released, '');
  const runs: Record<string, Run> = {};
  for (const name of parameters.parts) runs[name] = { figures: await parts[name](parameters) };
  printFigures(runs);
  record(parameters.json, { bench: 'replicas', parameters, runs });
}
