// `disgover/actors` through faults behind nginx and overload, its forwarding, and its cold starts.

import { enterNamespace } from '../../test/support/processes/namespace.js';
import { printFigures, type Run } from '../../test/support/runs/figures.js';
import { record } from '../../test/support/runs/results.js';
import { faults } from './faults.js';
import type { Parameters } from './flags.js';
import { forwarding } from './forwarding.js';
import { overload } from './overload.js';
import { starts } from './starts.js';

const parts = { faults, forwarding, overload, starts };

export { flags } from './flags.js';

export async function run(parameters: Parameters): Promise<void> {
  if (parameters.parts.includes('faults') && !enterNamespace()) return;
  const runs: Record<string, Run> = {};
  for (const name of parameters.parts) runs[name] = { figures: await parts[name](parameters) };
  printFigures(runs);
  record(parameters.json, { bench: 'actors', parameters, runs });
}
