// The timing of table maintenance. It is spread out, so that nodes that start together do not send together.

import type { Key } from '../../base/id/key.js';
import type { TableEntry } from './routing-table.js';

/** How often a node looks for buckets that are due for a refresh. */
export const MAINTENANCE_INTERVAL_MS = 60_000;
/** The mean time between two checks of an entry, or two refreshes of a bucket. */
const FULL_ROUND_MS = 900_000;
const MIN_IDLE_BEFORE_CHECK_MS = (FULL_ROUND_MS * 2) / 3;

/**
 * The refresh interval of a bucket: 10 to 20 minutes. A byte of our key picks the value, so that it is constant
 * but differs between nodes and between buckets.
 */
export function refreshIntervalMs(ownKey: Key, bucket: number): number {
  const jitter = (ownKey[bucket % ownKey.length] as number) / 255;
  return (FULL_ROUND_MS * 2 * (1 + jitter)) / 3;
}

/** The time between two liveness checks: short enough to check every entry within FULL_ROUND_MS. */
export function checkIntervalMs(tableSize: number): number {
  return Math.min(MAINTENANCE_INTERVAL_MS, FULL_ROUND_MS / tableSize);
}

/** The entry that has gone longest without a response. `undefined` if all have responded recently. */
export function nextToCheck(entries: Iterable<TableEntry>, now: number): TableEntry | undefined {
  let oldest: TableEntry | undefined;
  for (const entry of entries) {
    if (entry.verifiedAt > now - MIN_IDLE_BEFORE_CHECK_MS) continue;
    if (oldest === undefined || entry.verifiedAt <= oldest.verifiedAt) oldest = entry;
  }
  return oldest;
}
