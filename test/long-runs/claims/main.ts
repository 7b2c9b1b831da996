// One winner for each name: races in virtual time, and the example of virtual actors in real processes.

import { printFigures, type Run } from '../../support/runs/figures.js';
import { record } from '../../support/runs/results.js';
import { example } from './example.js';
import type { Parameters } from './flags.js';
import { races } from './races.js';

const parts = { races, example };

export { flags } from './flags.js';

export async function run(parameters: Parameters): Promise<void> {
  const runs: Record<string, Run> = {};
  for (const name of parameters.parts) runs[name] = { figures: await parts[name](parameters) };
  printFigures(runs);
  record(parameters.json, { bench: 'claims', parameters, runs });
}
