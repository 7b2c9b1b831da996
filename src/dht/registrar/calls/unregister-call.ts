// One call of `unregister`. It ends the registration, then waits until the withdrawal was sent.

import { contactIdOf, isIdAlone } from '../../../base/id/contact-id.js';
import { EncodedContact } from '../../../base/wire/contact-codec.js';
import { copyOfPlain } from '../../contact-input.js';
import type { Caller } from '../announce-queue.js';
import { Call, type CallDeps } from './call.js';

/**
 * `unregister` has no effect if the arbiter prefers the known contact to the given one. `release` always ends
 * the registration.
 */
type Ending = 'unregister' | 'release';

/**
 * Ends the registration at once. Calls `caller.onDone` once the withdrawal is sent. Returns false, and
 * changes nothing, if the arbiter keeps another contact.
 */
export function endRegistration(
  deps: CallDeps,
  contact: EncodedContact,
  how: Ending,
  caller: Caller,
): boolean {
  const { contacts, self, relayed, announcer } = deps;
  const { id } = contact;
  const registered = contacts.registrations.own(id);
  const withdrawal = registered && self.withdrawalOf(registered);
  if (id === self.contact.id || (how === 'unregister' && contacts.hasNewerVersion(contact))) return false;
  contacts.release(id, withdrawal);
  relayed.forget(id);
  announcer.withdraw(id, withdrawal, caller);
  return true;
}

export class UnregisterCall extends Call<boolean> {
  /** The application's id or contact; after `ContactBuilder.readWithdrawal`, the encoded contact. */
  #given: unknown;

  constructor(deps: CallDeps, contact: unknown, signal: AbortSignal | undefined) {
    super(deps, signal);
    this.#given = contact;
  }

  copyArguments(): void {
    const given = this.#given;
    if (typeof given === 'string') return;
    if (isIdAlone(given)) this.#given = contactIdOf(given);
    else this.#given = copyOfPlain(given) ?? this.deps.builder.readWithdrawal(given);
  }

  /** Ends the registration. A bare id always ends it; for a whole contact, the arbiter decides. */
  protected firstStep(): boolean | undefined {
    const { contacts, builder, overlaps } = this.deps;
    const given = this.#given;
    if (given instanceof EncodedContact) return this.#withdraw(given, 'unregister');
    if (!isIdAlone(given)) return this.#withdraw(builder.readWithdrawal(given), 'unregister');
    const id = contactIdOf(given);
    const own = contacts.registrations.own(id);
    if (own !== undefined) return this.#withdraw(own, 'release');
    overlaps.overrule(id);
    return true;
  }

  /** Runs once the withdrawal is sent. A node without registrations no longer needs its relays. */
  protected nextStep(): boolean {
    const { contacts, overlaps, relays } = this.deps;
    if (contacts.registrations.size + overlaps.size === 0) relays.releaseAll();
    return true;
  }

  /** Returns false if the registration stays, or `undefined` to wait until the withdrawal is sent. */
  #withdraw(contact: EncodedContact, how: Ending): false | undefined {
    if (!endRegistration(this.deps, contact, how, this)) return false;
    this.deps.overlaps.overrule(contact.id);
    return undefined;
  }
}
