// The process of one network in `costs`. It runs the step that it is asked for, and answers with its cost.

import { subscribe } from 'node:diagnostics_channel';
import { setTimeout as sleep } from 'node:timers/promises';
import { SeededRandom } from '../../src/testing/seeded-random.ts';
import { shuffle } from '../../test/support/choose.ts';
import { serve } from '../../test/support/processes/child.ts';
import { inFlight } from '../../test/support/runs/in-flight.ts';
import { meanOf } from '../../test/support/runs/stats.ts';
import { closest } from '../lib/closest.ts';
import { loadLibrary } from '../peers/libraries.ts';
import { used } from '../peers/measure-memory.ts';
import { settled, startNetwork } from '../peers/network.ts';
import type { Library, PeerNode } from '../peers/peer.ts';

export type Step = keyof typeof steps;

export interface Command {
  readonly step: Step;
  /** The name of an adapter, or `released`. */
  readonly library: string;
  readonly nodes: number;
  /** Of each node. */
  readonly entities: number;
  /** The package of the earlier release. */
  readonly folder?: string | undefined;
}

/** For each node or call. */
export interface Cost {
  /** Memory in KiB, a count, or µs of CPU time. */
  readonly value: number;
  /** That all nodes have sent during a call. */
  readonly requests?: number;
  /** The TCP connections that all nodes have opened during a call. */
  readonly dials?: number;
}

interface Find {
  readonly asker: PeerNode;
  readonly id: string;
  /** Absent for an id that nobody has. */
  readonly where?: string;
}

/** These nodes start first, so that what a library costs once is not counted. */
const REHEARSED = 4;
/** Finds by each node in a cold step. More would reuse the sessions of the first ones. */
const COLD_FINDS = 2;
const CACHED_FINDS = 50_000;
/** Copies need a confirmation after 30 s. */
const AGING_MS = 31_000;
/** Nodes have met their holders when a register takes fewer dials than this, on average. */
const WARM_DIALS = 0.2;
const MAX_WARM_UPS = 25;
/** Timed registers by each node after that. */
const WARM_REGISTERS = 2;
const BUSY_HOSTS = 2;
const BUSY_CALLS = 320;
const WIDTH = 64;

let library: Library;
let nodes: readonly PeerNode[];
let usedBefore: Awaited<ReturnType<typeof used>>;
/** The finds of entities, by node. */
const finds = new Map<PeerNode, Find[]>();
let joinCost = 0;
let dials = 0;
subscribe('net.server.socket', () => dials++);

const steps = {
  async join(command: Command): Promise<Cost> {
    library = await load(command);
    for (const node of await startNetwork(library, REHEARSED, { counts: true }, false)) await node.close();
    usedBefore = await used();
    dials = 0;
    const { value } = await timed(command.nodes, async () => {
      nodes = await startNetwork(library, command.nodes, { counts: true }, false);
    });
    joinCost = value;
    return { value, dials: dials / nodes.length };
  },

  memory: () => memory('heap', 0),

  table,

  /** Includes the joins. */
  async settling({ nodes: count }: Command): Promise<Cost> {
    const { value } = await timed(count, () => settled(nodes));
    return { value: joinCost + value, dials: dials / count };
  },

  settledMemory: () => memory('heap'),

  settledResident: () => memory('resident'),

  settledLinks: async () => ({ value: meanOf(nodes.map((node) => node.links?.() ?? 0)) }),

  settledTable: table,

  async register({ entities }: Command): Promise<Cost> {
    const ids: string[] = [];
    const figure = await register(1, ids);
    await register(entities - 1, ids);
    planFinds(ids);
    return figure;
  },

  async registerWarm(): Promise<Cost> {
    for (let i = 0; i < MAX_WARM_UPS; i++) if ((await register(1)).dials < WARM_DIALS) break;
    return register(WARM_REGISTERS);
  },

  /** A few nodes in turn make many calls at once. The first pass compiles that path. */
  async registerMany(): Promise<Cost> {
    const hosts = nodes.slice(0, BUSY_HOSTS);
    const registerAll = async () => {
      for (const host of hosts) await inFlight(WIDTH, BUSY_CALLS, () => host.register());
    };
    await registerAll();
    return timedCalls(hosts.length * BUSY_CALLS, registerAll);
  },

  findCold: () => find(some(0, COLD_FINDS)),

  findTrusting: () => find(some(COLD_FINDS, 2 * COLD_FINDS), Number.POSITIVE_INFINITY),

  miss: () => find(some(0, COLD_FINDS).map(({ asker }) => ({ asker, id: library.unusedId() }))),

  async findYoung(): Promise<Cost> {
    // These finds open the sessions to the holders, and from the holders to the hosts. They renew the copies.
    for (let i = 0; i < 2; i++) await find(some(), 0);
    return find(some());
  },

  async findOld(): Promise<Cost> {
    await sleep(AGING_MS);
    return find(some());
  },

  /** In nanoseconds. 0 for a library without a cache. */
  async findCached(): Promise<Cost> {
    if (nodes[0]?.findCached === undefined) return { value: 0 };
    const planned = some();
    const findAll = async () => {
      for (let i = 0; i < CACHED_FINDS; i++) {
        const { asker, id } = planned[i % planned.length] as Find;
        await asker.findCached?.(id);
      }
    };
    // This fills the caches with young copies.
    await find(planned, 0);
    return { value: 1_000 * (await timed(CACHED_FINDS, findAll)).value };
  },
};

