// The flags of `owners`.

import { choices, file, type Given, integer, number, seed } from '../../support/runs/flags.js';

const PARTS = ['deploy', 'quorum', 'close'] as const;

export const flags = {
  parts: choices(PARTS, 'what is checked', PARTS),
  lease: integer(0, 60_000, 'deploy, quorum: leaseMs of the claims, from 2,000; 0 for no lease', 5_000),
  actors: integer(10, 100_000, 'deploy: names of actors', 5_000),
  hosts: integer(6, 100, 'deploy: the most processes that serve at once', 30),
  rate: number(0.1, 100, 'deploy, quorum: calls a second at each host', 1),
  kills: integer(0, 20, 'deploy: hosts that are killed', 5),
  cut: integer(0, 30, 'deploy: seconds for which a host is cut off; all but 0 need root', 20),
  partition: integer(45, 3_600, 'quorum: seconds for which each partition lasts', 300),
  claims: integer(10, 200_000, 'close: claims of the owner', 50_000),
  drawn: integer(1, 100_000, 'close: names that are found afterwards, and others that are claimed', 2_000),
  seed: seed(1),
  json: file('where the results are written'),
};

export type Parameters = Given<typeof flags>;
