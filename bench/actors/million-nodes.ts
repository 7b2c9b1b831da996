// The process of `million.ts`: 20 nodes that host and hold the actors.

import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from '../lib/child.js';
import { type Disgover, tcp } from '../lib/disgover.js';
import { FaultyTransport } from '../lib/faulty-transport.js';
import { cpuMsOf } from '../lib/processor-time.js';
import { chooser } from '../lib/random.js';
import { inFlight, startNode, startNodes } from './nodes.js';

export interface Measured {
  readonly registerMs: number;
  /** With the memory of buffers. */
  readonly heapBytes: number;
  /** What each failed find gave. */
  readonly missed: readonly string[];
  readonly missedAfter: readonly string[];
}

const NODES = 20;
const DRAWN = 10_000;
const IN_FLIGHT = 256;
/** Each host registers this many at once. */
const BATCH = 5_000;
const options = { replicas: 3, heldBytes: 256 * 1_048_576 };

function heapBytes(): number {
  globalThis.gc?.();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

/** All nodes share one thread, so their repairs make each other look silent. Waits until they have been idle so long. */
async function calm(ms: number): Promise<void> {
  const startedAt = performance.now();
  for (let idleMs = 0; idleMs < ms && performance.now() - startedAt < 400_000; ) {
    const before = performance.eventLoopUtilization();
    await sleep(3_000);
    idleMs = performance.eventLoopUtilization(before).utilization > 0.5 ? 0 : idleMs + 3_000;
  }
}

serve(async ({ actors, seed }: { readonly actors: number; readonly seed: number }): Promise<Measured> => {
  const choose = chooser(seed);
  const nodes = await startNodes(NODES - 1, options);
  const mortal = new FaultyTransport(tcp());
  nodes.unshift(await startNode(nodes[0], { ...options, transport: mortal }));
  await sleep(2_000);
  const each = Math.ceil(actors / NODES);
  const host = async (node: Disgover, slot: number) => {
    const register = (i: number) =>
      node.register({ name: `cart-${slot}-${i}`, data: { mailbox: 9_000 + slot } });
    for (let from = 0; from < each; from += BATCH)
      await Promise.all(Array.from({ length: Math.min(BATCH, each - from) }, (_, i) => register(from + i)));
  };
  const missed = async () => {
    const reasons: string[] = [];
    await inFlight(IN_FLIGHT, DRAWN, async () => {
      const [slot, startedAt] = [choose(NODES), performance.now()];
      const found = await nodes[choose(NODES)]
        ?.find<{ mailbox: number }>({ name: `cart-${slot}-${choose(each)}` })
        .catch((error: Error) => error);
      if (found instanceof Error || found?.data?.mailbox !== 9_000 + slot)
        reasons.push(`${found}, after ${Math.round((performance.now() - startedAt) / 1_000)} s`);
    });
    return reasons;
  };
  const [heapBefore, cpuBefore] = [heapBytes(), cpuMsOf(process.pid)];
  for (const [slot, node] of nodes.entries()) await host(node, slot);
  const measured = {
    registerMs: cpuMsOf(process.pid) - cpuBefore,
    heapBytes: heapBytes() - heapBefore,
    missed: await calm(3_000).then(missed),
  };
  // The successor hosts the actors of the node that has gone.
  mortal.kill();
  await nodes[0]?.close({ withdraw: false });
  nodes[0] = await startNode(nodes[1], options);
  await host(nodes[0], 0);
  return { ...measured, missedAfter: await calm(30_000).then(missed) };
});
