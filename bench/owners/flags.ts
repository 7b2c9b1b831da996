// The flags of `owners`.

import {
  choices,
  file,
  type Given,
  integer,
  integers,
  number,
  seed,
  text,
} from '../../test/support/runs/flags.js';

export const PARTS = [
  'deploy',
  'quorum',
  'close',
  'takeover',
  'spread',
  'idle',
  'young',
  'repair',
  'upgrade',
] as const;

export const flags = {
  parts: choices(PARTS, 'what is measured; by default all, but upgrade only with --released'),
  released: text(
    'spread, idle, repair, upgrade: a built clone of release 0.4.0 or later (spread: 0.7.0), or a project that has it installed',
  ),
  lease: integer(0, 60_000, 'deploy, quorum, idle: leaseMs of the claims, from 2,000; 0 for no lease', 5_000),
  actors: integer(10, 100_000, 'deploy: names of actors', 5_000),
  hosts: integer(6, 100, 'deploy: the most processes that serve at once', 30),
  rate: number(0.1, 100, 'deploy, quorum: calls a second at each host', 1),
  kills: integer(0, 20, 'deploy: hosts that are killed', 5),
  cut: integer(0, 30, 'deploy: seconds for which a host is cut off; all but 0 need root', 20),
  partition: integer(45, 3_600, 'quorum: seconds for which each partition lasts', 300),
  claims: integer(10, 200_000, 'close, idle: claims of the owner', 50_000),
  drawn: integer(1, 100_000, 'close: names that are found afterwards, and others that are claimed', 2_000),
  takeovers: integer(1, 50_000, 'takeover: actors of the host that fails', 3_000),
  groups: integers(3, 20, 'spread: sizes of the group', [3, 5, 20]),
  callers: integer(2, 20, 'spread: the most hosts that get a call for one actor', 5),
  nodes: integers(4, 1_000, 'idle: sizes of the group', [20, 200]),
  minutes: integer(1, 120, 'idle: how long the requests are counted', 20),
  seeds: integer(1, 1_000, 'spread, young, repair, upgrade: runs of each story', 5),
  seed: seed(1),
  json: file('where the results are written'),
};

export type Parameters = Given<typeof flags>;
