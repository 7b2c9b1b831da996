// Nodes that are known to be dead. Until a node answers at their addresses again, nobody is told what they have hosted.

import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import { placeOf } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

export class DeadHosts {
  readonly #places = new LatestMap<string, true>(limits.deadHosts);

  get size(): number {
    return this.#places.size;
  }

  add(node: EncodedContact): void {
    const place = placeOf(node);
    // Contacts without an address do not name their host.
    if (place !== '') this.#places.set(place, true);
  }

  /** A node has answered at the addresses. */
  delete(node: EncodedContact): void {
    if (this.#places.size > 0) this.#places.delete(placeOf(node));
  }

  /** Whether one of them hosts the contact. */
  host(contact: EncodedContact): boolean {
    return this.#places.size > 0 && this.#places.has(placeOf(contact));
  }
}
