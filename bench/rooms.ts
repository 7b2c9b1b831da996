// `disgover/actors` and waiting claims in real processes: deploys and faults behind nginx, overload, and forwarding.

import { enterNamespace } from './faults/namespace.js';
import { choices, file, type Given, integer, seed, text } from './lib/parameters.js';
import { record } from './lib/results.js';
import { isReached, printFigures, type Run } from './processes/figures.js';
import { differential } from './rooms/differential.js';
import { forwarding } from './rooms/forwarding.js';
import { frames } from './rooms/frames.js';
import { frameworks } from './rooms/frameworks.js';
import { overload } from './rooms/overload.js';
import { standbys } from './rooms/standbys.js';
import { deploy, faults } from './rooms/stories.js';
import { upgrade } from './rooms/upgrade.js';

const parts = { deploy, faults, forwarding, standbys, overload, upgrade, differential, frameworks, frames };
const names = Object.keys(parts) as (keyof typeof parts)[];

export const flags = {
  parts: choices(names, 'what is measured', ['deploy', 'faults', 'forwarding', 'standbys']),
  rooms: integer(1, 100_000, 'deploy, faults, overload: rooms', 2_000),
  sockets: integer(0, 5_000, 'deploy, faults: WebSockets', 200),
  rate: integer(1, 5_000, 'deploy, faults, overload: POSTs a second', 200),
  kills: integer(0, 20, 'faults: hosts that are killed', 10),
  overloads: choices(['pause', 'kills'], 'overload: its causes', ['pause', 'kills']),
  conversations: integer(1, 1_000_000, 'differential: conversations', 20_000),
  released: text('a built clone of release 0.5.0: upgrade begins with it, and differential tests it'),
  seed: seed(1),
  json: file('where the results are written'),
};

export type Parameters = Given<typeof flags>;

export async function run(parameters: Parameters): Promise<void> {
  if (parameters.parts.includes('faults') && !enterNamespace()) return;
  const runs: Record<string, Run> = {};
  for (const name of parameters.parts) runs[name] = { figures: await parts[name](parameters) };
  printFigures(runs);
  if (!Object.values(runs).every(({ figures }) => figures.every(isReached))) process.exitCode = 1;
  record(parameters.json, { bench: 'rooms', parameters, runs });
}
