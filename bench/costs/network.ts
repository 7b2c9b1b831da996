// The process of one network in `costs`. It runs the step that it is asked for, and answers with its cost.

import { serve } from '../lib/child.js';
import { closest } from '../lib/closest.js';
import { chooser, shuffle } from '../lib/random.js';
import { used } from '../peers/measure-memory.js';
import { settled, startNetwork } from '../peers/network.js';
import type { Library, PeerNode } from '../peers/peer.js';

export type Step = keyof typeof steps;

export interface Command {
  readonly step: Step;
  readonly library: 'dht-rpc' | 'disgover' | 'released';
  readonly nodes: number;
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
const WARM_FINDS = 20;

let library: Library;
let nodes: readonly PeerNode[];
let heapBefore: number;
/** The finds of entities that are still to be made, by node. No node asks for an id twice. */
const finds = new Map<PeerNode, Find[]>();

/** Memory is in KiB for each node. The other figures are µs of processor time for each node or call. */
const steps = {
  async join(command: Command): Promise<number> {
    library = await load(command);
    for (const node of await startNetwork(library, REHEARSED, {}, false)) await node.close();
    heapBefore = (await used()).heap;
    return timed(command.nodes, async () => {
      nodes = await startNetwork(library, command.nodes, {}, false);
    });
  },

  async memory(): Promise<number> {
    return ((await used(0)).heap - heapBefore) / nodes.length / 1_024;
  },

  upkeep: () => timed(nodes.length, () => settled(nodes)),

  async register(): Promise<number> {
    const ids: string[] = [];
    const figure = await timed(nodes.length, async () => {
      for (const node of nodes) ids.push(await node.register());
    });
    planFinds(ids);
    return figure;
  },

  findCold: () => find(take(COLD_FINDS)),

  miss: () => find(take(COLD_FINDS).map(({ asker }) => ({ asker, id: library.unusedId() }))),

  async findWarm(): Promise<number> {
    await find(take(WARM_FINDS));
    return find(take(WARM_FINDS));
  },
};

async function load({ library: name, folder }: Command): Promise<Library> {
  if (name === 'dht-rpc') return (await import('../peers/dht-rpc.js')).dhtRpcStore;
  const { overTcp, ofPackage } = await import('../peers/disgover.js');
  return name === 'released' ? ofPackage(folder as string) : overTcp;
}

/** Gives each node the entities that it neither hosts nor holds, in a random order. */
function planFinds(ids: readonly string[]): void {
  const nodeIds = nodes.map(({ address }) => address.id);
  const holders = ids.map((id) => new Set(closest(id, nodeIds, library.k + 1, library.keyOf)));
  const choose = chooser(1);
  for (const asker of nodes) {
    const foreign = nodes.flatMap((host, i) =>
      host === asker || holders[i]?.has(asker.address.id)
        ? []
        : [{ asker, id: ids[i] as string, where: host.address.where }],
    );
    finds.set(asker, shuffle(foreign, choose));
  }
}

function take(countEach: number): readonly Find[] {
  return shuffle(
    [...finds.values()].flatMap((planned) => planned.splice(0, countEach)),
    chooser(1),
  );
}

function find(planned: readonly Find[]): Promise<number> {
  return timed(planned.length, async () => {
    for (const { asker, id, where } of planned) {
      const isRight = where === undefined ? await asker.misses?.(id) : (await asker.find(id)) === where;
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
