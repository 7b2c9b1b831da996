// Builds the report on how well the routing table is filled.

import type { RefreshState } from './refresh-state.js';
import type { RoutingTable, TableEntry } from './routing-table.js';

const FURTHEST_BUCKET = 255;

export interface BucketHealth {
  /** The highest bit in which the bucket's keys differ from ours. Bucket 255 covers half of the key space. */
  readonly index: number;
  readonly size: number;
  /** The number of entries that did not answer their last request. */
  readonly doubtful: number;
  /** Milliseconds since the last response of any entry. */
  readonly verifiedMsAgo: number;
  /** Milliseconds since the last lookup or refresh in the bucket's range. Absent if there was none. */
  readonly walkedMsAgo?: number;
}

export interface RoutingHealth {
  readonly size: number;
  readonly doubtful: number;
  /** The non-empty buckets, furthest first. */
  readonly buckets: readonly BucketHealth[];
  /** The empty buckets that are further from us than our closest entry. Lookups into them need a detour. */
  readonly gaps: readonly number[];
}

export function healthReport(table: RoutingTable, refresh: RefreshState, now: number): RoutingHealth {
  const all = [...table.entries()];
  const indexes = [...new Set(all.map(({ bucket }) => bucket))].sort((a, b) => b - a);
  const gaps: number[] = [];
  const nearestBucket = indexes.at(-1) ?? FURTHEST_BUCKET;
  for (let index = FURTHEST_BUCKET; index > nearestBucket; index--)
    if (!indexes.includes(index)) gaps.push(index);
  const buckets = indexes.map((index) => {
    const entries = all.filter(({ bucket }) => bucket === index);
    const lookedUpAt = refresh.lookedUpAt(index);
    return {
      index,
      size: entries.length,
      doubtful: countDoubtful(entries),
      verifiedMsAgo: now - Math.max(...entries.map(({ verifiedAt }) => verifiedAt)),
      ...(lookedUpAt !== undefined && { walkedMsAgo: now - lookedUpAt }),
    };
  });
  return { size: table.size, doubtful: countDoubtful(all), gaps, buckets };
}

function countDoubtful(entries: readonly TableEntry[]): number {
  return entries.filter(({ failures }) => failures > 0).length;
}
