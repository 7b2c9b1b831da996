// What writes cost a simulated group: a few at a time, a million at one host, and a week of deploys.

import { printFigures, type Run } from '../../test/support/runs/figures.ts';
import { record } from '../../test/support/runs/results.ts';
import type { Parameters } from './flags.ts';
import { frames } from './frames.ts';
import { million } from './million.ts';
import { week } from './week.ts';

export { flags } from './flags.ts';

export async function run(parameters: Parameters): Promise<void> {
  const runs: Record<string, Run> = {};
  for (const part of parameters.parts)
    runs[part] = { figures: await { frames, million, week }[part](parameters) };
  printFigures(runs);
  record(parameters.json, { bench: 'writes', parameters, runs });
}
