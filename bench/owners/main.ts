// What one owner for each name costs, in virtual time.

import { packagesOf } from '../../test/support/built/released.js';
import { printFigures, type Run } from '../../test/support/runs/figures.js';
import { record } from '../../test/support/runs/results.js';
import { UsageError } from '../../test/support/runs/usage-error.js';
import type { Parameters } from './flags.js';
import { idle } from './idle.js';
import { repair } from './repair.js';
import { spread } from './spread.js';
import { takeover } from './takeover.js';
import { young } from './young.js';

const parts = { takeover, spread, idle, young, repair };

export { flags } from './flags.js';

export async function run(parameters: Parameters): Promise<void> {
  const { released, lease } = parameters;
  if (lease > 0 && lease < 2_000) throw new UsageError('--lease: 0, or at least 2,000');
  if (released !== undefined) packagesOf(released, ''); // refuses a wrong folder before anything runs

  const runs: Record<string, Run> = {};
  for (const name of parameters.parts) runs[name] = { figures: await parts[name](parameters) };
  printFigures(runs);
  record(parameters.json, { bench: 'owners', parameters, runs });
}
