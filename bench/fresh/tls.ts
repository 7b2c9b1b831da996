// Whether finds keep a frozen host over mutual TLS, where a dial connects but its handshake hangs. The group runs in this
// process, on real sockets. Each host has a process of its own.

import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { Disgover, tcp } from '../../test/support/built/disgover.ts';
import { mutualTls } from '../../test/support/certificates.ts';
import { Child } from '../../test/support/processes/child.ts';
import type { Figure } from '../../test/support/runs/figures.ts';
import { NAMES } from '../lib/hosted-names.ts';
import { missesIn, type Result, resultOf } from './outages.ts';
import type { Parameters } from './parameters.ts';
import type { Calls } from './tls-host.ts';

const SETTLE_MS = 15_000;
const FINDS = 3_000;
const GAP_MS = 25;
/** Each freeze follows a time in which the hosts run. The finds go on for 11 s after the last. */
const FREEZES = [
  { afterMs: 14_000, forMs: 12_000 },
  { afterMs: 10_000, forMs: 28_000 },
];

export async function tls({ nodes: sizes }: Parameters): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const size of sizes) figures.push(...(await among(size)));
  return figures;
}

async function among(size: number): Promise<Figure[]> {
  await using started = new AsyncDisposableStack();
  const nodes: Disgover[] = [];
  started.defer(async () => void (await Promise.all(nodes.map((node) => node.close({ withdraw: false })))));
  const seeds = () => nodes.slice(0, 1).map(({ contact }) => contact);
  while (nodes.length < size - 1)
    nodes.push(await Disgover.start({ transport: tcp({ tls: mutualTls }), seeds: seeds() }));
  const hosts = ['listening', 'client-only'].map((kind) => ({
    kind,
    names: NAMES.map((name) => `${kind}-${name}`),
    child: started.adopt(new Child<Calls>(new URL('tls-host.ts', import.meta.url)), (child) => child.end()),
  }));
  for (const { kind, names, child } of hosts)
    await child.call('host', { seeds: seeds(), listen: kind === 'listening', names });
  await sleep(SETTLE_MS);
  const signal = async (afterMs: number, name: NodeJS.Signals) => {
    await sleep(afterMs);
    for (const { child } of hosts) child.process.kill(name);
  };
  const freeze = async () => {
    for (const { afterMs, forMs } of FREEZES) {
      await signal(afterMs, 'SIGSTOP');
      await signal(forMs, 'SIGCONT');
    }
  };
  const reading = hosts.map(async ({ kind, names }) =>
    missesIn(await keepFinding(nodes, names), `${size} nodes, a ${kind} host`),
  );
  const [figures] = await Promise.all([Promise.all(reading), freeze()]);
  return figures.flat();
}

/** Three nodes make half of the finds, so that their results are in use. */
async function keepFinding(nodes: readonly Disgover[], names: readonly string[]): Promise<Result[]> {
  const finds: Promise<Result>[] = [];
  for (let i = 0; i < FINDS; i++) {
    const reader = nodes[randomInt(i % 2 ? nodes.length : 3)] as Disgover;
    finds.push(resultOf(reader, names[randomInt(names.length)] as string));
    await sleep(GAP_MS);
  }
  return Promise.all(finds);
}
