// The proved level of claims: what it costs, and how it gets through deploys.

import { actors, Disgover, Identity, memory } from '../../test/support/built/disgover.js';
import { gate } from '../../test/support/runs/figures.js';
import { choices, file, type Given, integer, seed } from '../../test/support/runs/flags.js';
import { record } from '../../test/support/runs/results.js';
import { claimCost, idleCost } from './costs.js';
import { largeOwner, rollingDeploy } from './deploys.js';
import { scaling } from './scaling.js';

const PARTS = ['claim', 'idle', 'large', 'deploy', 'scale'] as const;
const SCALE = { hosts: { fewest: 3, usual: 30, most: 100 }, names: 2_000, callsPerSecond: 50 };

export const flags = {
  parts: choices(PARTS, 'what is measured', PARTS),
  rounds: integer(1, 1_000, 'of each side, in `claim` and `idle`', 31),
  owners: integer(3, 79, 'in `idle`', 61),
  names: integer(1, 125_000, 'of the owner, in `large`', 100_000),
  seed: seed(1),
  seeds: integer(1, 1_000, 'in `deploy`', 5),
  json: file('where the figures are written'),
};

export async function run(given: Given<typeof flags>): Promise<void> {
  const seeds = Array.from({ length: given.seeds }, (_, i) => given.seed + i);
  const runs = {
    claim: () => claimCost(given.rounds),
    idle: () => idleCost(given.owners, given.rounds, given.seed),
    large: () => largeOwner(given.names, given.seed),
    deploy: () => rollingDeploy(seeds),
    scale: () => scaling({ Disgover, memory, actors, Identity }, SCALE, given.seed),
  };
  const results: Record<string, unknown> = {};
  for (const part of given.parts) results[part] = gate(part, await runs[part]());
  record(given.json, { bench: 'pledges', parameters: given, results });
}
