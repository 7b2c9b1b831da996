// One call of `unregister`. It ends the registration, then waits until the withdrawal was sent.

import { contactIdOf, isIdAlone } from '../../../base/id/contact-id.js';
import { EncodedContact } from '../../../base/wire/contact-codec.js';
import { copyOfPlain } from '../../contact-input.js';
import type { Caller } from '../announce-queue.js';
import { Call, type CallParts } from './call.js';

/** With `unregister`, the arbiter may keep a known contact. With `release`, the registration always ends. */
type Ending = 'unregister' | 'release';

/**
 * Ends the registration at once. Calls `caller.onDone` once the withdrawal is sent. Returns false, and
 * changes nothing, if the arbiter keeps another contact.
 */
export function endRegistration(
  parts: CallParts,
  contact: EncodedContact,
  how: Ending,
  caller: Caller,
): boolean {
  const { contacts, self, relayed, announcer } = parts;
  const { id } = contact;
  const registered = contacts.registrations.own(id);
  const withdrawal = registered && self.withdrawalOf(registered);
  if (id === self.contact.id || (how === 'unregister' && contacts.isKept(contact))) return false;
  contacts.release(id, withdrawal);
  relayed.forget(id);
  announcer.withdraw(id, withdrawal, caller);
  return true;
}

export class UnregisterCall extends Call<boolean> {
  /** The application's id or contact; after `ContactBuilder.readWithdrawal`, the encoded contact. */
  #given: unknown;

  constructor(parts: CallParts, contact: unknown, signal: AbortSignal | undefined) {
    super(parts, signal);
    this.#given = contact;
  }

  copyArguments(): void {
    const given = this.#given;
    if (typeof given === 'string') return;
    if (isIdAlone(given)) this.#given = contactIdOf(given);
    else this.#given = copyOfPlain(given) ?? this.parts.builder.readWithdrawal(given);
  }

  protected firstStep(): boolean | undefined {
    const { contacts, builder, overlaps } = this.parts;
    const given = this.#given;
    if (given instanceof EncodedContact) return this.#withdraw(given, 'unregister');
    if (!isIdAlone(given)) return this.#withdraw(builder.readWithdrawal(given), 'unregister');
    const id = contactIdOf(given);
    const own = contacts.registrations.own(id);
    if (own !== undefined) return this.#withdraw(own, 'release');
    overlaps.overrule(id);
    return true;
  }

  protected nextStep(): boolean {
    const { contacts, overlaps, relays } = this.parts;
    if (contacts.registrations.size + overlaps.size === 0) relays.rest();
    return true;
  }

  #withdraw(contact: EncodedContact, how: Ending): false | undefined {
    if (!endRegistration(this.parts, contact, how, this)) return false;
    this.parts.overlaps.overrule(contact.id);
    return undefined;
  }
}
