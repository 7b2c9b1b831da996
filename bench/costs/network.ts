// The process of one network in `costs`. It runs the step that it is asked for, and answers with its cost.

import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from '../lib/child.js';
import { closest } from '../lib/closest.js';
import { chooser, shuffle } from '../lib/random.js';
import { meanOf } from '../lib/stats.js';
import { used } from '../peers/measure-memory.js';
import { settled, startNetwork } from '../peers/network.js';
import type { Library, PeerNode } from '../peers/peer.js';

export type Step = keyof typeof steps;

export interface Command {
  readonly step: Step;
  readonly library: 'dht-rpc' | 'libp2p' | 'disgover' | 'released';
  readonly nodes: number;
  /** Of each node. */
  readonly entities: number;
  /** The package of the earlier release. */
  readonly folder?: string | undefined;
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
/** Copies need a confirmation after 30 s, and idle sessions close after 60 s. */
const AGING_MS = 31_000;

let library: Library;
let nodes: readonly PeerNode[];
let heapBefore: number;
/** The finds of entities, by node. */
const finds = new Map<PeerNode, Find[]>();

/** Memory is in KiB, and a table in entries, for each node. The other figures are µs of processor time for each node or call. */
const steps = {
  async join(command: Command): Promise<number> {
    library = await load(command);
    for (const node of await startNetwork(library, REHEARSED, {}, false)) await node.close();
    heapBefore = (await used()).heap;
    return timed(command.nodes, async () => {
      nodes = await startNetwork(library, command.nodes, {}, false);
    });
  },

  memory,

  table,

  upkeep: () => timed(nodes.length, () => settled(nodes)),

  settledMemory: memory,

  settledTable: table,

  async register({ entities }: Command): Promise<number> {
    const ids: string[] = [];
    const figure = await timed(nodes.length, async () => {
      for (const node of nodes) ids.push(await node.register());
    });
    while (ids.length < entities * nodes.length) for (const node of nodes) ids.push(await node.register());
    planFinds(ids);
    return figure;
  },

  findCold: () => find(some(0, COLD_FINDS)),

  findTrusting: () => find(some(COLD_FINDS, 2 * COLD_FINDS), Number.POSITIVE_INFINITY),

  miss: () => find(some(0, COLD_FINDS).map(({ asker }) => ({ asker, id: library.unusedId() }))),

  async findYoung(): Promise<number> {
    // These finds open the sessions to the holders, and from the holders to the hosts. They renew the copies.
    for (let i = 0; i < 2; i++) await find(some(), 0);
    return find(some());
  },

  async findOld(): Promise<number> {
    await sleep(AGING_MS);
    return find(some());
  },

  /** In nanoseconds. 0 for a library without a cache. */
  async findCached(): Promise<number> {
    if (nodes[0]?.findCached === undefined) return 0;
    const planned = some();
    const findAll = async () => {
      for (let i = 0; i < CACHED_FINDS; i++) {
        const { asker, id } = planned[i % planned.length] as Find;
        await asker.findCached?.(id);
      }
    };
    // This fills the caches with young copies.
    await find(planned, 0);
    return 1_000 * (await timed(CACHED_FINDS, findAll));
  },
};

async function memory(): Promise<number> {
  return ((await used(0)).heap - heapBefore) / nodes.length / 1_024;
}

async function table(): Promise<number> {
  return meanOf(nodes.map((node) => node.tableSize()));
}

async function load({ library: name, folder }: Command): Promise<Library> {
  if (name === 'dht-rpc') return (await import('../peers/dht-rpc.js')).dhtRpcStore;
  if (name === 'libp2p') return (await import('../peers/libp2p.js')).libp2pStore;
  const { overTcp, ofPackage } = await import('../peers/disgover.js');
  return name === 'released' ? ofPackage(folder as string) : overTcp;
}

/**
 * Gives each entity to one node that neither hosts nor holds it. A second find would meet copies that the
 * first has had confirmed. `ids` are of all nodes in turn.
 */
function planFinds(ids: readonly string[]): void {
  const nodeIds = nodes.map(({ address }) => address.id);
  const choose = chooser(1);
  for (const node of nodes) finds.set(node, []);
  const plannedAt = (node: PeerNode) => finds.get(node) as Find[];
  for (const [i, id] of shuffle([...ids.entries()], choose)) {
    const host = nodes[i % nodes.length] as PeerNode;
    const holders = new Set(closest(id, nodeIds, library.k + 1, library.keyOf));
    const foreign = nodes.filter((node) => node !== host && !holders.has(node.address.id));
    const asker = shuffle(foreign, choose).reduce((a, b) =>
      plannedAt(b).length < plannedAt(a).length ? b : a,
    );
    plannedAt(asker).push({ asker, id, where: host.address.where });
  }
}

/** This range of the finds of each node. */
function some(from = 0, to?: number): readonly Find[] {
  return shuffle(
    [...finds.values()].flatMap((planned) => planned.slice(from, to)),
    chooser(1),
  );
}

function find(planned: readonly Find[], maxAgeMs?: number): Promise<number> {
  return timed(planned.length, async () => {
    for (const { asker, id, where } of planned) {
      const isRight =
        where === undefined ? await asker.misses?.(id) : (await asker.find(id, maxAgeMs)) === where;
      if (!isRight) throw new Error(`${library.name} gave a wrong answer for ${id}`);
    }
  });
}

async function timed(count: number, work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / count;
}

serve((command: Command) => steps[command.step](command));
