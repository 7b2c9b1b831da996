// The flags of `rooms`.

import { choices, file, type Given, integer, seed, text } from '../lib/parameters.js';

const PARTS = [
  'deploy',
  'faults',
  'forwarding',
  'standbys',
  'overload',
  'upgrade',
  'differential',
  'frameworks',
  'frames',
] as const;

export const flags = {
  parts: choices(PARTS, 'what is measured', ['deploy', 'faults', 'forwarding', 'standbys']),
  rooms: integer(1, 100_000, 'deploy, faults, overload: rooms', 2_000),
  sockets: integer(0, 5_000, 'deploy, faults: WebSockets', 200),
  rate: integer(1, 5_000, 'deploy, faults, overload: POSTs a second', 200),
  kills: integer(0, 20, 'faults: hosts that are killed', 10),
  overloads: choices(['pause', 'kills'], 'overload: its causes', ['pause', 'kills']),
  conversations: integer(1, 1_000_000, 'differential: conversations', 20_000),
  released: text('a built clone of release 0.5.0: upgrade begins with it, and differential tests it'),
  seed: seed(1),
  json: file('where the results are written'),
};

export type Parameters = Given<typeof flags>;
