// Real nodes in this process, over TCP.

import { setTimeout as sleep } from 'node:timers/promises';
import type { DisgoverOptions } from '../../src/index.js';
import { Disgover, tcp } from '../../test/support/built/disgover.js';

export function startNode(seed: Disgover | undefined, options: Partial<DisgoverOptions>): Promise<Disgover> {
  return Disgover.start({
    transport: tcp(),
    ...(seed ? { seeds: [seed.contact] } : { expect: 1 }),
    ...options,
  });
}

/** Resolves when each node knows all others, or after 30 s. */
export async function startNodes(count: number, options: Partial<DisgoverOptions>): Promise<Disgover[]> {
  const nodes: Disgover[] = [];
  while (nodes.length < count) nodes.push(await startNode(nodes[0], options));
  for (let i = 0; i < 300 && nodes.some(({ routing }) => routing.size < count - 1); i++) await sleep(100);
  return nodes;
}
