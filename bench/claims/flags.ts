// The flags of `claims`.

import { choices, file, type Given, integer, seed } from '../../test/support/runs/flags.js';

const PARTS = ['takeovers', 'notices', 'idle', 'survival', 'cost', 'million'] as const;

export const flags = {
  parts: choices(PARTS, 'what is measured', PARTS),
  nodes: integer(30, 10_000, 'nodes of the largest simulated network', 1_000),
  actors: integer(1_000, 10_000_000, 'actors of the part `million`', 1_000_000),
  seed: seed(1),
  json: file('where the results are written'),
};

export type Parameters = Given<typeof flags>;
