// The proved level of claims: what it costs, and how it gets through deploys.

import { actors, Disgover, Identity, memory } from '../../test/support/built/disgover.js';
import { gate } from '../../test/support/runs/figures.js';
import { choices, file, type Given, integer, seed, text } from '../../test/support/runs/flags.js';
import { record } from '../../test/support/runs/results.js';
import { UsageError } from '../../test/support/runs/usage-error.js';
import { releasedBuild } from '../owners/simulated.js';
import { claimCost, idleCost } from './costs.js';
import { largeOwner, rollingDeploy } from './deploys.js';
import { LEASE_MS } from './fleet.js';
import { scaling } from './scaling.js';
import { upgradeAndBack } from './upgrade.js';

const PARTS = ['claim', 'idle', 'large', 'deploy', 'scale', 'upgrade', 'upgrade-proved'] as const;
const SCALE = { hosts: { fewest: 3, usual: 30, most: 100 }, names: 2_000, callsPerSecond: 50 };

export const flags = {
  parts: choices(PARTS, 'the upgrades need --released', [
    'claim',
    'idle',
    'large',
    'deploy',
    'scale',
  ] as const),
  rounds: integer(1, 1_000, 'of each side, in `claim` and `idle`', 31),
  owners: integer(3, 79, 'in `idle`', 61),
  names: integer(1, 125_000, 'of the owner, in `large`', 100_000),
  seed: seed(1),
  seeds: integer(1, 1_000, 'in `deploy` and the upgrades', 5),
  released: text('a built clone of a release: for `upgrade-proved`, 0.8.0 or later'),
  json: file('where the figures are written'),
};

export async function run(given: Given<typeof flags>): Promise<void> {
  const parts: readonly (typeof PARTS)[number][] = given.parts;
  if (parts.some((part) => part.startsWith('upgrade')) && given.released === undefined)
    throw new UsageError('--parts: upgrade needs --released');
  const seeds = Array.from({ length: given.seeds }, (_, i) => given.seed + i);
  const upgrade = async (options: object) =>
    upgradeAndBack({ build: await releasedBuild(given.released as string), ...options }, seeds);
  const runs = {
    claim: () => claimCost(given.rounds),
    idle: () => idleCost(given.owners, given.rounds, given.seed),
    large: () => largeOwner(given.names, given.seed),
    deploy: () => rollingDeploy(seeds),
    scale: () => scaling({ Disgover, memory, actors, Identity }, SCALE, given.seed),
    upgrade: () => upgrade({}),
    'upgrade-proved': () => upgrade({ maxLeaseMs: LEASE_MS }),
  };
  const results: Record<string, unknown> = {};
  for (const part of parts) results[part] = gate(part, await runs[part]());
  record(given.json, { bench: 'pledges', parameters: given, results });
}
