// The flags of `replicas`.

import { choices, file, type Given, integer, integers, seed, text } from '../../test/support/runs/flags.ts';

const PARTS = ['survival', 'counts', 'repair', 'million'] as const;

export const flags = {
  parts: choices(PARTS, 'what is measured', PARTS),
  nodes: integers(50, 5_000, 'counts: the sizes of the groups', [100, 1_000]),
  released: text('repair: a built clone of an earlier release, or a project that has it installed'),
  seeds: integer(1, 1_000, 'repair: runs of each story', 5),
  names: integer(1_000, 10_000_000, 'million: registered names', 1_000_000),
  seed: seed(1),
  json: file('where the results are written'),
};

export type Parameters = Given<typeof flags>;
