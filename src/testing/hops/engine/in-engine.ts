// The lookups of one network in the real engine: the nodes join, settle, register entities, and look them up.

import { DisgoverError, detailOf } from '../../../base/errors.js';
import { contactIdOfBytes } from '../../../base/id/contact-id.js';
import { MAX_RUN_MS } from '../../check.js';
import type { ScenarioNode } from '../../scenario/scenario-node.js';
import type { SeededRandom } from '../../seeded-random.js';
import { checkHonest, type HopsSetting } from '../cells.js';
import { ASKERS, type Outcome } from '../figures.js';
import type { HopsCell } from '../parameters.js';
import { find, miss, type Target } from './look-up.js';
import { HOUR_MS, type LiveNode, SimulatedNodes } from './simulated-nodes.js';

type OnProgress = (share: number) => void;

/** The last nodes need this long to fill their buckets. */
const SETTLE_MS = 120_000;
/** Idle sessions close after a minute, so the lookups find none that the registrations have opened. */
const QUIET_MS = 70_000;
/** Round trips between lookups. Asked nodes dial back meanwhile, and the next asker must not pay for it. */
const PAUSE = 4;
/** Entities that are registered together. */
const BATCH = 50;
/** Under churn, this share of the nodes stays and hosts all entities. */
const HOSTS = 1 / 10;

export function measureInEngine(
  cell: HopsCell,
  setting: HopsSetting,
  onProgress: OnProgress,
): Promise<Outcome[]> {
  const nodes = new SimulatedNodes(cell, setting);
  const phase = (from: number, to: number) => (share: number) => onProgress(from + share * (to - from));
  const measure = async () => {
    await nodes.join(phase(0, 0.4));
    // Most buckets fill in the first third of that time.
    await wait(nodes, SETTLE_MS / 3, phase(0.4, 0.8));
    await wait(nodes, (2 * SETTLE_MS) / 3, phase(0.8, 0.85));
    if (setting.latency !== undefined) nodes.checkJoined();
    const busy = nodes.spare(cell.busy, nodes.honest);
    // Busy nodes first make as many lookups as are counted.
    const warmUp = cell.busy > 0 ? cell.lookups : 0;
    const entities = cell.target === 'entity' ? await register(nodes, cell, warmUp + cell.lookups) : [];
    if (cell.churn > 0) nodes.beginChurn();
    await wait(nodes, cell.churn > 0 ? HOUR_MS : QUIET_MS, phase(0.85, 0.95));
    await nodes.beginFaults();
    const all = { ...cell, lookups: warmUp + cell.lookups };
    return (await lookUp(nodes, all, busy, entities, phase(0.95, 1))).slice(warmUp);
  };
  // The nodes are not closed. They hold only memory, and their goodbyes would cost a fifth of the run.
  return nodes.scenario.runtime.run(measure, { maxMs: MAX_RUN_MS });
}

async function wait({ scenario }: SimulatedNodes, ms: number, onProgress: OnProgress): Promise<void> {
  for (let step = 1; step <= 100; step++) {
    await scenario.sleep(ms / 100);
    onProgress(step / 100);
  }
}

/** Registers entities at random nodes that are not busy. Returns the target of each lookup. */
async function register(nodes: SimulatedNodes, cell: HopsCell, lookups: number): Promise<Target[]> {
  const { scenario, unspared } = nodes;
  const hosts = cell.churn > 0 ? nodes.spare(Math.ceil(HOSTS * cell.nodes), unspared) : unspared;
  const askers = Math.min(ASKERS, cell.busy || ASKERS);
  const registerOne = async (): Promise<Target[]> => {
    const host = anyOf(hosts, scenario.chance.entities);
    const { id } = await scenario.register(host).catch((cause) => {
      if (!(cause instanceof DisgoverError)) throw cause;
      throw new DisgoverError(cause.fault, `a simulated node cannot register an entity: ${detailOf(cause)}`, {
        cause,
      });
    });
    return Array<Target>(askers).fill({ id, host, askers: new Set() });
  };
  const targets: Target[] = [];
  for (let left = Math.ceil(lookups / askers); left > 0; left -= BATCH)
    targets.push(...(await Promise.all(Array.from({ length: Math.min(BATCH, left) }, registerOne))).flat());
  return targets;
}

async function lookUp(
  nodes: SimulatedNodes,
  cell: HopsCell,
  busy: readonly LiveNode[],
  entities: readonly Target[],
  onProgress: OnProgress,
): Promise<Outcome[]> {
  const { lookups: random, ids } = nodes.scenario.chance;
  const outcomes: Outcome[] = [];
  // Each node asks once in a round, because a node collects hints with each lookup.
  let round: readonly LiveNode[] = [];
  for (let i = 0; i < cell.lookups + cell.absent; i++) {
    const { honest } = nodes;
    checkHonest(honest.length);
    const entity = entities[i];
    const mayAsk = (node: ScenarioNode) => node.isUp && node !== entity?.host;
    if (!round.some(mayAsk)) round = busy.length > 0 ? busy : honest;
    const asker = anyOf(round.filter(mayAsk), random);
    const isOther = (node: ScenarioNode) => node !== asker;
    round = round.filter(isOther);
    const host = entity?.host ?? anyOf(honest.filter(isOther), random);
    nodes.inLookup = [asker, host];
    outcomes.push(
      i < cell.lookups
        ? await find(nodes, asker, entity ?? { id: host.id, host }, cell)
        : await miss(nodes, asker, contactIdOfBytes(ids.bytes(20)), cell.paths),
    );
    await nodes.scenario.sleep(PAUSE * nodes.roundTripMs);
    onProgress((i + 1) / (cell.lookups + cell.absent));
  }
  return outcomes;
}

function anyOf<Item>(items: readonly Item[], random: SeededRandom): Item {
  return items[random.integer(items.length)] as Item;
}
