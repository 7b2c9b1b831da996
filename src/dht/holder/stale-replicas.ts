// A holder that has k closer nodes hears of no more changes: its copy has lapsed. When those nodes leave, it looks like a holder again. So
// lapsed copies are marked, and count again once their hosts have confirmed them.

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
  /** This node is a holder of the lapsed contact again. */
  readonly onReturned: (lapsed: Known) => void;
}

/** Changes of the table within this time share one pass over all that is held. */
const GATHER_MS = 500;
/** Contacts that are taken again after one pass. */
const AT_ONCE = 256;

export class StaleReplicas {
  readonly #parts: StaleReplicasParts;
  #alarm: Alarm | undefined;
  #isClosed = false;

  constructor(parts: StaleReplicasParts) {
    this.#parts = parts;
  }

  /** The nodes may have changed. */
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
    const returned = held.review((distance) => closer(distance) >= k, AT_ONCE);
    for (const lapsed of returned) onReturned(lapsed);
    if (returned.length >= AT_ONCE) this.reviewSoon();
  }
}

/**
 * Counts the nodes that are closer to a key than `own`, by the first 31 bits of the key's distance from `own`. A node is closer where that
 * distance has the bit in which the node first differs from `own`. So 50,000 contacts cost no hash, and no pass over the table each.
 */
function closerCounter(own: Key, nodes: readonly { readonly key: Key }[]): (distance: number) => number {
  // By the number of first bits that they share with `own`.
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
