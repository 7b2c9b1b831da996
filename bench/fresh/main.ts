// How soon a crash or a change reaches the caches of readers, and what that costs. SPEED.md has the methods and the figures.

import { printFigures, type Run } from '../../test/support/runs/figures.ts';
import { choices, file, type Given } from '../../test/support/runs/flags.ts';
import { record } from '../../test/support/runs/results.ts';
import { UsageError } from '../../test/support/runs/usage-error.ts';
import { cpu } from './cpu.ts';
import { pages, readers } from './crowds.ts';
import { changes, power } from './delays.ts';
import { dead, frames } from './frames.ts';
import { outages } from './outages.ts';
import { flagsOfParts } from './parameters.ts';
import { peers } from './peers.ts';
import { tls } from './tls.ts';

const MEASURES = { peers, changes, power, outages, tls, frames, dead, cpu, readers, pages };
const PARTS = Object.keys(MEASURES) as (keyof typeof MEASURES)[];
const RATIOS: readonly string[] = ['frames', 'dead', 'cpu'];

export const flags = {
  what: choices(PARTS, `what is measured; ${RATIOS.join(', ')} need --released`, ['peers']),
  ...flagsOfParts,
  json: file('where the results are written'),
};

export async function run(parameters: Given<typeof flags>): Promise<void> {
  const ratio = parameters.what.find((part) => RATIOS.includes(part));
  if (ratio !== undefined && parameters.released === undefined)
    throw new UsageError(`--what ${ratio} needs --released`);
  const runs: Record<string, Run> = {};
  for (const part of parameters.what) {
    runs[part] = { figures: await MEASURES[part](parameters) };
    printFigures({ [part]: runs[part] });
  }
  record(parameters.json, { bench: 'fresh', parameters, runs });
}
