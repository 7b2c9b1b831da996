// How well the table is filled, as a value.

import type { RefreshState } from './refresh-state.js';
import type { RoutingTable, TableEntry } from './routing-table.js';

export interface BucketHealth {
  /** The highest bit in which its keys differ from ours: 255 holds half of the key space. */
  readonly index: number;
  readonly size: number;
  /** Entries that left their last request unanswered. */
  readonly doubtful: number;
  /** Milliseconds since an entry of it answered last. */
  readonly verifiedMsAgo: number;
  /** Milliseconds since a lookup walked there; absent: never. */
  readonly walkedMsAgo?: number;
}

export interface RoutingHealth {
  readonly size: number;
  readonly doubtful: number;
  /** Furthest first; only buckets that hold something. */
  readonly buckets: readonly BucketHealth[];
  /** Buckets further than the closest entry that hold nothing: where lookups have to detour. */
  readonly gaps: readonly number[];
}

export function healthReport(table: RoutingTable, refresh: RefreshState, now: number): RoutingHealth {
  const all = [...table.entries()];
  const indexes = [...new Set(all.map(({ bucket }) => bucket))].sort((a, b) => b - a);
  const gaps: number[] = [];
  for (let index = 255; index > (indexes.at(-1) ?? 256); index--)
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
