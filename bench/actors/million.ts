// A million actors on 20 nodes with 3 replicas, and a tenth as many. Each size has a process of its own.

import type { Parameters } from '../actors.js';
import { Child } from '../lib/child.js';
import type { Figure } from '../processes/figures.js';
import type { Measured } from './million-nodes.js';

export async function million({ actors, seed }: Parameters): Promise<Figure[]> {
  const measure = async (count: number) => {
    const child = new Child(new URL('million-nodes.ts', import.meta.url));
    return child.ask<Measured>({ actors: count, seed }, 1_200_000).finally(() => child.end());
  };
  const [tenth, all] = [await measure(Math.round(actors / 10)), await measure(actors)];
  for (const reason of new Set([...all.missed, ...all.missedAfter])) console.error(`a find gave ${reason}`);
  return [
    { name: 'actors', value: actors, unit: '' },
    { name: 'processor time to register one', value: all.registerMs / actors, unit: 'ms', most: 0.25 },
    {
      name: 'all of them, over a tenth of them',
      value: all.registerMs / tenth.registerMs,
      unit: '',
      most: 12,
    },
    { name: 'heap of one, in all nodes', value: all.heapBytes / actors / 1_024, unit: 'KiB', most: 2 },
    { name: 'not found, of 10,000 drawn', value: all.missed.length, unit: '', most: 0 },
    {
      name: 'the same after a node is killed and replaced',
      value: all.missedAfter.length,
      unit: '',
      most: 0,
    },
  ];
}
