// Which node answered last at an address. One node answers there at a time: a process that was started anew under another id takes
// the place of the former one.

import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

interface Owner {
  readonly contact: EncodedContact;
  readonly answeredAt: number;
}

export class AddressOwners {
  // By the key of the address. Bounded by limits.residents: the address that was heard from longest ago goes.
  readonly #byAddress = new LatestMap<string, Owner>(limits.residents);

  get size(): number {
    return this.#byAddress.size;
  }

  /** The node has answered at the address. Returns the contact of the other node that had answered there before. */
  answered(address: string, contact: EncodedContact, now: number): EncodedContact | undefined {
    const former = this.#byAddress.get(address)?.contact;
    this.#byAddress.set(address, { contact, answeredAt: now });
    return former?.id === contact.id ? undefined : former;
  }

  /** Whether the node was the last to answer at the address, within the life of an announced contact. */
  isAt(address: string, { id }: EncodedContact, now: number): boolean {
    const owner = this.#byAddress.get(address);
    return owner?.contact.id === id && now < owner.answeredAt + limits.registrationMs;
  }
}
