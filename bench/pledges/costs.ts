// CPU time with `maxLeaseMs` and without it, at the same quorum and lease. Two groups take turns, so noise hits both.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Disgover } from '../../test/support/built/disgover.js';
import { LEASE_MS, NODES, PROVED } from '../../test/support/proved/fleet.js';
import type { Figure } from '../../test/support/runs/figures.js';
import { inFlight } from '../../test/support/runs/in-flight.js';
import { median } from '../../test/support/runs/stats.js';
import { SimulatedGroup } from '../../test/support/simulated-group.js';
import { startNodes } from '../lib/nodes.js';

const WARM_UP_ROUNDS = 8;
const CLAIMS = 320;
const IDLE_MS = 5_000;

type Sides<Side> = readonly [bestEffort: Side, proved: Side];

/** Over TCP, with the nodes claiming in turn. */
export async function claimCost(rounds: number): Promise<Figure[]> {
  const sides = [
    await startNodes(NODES, { quorum: 3 }),
    await startNodes(NODES, { quorum: 3, maxLeaseMs: LEASE_MS }),
  ] as const;
  let next = 0;
  const claimAmong = async (nodes: readonly Disgover[]) => {
    const claim = await nodes[next % NODES]?.claim({ name: `cart-${next++}` }, { leaseMs: LEASE_MS });
    if (!claim?.isMine) throw new Error('a claim of a new name has lost');
  };
  const figures: Figure[] = [];
  try {
    await sleep(LEASE_MS);
    for (const width of [1, 64]) {
      const times = await inTurns(sides, rounds, (nodes) => inFlight(width, CLAIMS, () => claimAmong(nodes)));
      figures.push(...figuresOf(`a claim, ${width} at a time`, times, CLAIMS, 1.15));
    }
  } finally {
    await Promise.all(sides.flat().map((node) => node.close({ withdraw: false, timeoutMs: 0 })));
  }
  return figures;
}

/** In virtual time. Each node owns one name, and the quorum is the least that is safe. */
export async function idleCost(owners: number, rounds: number, seed: number): Promise<Figure[]> {
  const quorum = Math.floor(owners / 2) + 1;
  const sides = [
    new SimulatedGroup(seed, { quorum, build: PROVED.build }),
    new SimulatedGroup(seed, { quorum, ...PROVED }),
  ] as const;
  const claims: { stillOwns(): boolean }[] = [];
  for (const group of sides)
    await group.runtime.run(async () => {
      await group.startMany(owners);
      await group.runtime.sleep(60_000);
      for (const [host, node] of group.byName)
        claims.push(await node.claim({ name: `job of ${host}` }, { leaseMs: LEASE_MS }));
    });
  const times = await inTurns(sides, rounds, ({ runtime }) => runtime.advance(IDLE_MS));
  const lost = claims.filter((claim) => !claim.stillOwns()).length;
  for (const group of sides) await group.runtime.run(() => group.close());
  return [
    ...figuresOf('a second of one owner', times, (owners * IDLE_MS) / 1_000, 1.5),
    { name: 'names lost', value: lost, unit: '', most: 0 },
  ];
}

/** The microseconds of each round. */
async function inTurns<Side>(
  sides: Sides<Side>,
  rounds: number,
  work: (side: Side) => Promise<unknown>,
): Promise<Sides<number>[]> {
  const times: Sides<number>[] = [];
  for (let round = -WARM_UP_ROUNDS; round < rounds; round++) {
    const us: [number, number] = [0, 0];
    for (const i of round % 2 ? [0, 1] : [1, 0]) {
      const before = process.cpuUsage();
      await work(sides[i] as Side);
      const { user, system } = process.cpuUsage(before);
      us[i] = user + system;
    }
    if (round >= 0) times.push(us);
  }
  return times;
}

function figuresOf(title: string, times: readonly Sides<number>[], count: number, most: number): Figure[] {
  const usOf = (side: 0 | 1) => Math.round(median(times.map((round) => round[side])) / count);
  const ratio = median(times.map(([bestEffort, proved]) => proved / bestEffort));
  return [
    { name: `${title}: best effort`, value: usOf(0), unit: 'µs' },
    { name: `${title}: proved`, value: usOf(1), unit: 'µs' },
    { name: `${title}: the median ratio`, value: ratio, unit: '', most },
  ];
}
