// Registers exact versions of contacts for extensions. Unlike `register`, it makes no version by itself.

import type { Contact, ContactInput } from '../../base/contracts/contact.js';
import type { PackedContact, Versions } from '../../base/contracts/extension.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Contacts } from '../contacts/contacts.js';
import type { Caller } from './announce-queue.js';
import type { Registering } from './calls/register-call.js';
import type { ContactBuilder } from './contact-builder.js';
import type { Withdrawals } from './withdrawals.js';

export interface ExactVersionsParts {
  readonly contacts: Contacts;
  readonly entities: ContactBuilder;
  readonly announce: (contact: EncodedContact, call: Registering) => void;
  readonly release: (contact: EncodedContact, caller: Caller) => void;
  readonly withdrawals: Pick<Withdrawals, 'withdraw'>;
}

const ignore = () => {};
const NO_CALLER: Caller = { onDone: ignore, onAbort: ignore };

export class ExactVersions implements Versions {
  readonly #parts: ExactVersionsParts;

  constructor(parts: ExactVersionsParts) {
    this.#parts = parts;
  }

  latest(id: ContactId): Contact | undefined {
    return this.#parts.contacts.latest(id)?.contact;
  }

  next(contact: ContactInput, known: Contact | undefined): PackedContact {
    const { entities } = this.#parts;
    return entities.nextOf(known && EncodedContact.from(known), entities.read(contact));
  }

  own(id: ContactId): EncodedContact | undefined {
    return this.#parts.contacts.registrations.own(id);
  }

  rival(id: ContactId): Contact | undefined {
    const own = this.own(id);
    return own && this.#parts.contacts.displacerOf(own)?.contact;
  }

  publish(packed: PackedContact, onDone: () => void = ignore): void {
    const { contacts, entities, announce } = this.#parts;
    const contact = packed instanceof EncodedContact ? packed : EncodedContact.from(packed.contact);
    // The arbiter must not choose between this version and the one that it replaces.
    if (contacts.registrations.has(contact.id)) contacts.registrations.set(contact, contact, 0);
    announce(contact, new Publication(contact, entities, onDone));
  }

  reinstate(id: ContactId): void {
    const own = this.own(id);
    if (own !== undefined && !this.#parts.contacts.registrations.isPart(id))
      this.#parts.contacts.registrations.set(own, own, 0);
  }

  withdraw(id: ContactId): void {
    const own = this.own(id);
    if (own !== undefined) this.#parts.release(own, NO_CALLER);
  }

  retract({ contact }: PackedContact): void {
    const withdrawal = this.#parts.entities.withdrawalOf(EncodedContact.from(contact));
    if (withdrawal !== undefined) this.#parts.withdrawals.withdraw(withdrawal, NO_CALLER);
  }
}

class Publication implements Registering {
  readonly onDone: () => void;
  readonly #contact: EncodedContact;
  readonly #entities: ContactBuilder;

  constructor(contact: EncodedContact, entities: ContactBuilder, onDone: () => void) {
    this.#contact = contact;
    this.#entities = entities;
    this.onDone = onDone;
  }

  get given(): EncodedContact {
    return this.#entities.read(this.#contact.contact);
  }

  get lifetimeSeconds(): number | undefined {
    return this.#contact.lifetimeSeconds;
  }

  onAbort(): void {
    this.onDone();
  }
}
