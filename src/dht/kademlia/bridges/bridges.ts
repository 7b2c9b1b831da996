// Bridges are recently met nodes with a transport that we lack. They can look up what we cannot reach. They
// are kept apart from the routing table, which may have no room for them in a large network.

import { closestOf } from '../../../base/id/closest-list.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import type { Key } from '../../../base/id/key.js';
import { limits } from '../../../base/limits.js';
import { LatestMap } from '../../../base/runtime/latest-map.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { isBridging, type Reach } from '../../../base/wire/reach.js';

export class Bridges {
  readonly #ownTransports: Reach;
  readonly #bridgesById = new LatestMap<ContactId, EncodedContact>(limits.bridges);

  constructor(ownTransports: Reach) {
    this.#ownTransports = ownTransports;
  }

  get size(): number {
    return this.#bridgesById.size;
  }

  /** The known bridges, starting with the one that responded most recently. */
  get contacts(): readonly EncodedContact[] {
    return [...this.#bridgesById.values()].reverse();
  }

  /**
   * Orders the candidates for our relays: the bridges, closest to `key` first, and then `otherNodes`. Bridges
   * make better relays, because more nodes can dial them.
   */
  bridgesFirst(otherNodes: readonly EncodedContact[], key: Key): readonly EncodedContact[] {
    const bridges = closestOf(key, this.#bridgesById.values(), limits.bridges);
    return [...bridges, ...otherNodes.filter(({ id }) => !this.#bridgesById.has(id))];
  }

  /** Called when a node responds at its address. Keeps the node only if it has a transport that we lack. */
  recordResponse(contact: EncodedContact): void {
    if (isBridging(this.#ownTransports, contact)) this.#bridgesById.set(contact.id, contact);
    else this.#bridgesById.delete(contact.id);
  }

  recordFailure(id: ContactId): void {
    this.#bridgesById.delete(id);
  }
}
