// `disgover/actors` and waiting claims in real processes: deploys and restarts behind nginx, and forwarded requests.

import { printFigures, type Run } from '../../support/runs/figures.js';
import { record } from '../../support/runs/results.js';
import { bodies } from './bodies.js';
import { deploy } from './deploy.js';
import { differential, tracing } from './differential.js';
import type { Parameters } from './flags.js';
import { restart } from './restart.js';
import { standbys } from './standbys.js';

const parts = { deploy, bodies, restart, standbys, differential, tracing };

export { flags } from './flags.js';

export async function run(parameters: Parameters): Promise<void> {
  const runs: Record<string, Run> = {};
  for (const name of parameters.parts) runs[name] = { figures: await parts[name](parameters) };
  printFigures(runs);
  record(parameters.json, { bench: 'actors', parameters, runs });
}
