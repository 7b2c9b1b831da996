// What fewer replicas save and lose, in groups of two sizes. It runs in virtual time.

import { gSet } from '../../arbiters/g-set.ts';
import type { Disgover } from '../../src/index.ts';
import type { Figure } from '../../test/support/runs/figures.ts';
import { SimulatedGroup } from '../../test/support/simulated-group.ts';
import type { Parameters } from './flags.ts';

const REPLICAS = [5, 8, 20];
const ROUND_TRIP_MS = 50;
const HOSTS = 10;
const NAMES = 500;
const SETS = 200;
const TIMED_FINDS = 100;
/** In each step, a hundredth of the nodes loses power and is replaced. */
const CHURN = { steps: 20, stepMs: 3_000, findsInStep: 25 };

const names = Array.from({ length: NAMES }, (_, i) => `cart-${i}`);
const sets = Array.from({ length: SETS }, (_, i) => `tags-${i}`);

export async function counts({ nodes: sizes, seed }: Parameters): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const size of sizes)
    for (const replicas of REPLICAS) {
      const group = new SimulatedGroup(
        seed,
        { replicas, ...gSet({ path: 'tags' }) },
        { latencyMs: ROUND_TRIP_MS / 2 },
      );
      await group.run(async () => {
        const [first, ...others] = await measure(group, size);
        figures.push({ ...first, name: `${size} nodes, ${replicas} replicas: ${first.name}` }, ...others);
      });
    }
  return figures;
}

async function measure(group: SimulatedGroup, size: number): Promise<[Figure, ...Figure[]]> {
  await group.startMany(size);
  await group.runtime.sleep(120_000);
  const hosts = group.some(HOSTS);
  const frames = await framesOfFirstRegister(group, hosts);
  await Promise.all(names.map((name, i) => hosts[i % HOSTS]?.register({ name })));
  let findMs = 0;
  for (const name of names.slice(-TIMED_FINDS)) findMs += await group.msOf(group.any().find({ name }));
  const duringChurn = await churn(group, hosts, size);
  await group.runtime.sleep(120_000);
  await addSets(group, group.nameOf(hosts[0] as Disgover));
  for (const node of othersThan(group, hosts, Math.round(size / 3))) group.kill(node);
  const afterLoss = await percentNotFound(names, () => group.any());
  await group.runtime.sleep(60_000);
  return [
    { name: 'first register', value: frames, unit: 'frames' },
    { name: '  a cold find', value: findMs / TIMED_FINDS / ROUND_TRIP_MS, unit: 'round trips' },
    { name: '  not found during churn', value: duringChurn, unit: '%' },
    { name: '  not found after a third is killed', value: afterLoss, unit: '%' },
    { name: '  sets that this has lost', value: await percentNotFound(sets, () => group.any()), unit: '%' },
  ];
}

/** The mean of the hosts. It counts the frames that a host sends, which include its handshakes. */
async function framesOfFirstRegister(group: SimulatedGroup, hosts: readonly Disgover[]): Promise<number> {
  const sentBy = (host: Disgover) => group.network.trafficOf(group.nameOf(host))?.frames as number;
  let frames = 0;
  for (const [i, host] of hosts.entries()) {
    const before = sentBy(host);
    await host.register({ name: `first-${i}` });
    frames += sentBy(host) - before;
  }
  return frames / hosts.length;
}

/** Resolves to the percentage of finds that miss or reject. */
async function churn(group: SimulatedGroup, hosts: readonly Disgover[], size: number): Promise<number> {
  const seeds = hosts.slice(0, 3).map((host) => group.nameOf(host));
  const reader = await group.start('reader', seeds, { listen: false });
  const rounds: Promise<number>[] = [];
  const starts: Promise<unknown>[] = [];
  for (let step = 0; step < CHURN.steps; step++) {
    for (const [i, node] of othersThan(group, [...hosts, reader], Math.ceil(size / 100)).entries()) {
      group.kill(node, { silent: true });
      starts.push(group.start(`next-${step}-${i}`, seeds));
    }
    const first = step * CHURN.findsInStep;
    rounds.push(percentNotFound(names.slice(first, first + CHURN.findsInStep), () => reader));
    await group.runtime.sleep(CHURN.stepMs);
  }
  await Promise.all(starts);
  return (await Promise.all(rounds)).reduce((a, b) => a + b) / rounds.length;
}

/** Only the holders have these sets, because their host has closed. */
async function addSets(group: SimulatedGroup, seed: string): Promise<void> {
  const host = await group.start('adder', [seed], { listen: false });
  await Promise.all(sets.map((name) => host.register({ name, data: { tags: ['a'] } })));
  await group.take(host).close();
}

function othersThan(group: SimulatedGroup, hosts: readonly Disgover[], count: number): Disgover[] {
  return group
    .some(count + hosts.length)
    .filter((node) => !hosts.includes(node))
    .slice(0, count);
}

async function percentNotFound(wanted: readonly string[], reader: () => Disgover): Promise<number> {
  const find = (name: string) => reader().find({ name }, { fresh: true });
  const found = await Promise.all(wanted.map((name) => find(name).catch(() => undefined)));
  return (100 * found.filter((contact) => contact === undefined).length) / wanted.length;
}
