// Counts how many of the k closest nodes have acknowledged an announce. Unresponsive nodes count among the k: they
// may be back soon, and lookups ask them first.

import { ClosestList } from '../../../base/id/closest-list.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import type { Key } from '../../../base/id/key.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { Nodes } from '../../../base/wire/messages.js';

/** How many of the intended holders have acknowledged an announce or a withdrawal. */
export type AckLevel = 'enough' | 'few' | 'none';

/**
 * What a node has done with an announce.
 * - `passedOn`: it is closing, and brings the contact to the nodes that stay.
 * - `deferred`: it has not verified this node's address, and stores the contact only if that succeeds.
 */
export type Receipt = 'stored' | 'passedOn' | 'deferred';

export function receiptOf({ deferred, unreached, unsure }: Nodes): Receipt {
  if (deferred || unreached) return 'deferred';
  return unsure === 'closing' ? 'passedOn' : 'stored';
}

/** Reports ids that a sweep has finished. */
export type OnSwept = (ids: readonly ContactId[], ackLevel: AckLevel) => void;

/** The fraction of acks that is enough. It is below 1 because routing tables always name a few dead nodes. */
const ENOUGH = 0.75;

export class AckCounter {
  readonly #closest: ClosestList<EncodedContact>;
  readonly #isOwn: (id: ContactId) => boolean;
  // At most one per request of the lookup.
  readonly #acked = new Set<ContactId>();
  // Nodes that we are not allowed to dial, so no ack is expected. At most one per request of the lookup.
  readonly #excluded = new Set<ContactId>();

  /** `count`: the number of intended holders. `isOwn`: whether an id belongs to this node. */
  constructor(target: Key, count: number, isOwn: (id: ContactId) => boolean) {
    this.#closest = new ClosestList(target, count);
    this.#isOwn = isOwn;
  }

  /** Adds candidates for the closest nodes, whether they answer or not. */
  add(nodes: Iterable<EncodedContact>): void {
    for (const node of nodes)
      if (!this.#isOwn(node.id) && !this.#excluded.has(node.id)) this.#closest.add(node);
  }

  ack({ id }: EncodedContact): void {
    this.#acked.add(id);
  }

  exclude({ id, key }: EncodedContact): void {
    this.#excluded.add(id);
    this.#closest.remove(key);
  }

  /** The closest nodes that have not acknowledged. */
  get missing(): readonly EncodedContact[] {
    return this.#closest.items.filter(({ id }) => !this.#acked.has(id));
  }

  get ackLevel(): AckLevel {
    if (this.#acked.size === 0) return 'none';
    const nodes = this.#closest.items;
    return ackLevelOf(nodes.filter(({ id }) => this.#acked.has(id)).length, nodes.length);
  }
}

/** Whether `acks` of `nodes` intended holders are enough or too few. `acks` must be at least 1. */
export function ackLevelOf(acks: number, nodes: number): AckLevel {
  return acks < ENOUGH * nodes ? 'few' : 'enough';
}
