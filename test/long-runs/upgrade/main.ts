// Every check of the upgrade from the previous release: nodes, agents, the control plane, claims, finds and sets.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Packages, packagesOf } from '../../support/built/released.ts';
import { gate } from '../../support/runs/figures.ts';
import { choices, file, type Given, integer, parametersOf, seed, text } from '../../support/runs/flags.ts';
import { record } from '../../support/runs/results.ts';
import { UsageError } from '../../support/runs/usage-error.ts';
import { flags as historyFlags } from '../histories/flags.ts';
import { runMixed } from '../histories/mixed.ts';
import { rollControlled } from './agents/controlled.ts';
import { openFolders, roll } from './agents/parts.ts';
import { rollKeepers } from './keepers.ts';
import { inOneGroup, keptApart } from './nodes.ts';
import { followChanges } from './notices.ts';
import { rollWithSet } from './rolling-set.ts';

const PARTS = [
  'nodes',
  'notices',
  'folders',
  'rolling',
  'pool',
  'control',
  'keepers',
  'secret',
  'finds',
  'sets',
  'refused',
] as const;
type Part = (typeof PARTS)[number];

export const flags = {
  what: choices(PARTS, 'what is checked; by default all, but refused only with --refused'),
  released: text('a built clone of a release, or a project that has it installed; default: 0.10.0'),
  refused: text('of refused: the same for release 0.9.0'),
  folders: integer(1, 1_000, 'of folders: old agents that are killed while clients write', 20),
  histories: integer(1, 1_000_000, 'of finds and sets: random histories', 100),
  seed: seed(1),
  json: file('where the figures are written'),
};

type Parameters = Given<typeof flags>;

export async function run(given: Parameters): Promise<void> {
  const chosen = given.what ?? PARTS.filter((part) => part !== 'refused' || given.refused !== undefined);
  if (chosen.includes('refused') && given.refused === undefined)
    throw new UsageError('--what: refused needs --refused');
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
  const histories = (family: string) => {
    console.log(`${family} / random histories, with half of the nodes new`);
    const args = ['--family', family, '--seed', `${given.seed}`, '--seeds', `${given.histories}`];
    return runMixed({ ...parametersOf(args, historyFlags), released: old }, old);
  };
  return {
    nodes: async () => gate('nodes / processes of both releases in one group', await inOneGroup(packages)),
    notices: async () =>
      gate('notices / until cached finds and watches show a change', await followChanges(packages)),
    folders: () => openFolders(packages, given.folders, given.seed),
    rolling: () => roll(packages, scratch),
    pool: async () => gate('pool / a set through a rolling upgrade', await rollWithSet(packages, scratch)),
    control: () => rollControlled(packages, mkdtempSync(join(scratch, 'control-'))),
    keepers: async () =>
      gate('keepers / keepers and hosts of actors, one by one', await rollKeepers(packages, scratch, false)),
    secret: async () =>
      gate(
        'secret / the same with a secret, which changes halfway',
        await rollKeepers(packages, scratch, true),
      ),
    finds: () => histories('finds'),
    sets: () => histories('sets'),
    refused: async () =>
      gate('refused / a release that is too old', await keptApart(packagesOf(given.refused, scratch))),
  };
}
