// One owner for each name among real processes, through deploys, crashes and partitions.

import { enterNamespace } from '../../support/processes/namespace.js';
import { printFigures, type Run } from '../../support/runs/figures.js';
import { record } from '../../support/runs/results.js';
import { close } from './close.js';
import { deploy } from './deploy.js';
import type { Parameters } from './flags.js';

const parts = { deploy, close };

export { flags } from './flags.js';

export async function run(parameters: Parameters): Promise<void> {
  if (parameters.parts.includes('deploy') && parameters.cut > 0 && !enterNamespace()) return;

  const runs: Record<string, Run> = {};
  for (const name of parameters.parts) runs[name] = { figures: await parts[name](parameters) };
  printFigures(runs);
  record(parameters.json, { bench: 'owners', parameters, runs });
}
