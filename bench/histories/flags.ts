// The flags of `histories`.

import { choices, file, flag, type Given, integer, integers, seed, text } from '../lib/parameters.js';

const FAMILIES = ['finds', 'owners', 'actors'] as const;

export const flags = {
  seed: seed(1),
  from: integer(0, 2 ** 32 - 1, 'another name for --seed'),
  seeds: integer(1, 1_000_000, 'histories, with the seeds from --seed on', 2_000),
  steps: integer(1, 1_000, 'in each history of agents', 40),
  plain: flag('of plain nodes, without a cluster'),
  family: choices(
    FAMILIES,
    'with --plain: histories of registrations and finds, of claims and their owners, or of disgover/actors',
    FAMILIES,
  ),
  released: text('with --plain: a built clone of an earlier release, which half of the nodes run'),
  control: flag('with a control plane'),
  only: integers(0, 1_000, 'run only the steps with these numbers', []),
  shrink: integer(0, 1_000, 'wrong histories that are shrunk and told; with --plain, one of each kind', 3),
  trace: flag('print each step, and between them the logs, and the checks or the control state'),
  save: file('where the history of --seed is saved; only this history runs'),
  replay: text('a file of --save, which runs instead of random histories'),
  json: file('where the figures are written'),
};

export type Parameters = Given<typeof flags>;
