// Bridges are recently met nodes with a transport that we lack. They can look up what we cannot reach. They
// are kept apart from the routing table, which may have no room for them in a large network.

import { closestOf } from '../../base/id/closest-list.js';
import type { ContactId } from '../../base/id/contact-id.js';
import type { Key } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { isBridging, type Reach } from '../../base/wire/reach.js';

export class Bridges {
  readonly #ownTransports: Reach;
  readonly #met = new LatestMap<ContactId, EncodedContact>(limits.bridges);

  constructor(ownTransports: Reach) {
    this.#ownTransports = ownTransports;
  }

  get size(): number {
    return this.#met.size;
  }

  /** Most recently met first. */
  get contacts(): readonly EncodedContact[] {
    return [...this.#met.values()].reverse();
  }

  /**
   * Orders the candidates for this node's relays: the bridges, closest to `key` first, and then `others`. Bridges
   * make better relays, because more nodes can dial them.
   */
  bridgesFirst(others: readonly EncodedContact[], key: Key): readonly EncodedContact[] {
    const bridges = closestOf(key, this.#met.values(), limits.bridges);
    return [...bridges, ...others.filter(({ id }) => !this.#met.has(id))];
  }

  /** Remembers a node that has answered at its address if it is a bridge, and otherwise forgets it. */
  recordResponse(contact: EncodedContact): void {
    if (isBridging(this.#ownTransports, contact)) this.#met.set(contact.id, contact);
    else this.#met.delete(contact.id);
  }

  recordFailure(id: ContactId): void {
    this.#met.delete(id);
  }
}
