// A call of `unregister`: ends the registration, then waits until its holders were told.

import { contactIdOf, isIdAlone } from '../../../base/id/contact-id.js';
import { EncodedContact } from '../../../base/wire/contact-codec.js';
import { copyOfPlain } from '../../contact-input.js';
import type { Contacts } from '../../contacts/contacts.js';
import type { Caller } from '../announce-queue.js';
import type { ContactBuilder } from '../contact-builder.js';
import { Call, type Wake } from './call.js';
import type { Overlaps } from './overlaps.js';

/** `unregister`: the arbiter may keep a known contact instead. `release`: the registration ends in any case. */
export type Ending = 'unregister' | 'release';

export interface UnregisterParts {
  readonly wake: Wake;
  readonly contacts: Contacts;
  readonly entities: ContactBuilder;
  readonly overlaps: Overlaps;
  /**
   * Ends the registration of the contact's id at once. The caller is done when the holders were told. Returns false where the arbiter keeps
   * another contact, and nothing has changed.
   */
  readonly end: (contact: EncodedContact, how: Ending, caller: Caller) => boolean;
  /** The holders were told of the end of a registration. */
  readonly onWithdrawn: () => void;
}

export class UnregisterCall extends Call<boolean> {
  readonly #parts: UnregisterParts;
  /** An id or a contact of the application, or what `ContactBuilder.readEnded` has made of it. */
  #given: unknown;

  constructor(parts: UnregisterParts, contact: unknown, signal: AbortSignal | undefined) {
    super(parts.wake, signal);
    this.#parts = parts;
    this.#given = contact;
  }

  copyArguments(): void {
    const given = this.#given;
    if (typeof given === 'string') return;
    if (isIdAlone(given)) this.#given = contactIdOf(given);
    else this.#given = copyOfPlain(given) ?? this.#parts.entities.readEnded(given);
  }

  protected firstStep(): boolean | undefined {
    const { contacts, entities, overlaps } = this.#parts;
    const given = this.#given;
    if (given instanceof EncodedContact) return this.#withdraw(given, 'unregister');
    if (!isIdAlone(given)) return this.#withdraw(entities.readEnded(given), 'unregister');
    const id = contactIdOf(given);
    const own = contacts.registrations.own(id);
    if (own !== undefined) return this.#withdraw(own, 'release');
    overlaps.overrule(id);
    return true;
  }

  protected nextStep(): boolean {
    this.#parts.onWithdrawn();
    return true;
  }

  #withdraw(contact: EncodedContact, how: Ending): false | undefined {
    if (!this.#parts.end(contact, how, this)) return false;
    this.#parts.overlaps.overrule(contact.id);
    return undefined;
  }
}
