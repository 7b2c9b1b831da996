// The timing of table maintenance. It is spread out, so that nodes that start together do not send together.

import type { Key } from '../../base/id/key.js';
import type { TableEntry } from './routing-table.js';

/** The time between two rounds of bucket refresh. */
export const TICK_MS = 60_000;
/** The mean time between two checks of an entry, or two refreshes of a bucket. */
const ROUND_MS = 900_000;
/** An entry that has answered within this time is never checked. */
const RECENT_MS = (ROUND_MS * 2) / 3;

/** The refresh interval of a bucket: 10 to 20 minutes. The bytes of the node's key serve as jitter. */
export function refreshIntervalMs(own: Key, bucket: number): number {
  const jitter = (own[bucket % own.length] as number) / 255;
  return (ROUND_MS * 2 * (1 + jitter)) / 3;
}

/** The time between two liveness checks, so that all `size` entries get their turn within ROUND_MS. */
export function checkIntervalMs(size: number): number {
  return Math.min(TICK_MS, ROUND_MS / size);
}

/** The least recently seen entry, unless it has answered within RECENT_MS. */
export function nextToCheck(entries: Iterable<TableEntry>, now: number): TableEntry | undefined {
  let oldest: TableEntry | undefined;
  for (const entry of entries)
    if (entry.verifiedAt <= (oldest?.verifiedAt ?? now - RECENT_MS)) oldest = entry;
  return oldest;
}
