// The differential test of forwarding at any size, also for an earlier release.

import { fileURLToPath } from 'node:url';
import { compareWays, explain, type Package } from '../../test/actors/differential/run.js';
import type { Figure } from '../lib/figures.js';
import { exportsOf } from '../lib/released.js';
import type { Parameters } from './flags.js';

const SHOWN = 20;

export async function differential({ released, seed, conversations }: Parameters): Promise<Figure[]> {
  const folder = released ?? fileURLToPath(new URL('../..', import.meta.url));
  const given = await exportsOf<Package>(folder, ['', '/actors', '/transports/tcp']);
  const { differences, requests } = await compareWays(given, seed, conversations);
  for (const difference of differences.slice(0, SHOWN)) console.log(explain(difference));
  return [
    { name: 'conversations', value: conversations, unit: '' },
    { name: 'requests in them, each sent in three ways', value: requests, unit: '' },
    { name: 'differences', value: differences.length, unit: '', most: 0 },
  ];
}
