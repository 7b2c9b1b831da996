// CPU time and memory of disgover's main operations, beside those of other libraries in the same run.

import { setTimeout as sleep } from 'node:timers/promises';
import { packagesOf } from '../../test/support/built/released.ts';
import { Child } from '../../test/support/processes/child.ts';
import { choices, file, flag, type Given, integer, text } from '../../test/support/runs/flags.ts';
import { digits, printTable } from '../../test/support/runs/report.ts';
import { record } from '../../test/support/runs/results.ts';
import { median } from '../../test/support/runs/stats.ts';
import { descriptorBudget } from '../../transports/sockets/idle-sockets.ts';
import { checkNodesFit } from './descriptors.ts';
import type { Command, Cost, Step } from './network.ts';

const PEERS = [
  'dht-rpc',
  'dht-rpc-tuned',
  'libp2p',
  'libp2p-tuned',
  'disgover-open',
  'disgover-tls',
] as const;
/** The adapters that store entities, where their names differ from those of the columns. */
const ADAPTERS: Readonly<Record<string, string>> = {
  disgover: 'disgover-tcp',
  'dht-rpc': 'dht-rpc-store',
  libp2p: 'libp2p-store',
};

export const flags = {
  nodes: integer(32, 1_000, 'nodes; they need the square of this in file descriptors', 64),
  entities: integer(4, 100, 'entities of each node', 10),
  peers: choices(PEERS, 'the libraries to compare with', ['disgover-open', 'dht-rpc', 'dht-rpc-tuned']),
  rounds: integer(1, 15, 'networks of each library; a figure is their median', 3),
  silence: integer(0, 600, 'seconds without requests before each cold step', 70),
  joins: flag('stops after the first registers, for which a larger network fits'),
  writes: flag('measures only joins and registers, without silences'),
  released: text('a built clone of an earlier release, which is measured too'),
  json: file('where the results are written'),
};

const ROWS: Readonly<Record<Step, string>> = {
  join: 'join, cpu µs',
  memory: 'heap after the joins, KiB',
  table: 'routing table after the joins, entries',
  settling: 'join until the tables have settled, cpu µs',
  settledMemory: 'heap when settled and silent, KiB',
  settledResident: 'resident memory then, KiB',
  settledLinks: 'open connections then',
  settledTable: 'routing table then, entries',
  register: 'first register, cold, cpu µs',
  registerWarm: 'register, once the holders are met, cpu µs',
  registerMany: 'the same with 64 in flight, cpu µs',
  findCold: 'find of an entity, cold, cpu µs',
  findTrusting: 'the same with maxAgeMs: Infinity, cpu µs',
  miss: 'absent id, cold, cpu µs',
  findYoung: 'find, sessions open, young copies, cpu µs',
  findOld: 'find, sessions open, copies older than 30 s, cpu µs',
  findCached: 'find from the cache, cpu ns',
};

/** A silence comes before each group but the first. */
const GROUPS: readonly (readonly Step[])[] = [
  ['join', 'memory', 'table', 'settling'],
  ['settledMemory', 'settledResident', 'settledLinks', 'settledTable', 'register'],
  ['findCold'],
  ['findTrusting'],
  // The warm registers come last, because the connections that they open would make the finds cheaper.
  ['miss', 'findYoung', 'findOld', 'registerWarm', 'registerMany'],
];
const WRITES: readonly Step[] = ['join', 'settling', 'register', 'registerWarm', 'registerMany'];
/** The machine's speed drifts by more than two builds differ, so the networks take many short turns at the cached find. */
const CACHED_TURNS = 15;
const STEP_MS = 600_000;
/** In a network of over 100 nodes, at most this fraction of the pairs connects until the first registers. */
const CONNECTED_AFTER_JOINS = 0.8;

/** One network in a process of its own. */
interface Network {
  readonly library: string;
  readonly child: Child;
  readonly figures: Partial<Record<Step, Cost>>;
  silentUntil: number;
}

export async function run(parameters: Given<typeof flags>): Promise<void> {
  const { nodes, entities, peers, rounds, silence, joins, writes, released, json } = parameters;
  checkNodesFit(nodes, descriptorBudget(), joins ? CONNECTED_AFTER_JOINS : 1);
  const folder = released && packagesOf(released, '').old;
  const libraries = ['disgover', ...peers, ...(folder ? ['released'] : [])];
  // Each round begins with another library, so that no library is always the first to work after a silence.
  const orderOf = (round: number) => {
    const first = round % libraries.length;
    return [...libraries.slice(first), ...libraries.slice(0, first)];
  };
  const networks: Network[] = Array.from({ length: rounds }, (_, round) => orderOf(round))
    .flat()
    .map((library) => {
      const child = new Child(new URL('network.ts', import.meta.url));
      return { library, child, figures: {}, silentUntil: 0 };
    });
  try {
    // Only one network works at a time. The others keep their silence meanwhile.
    for (const group of writes ? [WRITES] : joins ? GROUPS.slice(0, 2) : GROUPS) {
      console.error(`costs: ${group.join(', ')}`);
      for (const network of networks) {
        await sleep(Math.max(0, network.silentUntil - performance.now()));
        const { library, child, figures } = network;
        for (const step of group)
          figures[step] = await child.ask(
            { step, library: ADAPTERS[library] ?? library, nodes, entities, folder },
            STEP_MS,
          );
        network.silentUntil = performance.now() + 1_000 * silence;
      }
    }
    if (!joins && !writes) await measureCachedFinds(networks, { nodes, entities, folder });
  } finally {
    for (const { child } of networks) child.end();
  }

  const medianOf = (name: string, step: Step, what: keyof Cost) =>
    median(
      networks.filter(({ library }) => library === name).map(({ figures }) => figures[step]?.[what] ?? 0),
    );
  const others = libraries.slice(1);
  const rowsOf = (title: string, step: Step, what: keyof Cost) => {
    const ours = medianOf('disgover', step, what);
    if (ours === 0) return [];
    const places = what === 'value' ? 0 : 2;
    const cells = (figure: number) =>
      figure === 0 ? ['', ''] : [digits(figure, places), digits(figure / ours, 2)];
    return [[title, digits(ours, places), ...others.flatMap((name) => cells(medianOf(name, step, what)))]];
  };
  console.log(
    `costs / ${nodes} nodes, median of ${rounds}; a ratio is the other library's figure over disgover's`,
  );
  printTable([
    ['for each node or call', 'disgover', ...others.flatMap((name) => [name, 'ratio'])],
    ...(Object.entries(ROWS) as [Step, string][]).flatMap(([step, title]) => [
      ...rowsOf(title, step, 'value'),
      ...rowsOf('  requests', step, 'requests'),
      ...rowsOf('  dials', step, 'dials'),
    ]),
  ]);
  const results = networks.map(({ library, figures }) => ({ library, ...figures }));
  record(json, { bench: 'costs', parameters, results });
}

async function measureCachedFinds(networks: readonly Network[], shared: Omit<Command, 'step' | 'library'>) {
  const samples = new Map(networks.map((network) => [network, [] as number[]]));
  for (let turn = 0; turn < CACHED_TURNS; turn++)
    for (const [{ child, library }, figures] of samples)
      figures.push((await child.ask<Cost>({ step: 'findCached', library, ...shared }, STEP_MS)).value);
  for (const [network, figures] of samples) network.figures.findCached = { value: median(figures) };
}
