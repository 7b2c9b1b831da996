// The flags of `writes`.

import { choices, file, type Given, integer, seed, text } from '../../test/support/runs/flags.ts';

export const flags = {
  parts: choices(['frames', 'million', 'week'] as const, 'what is measured; million needs --released', [
    'frames',
  ]),
  nodes: integer(5, 1_000, 'frames: nodes in the group', 100),
  names: integer(1_000, 5_000_000, 'million: names of the host', 1_000_000),
  rounds: integer(1, 9, 'million: a figure is their median', 3),
  days: integer(3, 365, 'week: how long it lasts', 7),
  released: text('frames, million: a built clone of an earlier release, which then runs too'),
  seed: seed(1),
  json: file('where the results are written'),
};

export type Parameters = Given<typeof flags>;
