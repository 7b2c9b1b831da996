// Every check of the upgrade from an earlier release: agents, the control plane, claims, actors, finds and sets.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Packages, packagesOf } from '../../support/built/released.js';
import { LEASE_MS } from '../../support/proved/fleet.js';
import { gate } from '../../support/runs/figures.js';
import { choices, file, type Given, integer, parametersOf, seed, text } from '../../support/runs/flags.js';
import { record } from '../../support/runs/results.js';
import { UsageError } from '../../support/runs/usage-error.js';
import { trafficFlags } from '../actors/flags.js';
import { flags as historyFlags } from '../histories/flags.js';
import { runMixed } from '../histories/mixed.js';
import { releasedBuild } from '../owners/simulated.js';
import { rollControlled } from './agents/controlled.js';
import { openFolders, roll } from './agents/parts.js';
import { upgradeUnderPosts } from './bodies.js';
import { upgradeOwners } from './owners.js';
import { upgradeAndBack } from './pledges.js';
import { rollback } from './rollback.js';

/** The parts that work with 0.2.0, which is built if no release is given. */
const OF_AGENTS = ['folders', 'rolling'] as const;
const PARTS = [
  ...OF_AGENTS,
  'control',
  'owners',
  'pledges',
  'proved',
  'finds',
  'sets',
  'actors',
  'rollback',
] as const;
type Part = (typeof PARTS)[number];

export const flags = {
  what: choices(PARTS, 'what is checked; by default all, but without --released only folders and rolling'),
  released: text('a built clone of a release, or a project that has it installed; default: 0.2.0'),
  folders: integer(1, 1_000, 'of folders: old agents that are killed while clients write', 20),
  seeds: integer(1, 1_000, 'of owners, pledges and proved: runs of each story', 5),
  histories: integer(1, 1_000_000, 'of finds and sets: random histories', 100),
  ...trafficFlags,
  seed: seed(1),
  json: file('where the figures are written'),
};

type Parameters = Given<typeof flags>;

export async function run(given: Parameters): Promise<void> {
  const possible: readonly Part[] = given.released === undefined ? OF_AGENTS : PARTS;
  const chosen = given.what ?? possible;
  const impossible = chosen.find((part) => !possible.includes(part));
  if (impossible !== undefined) throw new UsageError(`--what: ${impossible} needs --released`);
  const scratch = mkdtempSync(join(tmpdir(), 'disgover-upgrade-'));
  try {
    const parts = partsOf(packagesOf(given.released, scratch), scratch, given);
    const results: Partial<Record<Part, unknown>> = {};
    for (const part of chosen) results[part] = await parts[part]();
    record(given.json, { bench: 'upgrade', parameters: given, results });
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

/** Each part prints its figures as soon as it has ended. */
function partsOf(
  packages: Packages,
  scratch: string,
  given: Parameters,
): Record<Part, () => Promise<unknown>> {
  const { old } = packages;
  const seeds = Array.from({ length: given.seeds }, (_, i) => given.seed + i);
  const pledges = async (options: object) =>
    upgradeAndBack({ build: await releasedBuild(old), ...options }, seeds);
  const histories = (family: string) => {
    console.log(`${family} / random histories, with half of the nodes new`);
    const args = ['--family', family, '--seed', `${given.seed}`, '--seeds', `${given.histories}`];
    return runMixed({ ...parametersOf(args, historyFlags), released: old }, old);
  };
  return {
    folders: () => openFolders(packages, given.folders, given.seed),
    rolling: () => roll(packages, scratch),
    control: () => rollControlled(packages, mkdtempSync(join(scratch, 'control-'))),
    owners: async () =>
      gate('owners / a group of two releases', await upgradeOwners(await releasedBuild(old), seeds)),
    pledges: async () => gate('pledges / the upgrade turns maxLeaseMs on', await pledges({})),
    proved: async () =>
      gate('proved / both releases have maxLeaseMs', await pledges({ maxLeaseMs: LEASE_MS })),
    finds: () => histories('finds'),
    sets: () => histories('sets'),
    actors: async () =>
      gate('actors / small, large and slow bodies', await upgradeUnderPosts(old, given.seed)),
    rollback: async () => gate('rollback / pauses and kills behind nginx', await rollback(old, given)),
  };
}
