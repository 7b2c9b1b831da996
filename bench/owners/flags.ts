// The flags of `owners`.

import { choices, file, type Given, integer, integers, seed, text } from '../../test/support/runs/flags.js';

const PARTS = ['takeover', 'spread', 'idle', 'young', 'repair'] as const;

export const flags = {
  parts: choices(PARTS, 'what is measured', PARTS),
  released: text(
    'spread, idle, repair: a built clone of an earlier release, or a project that has it installed',
  ),
  lease: integer(0, 60_000, 'idle: leaseMs of the claims, from 2,000; 0 for no lease', 5_000),
  claims: integer(10, 200_000, 'idle: claims of the owner', 50_000),
  takeovers: integer(1, 50_000, 'takeover: actors of the host that fails', 3_000),
  groups: integers(3, 20, 'spread: sizes of the group', [3, 5, 20]),
  callers: integer(2, 20, 'spread: the most hosts that get a call for one actor', 5),
  nodes: integers(4, 1_000, 'idle: sizes of the group', [20, 200]),
  minutes: integer(1, 120, 'idle: how long the requests are counted', 20),
  seeds: integer(1, 1_000, 'spread, young, repair: runs of each story', 5),
  seed: seed(1),
  json: file('where the results are written'),
};

export type Parameters = Given<typeof flags>;
