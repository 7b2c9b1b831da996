// Dials, signatures, requests and round trips of joins, registrations and finds, counted in virtual time.

import { file, flag, type Given, integer, seed } from '../lib/parameters.js';
import { digits, printTable } from '../lib/report.js';
import { record } from '../lib/results.js';
import { meanOf } from '../lib/stats.js';
import { countDials } from './count.js';

export const flags = {
  nodes: integer(30, 10_000, 'nodes', 128),
  samples: integer(5, 10_000, 'of each operation', 50),
  'round-trip': integer(1, 1_000, 'milliseconds between two nodes and back', 50),
  secret: flag('the group has a secret'),
  seed: seed(1),
  json: file('where the results are written'),
};

export async function run(parameters: Given<typeof flags>): Promise<void> {
  const { nodes, 'round-trip': roundTrip, secret, json } = parameters;
  const operations = await countDials(parameters);
  const columns = ['dials', 'accepts', 'signatures', 'requests', 'roundTrips'] as const;
  console.log(`dials / ${nodes} nodes, ${roundTrip} ms, ${secret ? 'with' : 'without'} a secret, cold`);
  printTable([
    ['mean', 'dials', 'accepts', 'signatures', 'requests', 'round trips'],
    ...Object.entries(operations).map(([name, samples]) => [
      name,
      ...columns.map((column) => digits(meanOf(samples.map((sample) => sample[column])), 2)),
    ]),
  ]);
  record(json, { bench: 'dials', parameters, results: operations });
}
