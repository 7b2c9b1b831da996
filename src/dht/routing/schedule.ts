// When a node looks after its table, spread over time: nodes that start together must not all ask each other in the same minute.

import type { Key } from '../../base/id/key.js';
import type { TableEntry } from './routing-table.js';

/** Between two looks at the table. */
export const TICK_MS = 60_000;
/** How long an entry or a bucket is left alone, on average. */
const ROUND_MS = 900_000;
/** An entry that has answered within this is not asked, however few others there are. */
const RECENT_MS = (ROUND_MS * 2) / 3;

/**
 * After how long a node fills a bucket again: 10 to 20 minutes. Each node has its own times, by the bytes of its key, which are as good
 * as chance.
 */
export function refreshIntervalMs(own: Key, bucket: number): number {
  const share = (own[bucket % own.length] as number) / 255;
  return (ROUND_MS * 2 * (1 + share)) / 3;
}

/** Until an entry is asked again: so long that all of the table have their turn in one round. */
export function checkIntervalMs(size: number): number {
  return Math.min(TICK_MS, ROUND_MS / size);
}

/** The entry that answered longest ago, unless even that one has rested too little. */
export function nextToCheck(entries: Iterable<TableEntry>, now: number): TableEntry | undefined {
  let oldest: TableEntry | undefined;
  for (const entry of entries)
    if (entry.verifiedAt <= (oldest?.verifiedAt ?? now - RECENT_MS)) oldest = entry;
  return oldest;
}
