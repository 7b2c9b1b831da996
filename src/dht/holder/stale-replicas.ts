// A replica becomes stale when k closer nodes have joined, because its holder no longer gets updates. If
// those nodes leave, lookups reach the holder again. So stale replicas are marked as lapsed, and are served
// only after their host has confirmed them.

import type { Key } from '../../base/id/key.js';
import { prefixOf } from '../../base/id/prefix.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import type { HeldContacts, Known } from '../contacts/held-contacts.js';

export interface StaleReplicasParts {
  readonly alarms: Alarms;
  readonly k: number;
  readonly own: Key;
  readonly held: Pick<HeldContacts, 'size' | 'review'>;
  /** All verified nodes. */
  readonly nodes: () => readonly { readonly key: Key }[];
  /** This node is again among the k closest to a stale replica. */
  readonly onReturned: (stale: Known) => void;
}

/** Changes of the routing table within this time share one pass over all replicas. */
const GATHER_MS = 500;
/** The most replicas that one pass reports to `onReturned`. */
const MAX_PER_PASS = 256;

export class StaleReplicas {
  readonly #parts: StaleReplicasParts;
  #alarm: Alarm | undefined;
  #isClosed = false;

  constructor(parts: StaleReplicasParts) {
    this.#parts = parts;
  }

  /** Call this when the routing table may have changed. */
  reviewSoon(): void {
    const { alarms, held } = this.#parts;
    if (!this.#isClosed && held.size > 0) this.#alarm ??= alarms.after(GATHER_MS, () => this.#review());
  }

  close(): void {
    this.#isClosed = true;
    this.#alarm?.cancel();
  }

  #review(): void {
    const { k, own, held, nodes, onReturned } = this.#parts;
    this.#alarm = undefined;
    const closer = closerCounter(own, nodes());
    const returned = held.review((distance) => closer(distance) >= k, MAX_PER_PASS);
    for (const stale of returned) onReturned(stale);
    if (returned.length >= MAX_PER_PASS) this.reviewSoon();
  }
}

/**
 * Returns a function that counts the nodes closer to a key than `own`. Its argument is the first 31 bits of
 * the key's XOR distance from `own`. A node is closer if the distance has a 1 at the first bit in which the
 * node differs from `own`. So a replica costs neither a hash nor a pass over the routing table.
 */
function closerCounter(own: Key, nodes: readonly { readonly key: Key }[]): (distance: number) => number {
  // The number of nodes for each length of the prefix shared with `own`.
  const counts: number[] = [];
  for (const { key } of nodes) {
    const shared = Math.clz32(prefixOf(key) ^ prefixOf(own));
    if (shared < 31) counts[shared] = (counts[shared] ?? 0) + 1;
  }
  return (distance) => {
    let closer = 0;
    for (let bit = 0; bit < counts.length; bit++)
      closer += ((distance >>> (30 - bit)) & 1) * (counts[bit] ?? 0);
    return closer;
  };
}
