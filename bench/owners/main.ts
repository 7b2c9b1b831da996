// One owner for each name through deploys, crashes and upgrades, and what that costs.

import { packagesOf } from '../../test/support/built/released.js';
import { enterNamespace } from '../../test/support/processes/namespace.js';
import { printFigures, type Run } from '../../test/support/runs/figures.js';
import { record } from '../../test/support/runs/results.js';
import { UsageError } from '../../test/support/runs/usage-error.js';
import { close } from './close.js';
import { deploy } from './deploy.js';
import { PARTS, type Parameters } from './flags.js';
import { idle } from './idle.js';
import { quorum } from './quorum.js';
import { repair } from './repair.js';
import { spread } from './spread.js';
import { takeover } from './takeover.js';
import { upgrade } from './upgrade.js';
import { young } from './young.js';

const parts = { deploy, quorum, close, takeover, spread, idle, young, repair, upgrade };

export { flags } from './flags.js';

export async function run(parameters: Parameters): Promise<void> {
  const { released, lease, cut } = parameters;
  const chosen = parameters.parts ?? PARTS.filter((name) => name !== 'upgrade' || released !== undefined);
  if (lease > 0 && lease < 2_000) throw new UsageError('--lease: 0, or at least 2,000');
  if (released !== undefined)
    packagesOf(released, ''); // refuses a wrong folder before anything runs
  else if (chosen.includes('upgrade')) throw new UsageError('--parts: upgrade needs --released');
  const needsFirewall = chosen.includes('quorum') || (chosen.includes('deploy') && cut > 0);
  if (needsFirewall && !enterNamespace()) return;

  const runs: Record<string, Run> = {};
  for (const name of chosen) runs[name] = { figures: await parts[name](parameters) };
  printFigures(runs);
  record(parameters.json, { bench: 'owners', parameters, runs });
}
