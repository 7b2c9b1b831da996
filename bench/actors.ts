// Claims and watches: races, take-overs and notices in virtual time; cost and size over TCP.

import { cost } from './actors/cost.js';
import { example } from './actors/example.js';
import { million } from './actors/million.js';
import { races, takeOvers } from './actors/races.js';
import { survival } from './actors/survival.js';
import { idle, notices } from './actors/watches.js';
import { choices, file, type Given, integer, seed } from './lib/parameters.js';
import { record } from './lib/results.js';
import { isReached, printFigures, type Run } from './processes/figures.js';

const parts = { races, takeovers: takeOvers, notices, idle, survival, cost, million, example };
const names = Object.keys(parts) as (keyof typeof parts)[];

export const flags = {
  parts: choices(names, 'what is measured', names),
  races: integer(1, 1_000_000, 'races in all networks together', 10_000),
  nodes: integer(30, 10_000, 'nodes of the largest simulated network', 1_000),
  actors: integer(1_000, 10_000_000, 'actors of the part `million`', 1_000_000),
  seed: seed(1),
  json: file('where the results are written'),
};

export type Parameters = Given<typeof flags>;

export async function run(parameters: Parameters): Promise<void> {
  const runs: Record<string, Run> = {};
  for (const name of parameters.parts) runs[name] = { figures: await parts[name](parameters) };
  printFigures(runs);
  if (!Object.values(runs).every(({ figures }) => figures.every(isReached))) process.exitCode = 1;
  record(parameters.json, { bench: 'actors', parameters, runs });
}
