// One owner for each name among real processes, through deploys, crashes and partitions.

import { enterNamespace } from '../../support/processes/namespace.js';
import { printFigures, type Run } from '../../support/runs/figures.js';
import { record } from '../../support/runs/results.js';
import { UsageError } from '../../support/runs/usage-error.js';
import { close } from './close.js';
import { deploy } from './deploy.js';
import type { Parameters } from './flags.js';
import { quorum } from './quorum.js';

const parts = { deploy, quorum, close };

export { flags } from './flags.js';

export async function run(parameters: Parameters): Promise<void> {
  const { parts: chosen, lease, cut } = parameters;
  if (lease > 0 && lease < 2_000) throw new UsageError('--lease: 0, or at least 2,000');
  const needsFirewall = chosen.includes('quorum') || (chosen.includes('deploy') && cut > 0);
  if (needsFirewall && !enterNamespace()) return;

  const runs: Record<string, Run> = {};
  for (const name of parameters.parts) runs[name] = { figures: await parts[name](parameters) };
  printFigures(runs);
  record(parameters.json, { bench: 'owners', parameters, runs });
}
