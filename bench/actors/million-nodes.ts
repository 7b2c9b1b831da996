// The process of `million.ts`: 20 nodes that host and hold the actors.

import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from '../lib/child.js';
import type { Disgover } from '../lib/disgover.js';
import { cpuMsOf } from '../lib/processor-time.js';
import { chooser } from '../lib/random.js';
import { startNode, startNodes } from './nodes.js';

export interface Measured {
  readonly registerMs: number;
  /** With the memory of buffers. */
  readonly heapBytes: number;
  readonly missed: number;
  readonly missedAfter: number;
}

const NODES = 20;
const DRAWN = 10_000;
/** Each host registers this many at once. */
const BATCH = 5_000;
const options = { replicas: 3, heldBytes: 256 * 1_048_576 };

function heapBytes(): number {
  globalThis.gc?.();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

serve(async ({ actors, seed }: { readonly actors: number; readonly seed: number }): Promise<Measured> => {
  const choose = chooser(seed);
  const nodes = await startNodes(NODES, options);
  const each = Math.ceil(actors / NODES);
  const host = async (node: Disgover, slot: number) => {
    const register = (i: number) =>
      node.register({ name: `cart-${slot}-${i}`, data: { mailbox: 9_000 + slot } });
    for (let from = 0; from < each; from += BATCH)
      await Promise.all(Array.from({ length: Math.min(BATCH, each - from) }, (_, i) => register(from + i)));
  };
  const missed = async () => {
    const finds = Array.from({ length: DRAWN }, async () => {
      const slot = choose(NODES);
      const found = await nodes[choose(NODES)]
        ?.find<{ mailbox: number }>({ name: `cart-${slot}-${choose(each)}` })
        .catch(() => undefined);
      return found?.data?.mailbox === 9_000 + slot;
    });
    return (await Promise.all(finds)).filter((isFound) => !isFound).length;
  };
  const [heapBefore, cpuBefore] = [heapBytes(), cpuMsOf(process.pid)];
  for (const [slot, node] of nodes.entries()) await host(node, slot);
  const measured = {
    registerMs: cpuMsOf(process.pid) - cpuBefore,
    heapBytes: heapBytes() - heapBefore,
    missed: await missed(),
  };
  // The successor hosts the actors of the node that has gone.
  await nodes[1]?.close({ withdraw: false });
  nodes[1] = await startNode(nodes[0], options);
  await host(nodes[1], 1);
  await sleep(5_000);
  return { ...measured, missedAfter: await missed() };
});
