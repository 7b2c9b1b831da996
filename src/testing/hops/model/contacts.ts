// The contacts of the model: only the fields that a lookup reads.

import type { ContactId } from '../../../base/id/contact-id.js';
import type { Key } from '../../../base/id/key.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { keyOfPoint, type Nodes } from './nodes.js';

class ModelContact {
  readonly index: number;
  readonly id: ContactId;
  readonly key: Key;

  constructor(index: number, key: Key) {
    this.index = index;
    this.id = String(index) as ContactId;
    this.key = key;
  }

  equals(other: unknown): boolean {
    return this === other;
  }
}

/** The contacts of one lookup. Each is made when its node is first named. */
export class Contacts {
  readonly #nodes: Nodes;
  // Bounded by the nodes that one lookup hears of.
  readonly #contacts = new Map<number, EncodedContact>();

  constructor(nodes: Nodes) {
    this.#nodes = nodes;
  }

  of(index: number): EncodedContact {
    const made = this.#contacts.get(index);
    if (made !== undefined) return made;
    const contact = contactAt(index, keyOfPoint(this.#nodes.pointOf(index)));
    this.#contacts.set(index, contact);
    return contact;
  }
}

/** A lookup reads no other fields. */
export function contactAt(index: number, key: Key): EncodedContact {
  return new ModelContact(index, key) as unknown as EncodedContact;
}

export function indexOf(contact: EncodedContact): number {
  return (contact as unknown as ModelContact).index;
}
