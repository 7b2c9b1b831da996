// How soon a crash or a change reaches the caches of readers, and what that costs. SPEED.md has the methods and the figures.

import { printFigures, type Run } from '../../test/support/runs/figures.ts';
import { choices, file, type Given, integer, integers, seed, text } from '../../test/support/runs/flags.ts';
import { record } from '../../test/support/runs/results.ts';
import { UsageError } from '../../test/support/runs/usage-error.ts';
import { SIZES } from '../lib/hosted-names.ts';
import { cpu } from './cpu.ts';
import { pages, readers } from './crowds.ts';
import { changes, power } from './delays.ts';
import { dead, frames } from './frames.ts';
import { outages } from './outages.ts';
import { peers } from './peers.ts';
import { tls } from './tls.ts';

const MEASURES = { peers, changes, power, outages, tls, frames, dead, cpu, readers, pages };
const PARTS = Object.keys(MEASURES) as (keyof typeof MEASURES)[];
const RATIOS: readonly string[] = ['frames', 'dead', 'cpu'];

export const flags = {
  what: choices(PARTS, `what is measured; ${RATIOS.join(', ')} need --released`, ['peers']),
  released: text('a built clone of an earlier release'),
  trials: integer(1, 50, 'peers: kills, and changes of each kind', 20),
  nodes: integers(5, 100, 'changes, power, outages, tls: the sizes of the groups', SIZES),
  rounds: integer(1, 99, 'cpu: a figure is their median', 21),
  seed: seed(1),
  json: file('where the results are written'),
};

export type Parameters = Given<typeof flags>;

export async function run(parameters: Parameters): Promise<void> {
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
