// The flags that the parts of `fresh` read.

import { type Given, integer, integers, seed, text } from '../../test/support/runs/flags.ts';
import { SIZES } from '../lib/hosted-names.ts';

export const flagsOfParts = {
  released: text('a built clone of an earlier release'),
  trials: integer(1, 50, 'peers: kills, and changes of each kind', 20),
  nodes: integers(5, 100, 'changes, power, outages, tls: the sizes of the groups', SIZES),
  rounds: integer(1, 99, 'cpu: a figure is their median', 61),
  seed: seed(1),
};

export type Parameters = Given<typeof flagsOfParts>;