async function memory(kind: keyof typeof usedBefore, pauseMs?: number): Promise<Cost> {
  return { value: ((await used(pauseMs))[kind] - usedBefore[kind]) / nodes.length / 1_024 };
}

async function table(): Promise<Cost> {
  return { value: meanOf(nodes.map((node) => node.tableSize())) };
}

async function load({ library: name, folder }: Command): Promise<Library> {
  if (name !== 'released') return loadLibrary(name);
  return (await import('../peers/disgover.ts')).ofPackage(folder as string);
}

/**
 * Gives each entity to one node that neither hosts nor holds it. A second find would meet copies that the
 * first has had confirmed. `ids` are of all nodes in turn.
 */
function planFinds(ids: readonly string[]): void {
  const nodeIds = nodes.map(({ address }) => address.id);
  const random = new SeededRandom(1);
  for (const node of nodes) finds.set(node, []);
  const plannedAt = (node: PeerNode) => finds.get(node) as Find[];
  for (const [i, id] of shuffle([...ids.entries()], random)) {
    const host = nodes[i % nodes.length] as PeerNode;
    const holders = new Set(closest(id, nodeIds, library.k + 1, library.keyOf));
    const foreign = nodes.filter((node) => node !== host && !holders.has(node.address.id));
    const asker = shuffle(foreign, random).reduce((a, b) =>
      plannedAt(b).length < plannedAt(a).length ? b : a,
    );
    plannedAt(asker).push({ asker, id, where: host.address.where });
  }
}

/** This range of the finds of each node. */
function some(from = 0, to?: number): readonly Find[] {
  return shuffle(
    [...finds.values()].flatMap((planned) => planned.slice(from, to)),
    new SeededRandom(1),
  );
}

/** Each node registers `count` new entities, in turn. Their ids are added to `ids`. */
function register(count: number, ids: string[] = []): Promise<Required<Cost>> {
  return timedCalls(count * nodes.length, async () => {
    for (let i = 0; i < count; i++) for (const node of nodes) ids.push(await node.register());
  });
}

function find(planned: readonly Find[], maxAgeMs?: number): Promise<Cost> {
  return timedCalls(planned.length, async () => {
    for (const { asker, id, where } of planned) {
      const isRight =
        where === undefined ? await asker.misses?.(id) : (await asker.find(id, maxAgeMs)) === where;
      if (!isRight) throw new Error(`${library.name} gave a wrong answer for ${id}`);
    }
  });
}

async function timed(count: number, work: () => Promise<unknown>): Promise<Cost> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return { value: (user + system) / count };
}

async function timedCalls(count: number, work: () => Promise<unknown>): Promise<Required<Cost>> {
  const sent = () => nodes.reduce((sum, node) => sum + (node.requests?.() ?? 0), 0);
  const before = { sent: sent(), dials };
  const { value } = await timed(count, work);
  return { value, requests: (sent() - before.sent) / count, dials: (dials - before.dials) / count };
}

serve((command: Command) => steps[command.step](command));
