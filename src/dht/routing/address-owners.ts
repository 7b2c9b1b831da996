// Remembers which node answered last at each address, to detect a process that restarts with a new id.

import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

interface Owner {
  readonly contact: EncodedContact;
  readonly answeredAt: number;
}

export class AddressOwners {
  // Keyed by `addressKey`.
  readonly #byAddress = new LatestMap<string, Owner>(limits.residents);

  get size(): number {
    return this.#byAddress.size;
  }

  /** Records an answer at the address. Returns the previous owner if that was another node. */
  answered(address: string, contact: EncodedContact, now: number): EncodedContact | undefined {
    const former = this.#byAddress.get(address)?.contact;
    this.#byAddress.set(address, { contact, answeredAt: now });
    return former?.id === contact.id ? undefined : former;
  }

  /** Whether the node was the last to answer at the address, within limits.registrationMs. */
  isAt(address: string, { id }: EncodedContact, now: number): boolean {
    const owner = this.#byAddress.get(address);
    return owner?.contact.id === id && now < owner.answeredAt + limits.registrationMs;
  }
}
