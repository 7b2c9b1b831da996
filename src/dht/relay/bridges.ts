// Recently met nodes with a transport that this one lacks. They can look up what it cannot reach. The table alone would not do: in a
// large network it may have a place for none of them.

import { closestOf } from '../../base/id/closest-list.js';
import type { ContactId } from '../../base/id/contact-id.js';
import type { Key } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { isBridging, type Reach } from '../routing/reach.js';

export class Bridges {
  readonly #own: Reach;
  // Bounded by limits.bridges: the one not met for longest goes.
  readonly #met = new LatestMap<ContactId, EncodedContact>(limits.bridges);

  /** `own`: the transports of this node. */
  constructor(own: Reach) {
    this.#own = own;
  }

  get size(): number {
    return this.#met.size;
  }

  /** The one met last comes first. */
  get contacts(): readonly EncodedContact[] {
    return [...this.#met.values()].reverse();
  }

  /** The bridges, closest to the key first, and then the others: candidates for a relay that everybody can reach. */
  aheadOf(others: readonly EncodedContact[], key: Key): readonly EncodedContact[] {
    const bridges = closestOf(key, this.#met.values(), limits.bridges);
    return [...bridges, ...others.filter(({ id }) => !this.#met.has(id))];
  }

  /** A node has answered at its address. */
  met(contact: EncodedContact): void {
    if (isBridging(this.#own, contact)) this.#met.set(contact.id, contact);
    else this.#met.delete(contact.id);
  }

  /** It did not answer. */
  failed(id: ContactId): void {
    this.#met.delete(id);
  }
}
