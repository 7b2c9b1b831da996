// The CPU time of a claim among 20 nodes, beside a create-if-absent transaction at three etcd servers.
// It counts all that take part: this process with the nodes or the client, and the servers.

import { setTimeout as sleep } from 'node:timers/promises';
import { cpuMsOf } from '../../test/support/processes/processor-time.js';
import type { Figure } from '../../test/support/runs/figures.js';
import { inFlight } from '../../test/support/runs/in-flight.js';
import { median } from '../../test/support/runs/stats.js';
import { startEtcd } from '../lib/etcd.js';
import { startNodes } from '../lib/nodes.js';

const CALLS = 5_000;
const IN_FLIGHT = 64;
const ROUNDS = 3;

export async function cost(): Promise<Figure[]> {
  const [nodes, etcd] = [await startNodes(20, { replicas: 5 }), await startEtcd()];
  await sleep(30_000); // until the upkeep of the new routing tables has ended
  const data = { mailbox: 'http://127.0.0.1:9000/1' };
  let next = 0;
  const claimAt = (hosts: number) => async () => {
    const result = await nodes[next % hosts]?.claim({ name: `cart-${next++}`, data });
    if (!result?.isMine) throw new Error('a claim of a new name has lost');
  };
  const create = () => etcd.create(`cart-${next++}`, data);
  const usOf = async (call: () => Promise<void>, pids: readonly number[]) => {
    const cpuMs = () => pids.reduce((sum, pid) => sum + cpuMsOf(pid), cpuMsOf(process.pid));
    const before = cpuMs();
    await inFlight(IN_FLIGHT, CALLS, call);
    return (1_000 * (cpuMs() - before)) / CALLS;
  };
  const rounds: (readonly [theirs: number, ofOne: number, ofAll: number])[] = [];
  try {
    // The first round warms up.
    for (let round = 0; round <= ROUNDS; round++)
      rounds.push([await usOf(create, etcd.pids), await usOf(claimAt(1), []), await usOf(claimAt(20), [])]);
  } finally {
    await Promise.all([etcd.close(), ...nodes.map((node) => node.close({ withdraw: false, timeoutMs: 0 }))]);
  }
  const [theirs, ofOne, ofAll] = [0, 1, 2].map((i) =>
    median(rounds.slice(1).map((round) => round[i] as number)),
  ) as [number, number, number];
  return [
    { name: 'a transaction of etcd', value: theirs, unit: 'µs' },
    { name: 'a claim, all at one host', value: ofOne, unit: 'µs' },
    { name: "etcd's over that", value: theirs / ofOne, unit: '', least: 1.5 },
    { name: 'a claim, at all 20 hosts in turn', value: ofAll, unit: 'µs' },
    { name: "etcd's over that", value: theirs / ofAll, unit: '', least: 1.5 },
  ];
}
