// `disgover/actors` and waiting claims in real processes: deploys and faults behind nginx, overload, and forwarding.

import { enterNamespace } from '../../test/support/processes/namespace.js';
import { printFigures, type Run } from '../../test/support/runs/figures.js';
import { record } from '../../test/support/runs/results.js';
import { differential, tracing } from './differential.js';
import type { Parameters } from './flags.js';
import { forwarding } from './forwarding.js';
import { frames } from './frames.js';
import { frameworks } from './frameworks.js';
import { overload } from './overload.js';
import { restart, rollback } from './recovery.js';
import { standbys } from './standbys.js';
import { starts } from './starts.js';
import { deploy, faults } from './stories.js';
import { upgrade } from './upgrade.js';

const parts = {
  deploy,
  faults,
  restart,
  rollback,
  forwarding,
  standbys,
  overload,
  upgrade,
  differential,
  tracing,
  frameworks,
  frames,
  starts,
};

export { flags } from './flags.js';

export async function run(parameters: Parameters): Promise<void> {
  if (parameters.parts.includes('faults') && !enterNamespace()) return;
  const runs: Record<string, Run> = {};
  for (const name of parameters.parts) runs[name] = { figures: await parts[name](parameters) };
  printFigures(runs);
  record(parameters.json, { bench: 'actors', parameters, runs });
}
