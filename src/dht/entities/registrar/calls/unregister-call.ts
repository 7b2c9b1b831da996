// Implements `unregister`: removes the contact from this node, then tells the holders to drop their replicas.

import { contactIdOf, isIdAlone } from '../../../../base/id/contact-id.js';
import { EncodedContact } from '../../../../base/wire/contact-codec.js';
import { copyOfPlain } from '../../../contact-input.js';
import type { Caller } from '../announce-queue.js';
import { Call, type CallDeps } from './call.js';

/** With 'unlessOutdated', the registration stays if we know a newer version than the one to unregister. */
type EndCondition = 'unlessOutdated' | 'always';

/**
 * Ends the registration at once, and calls `caller.onDone` when the withdrawal is sent. Returns false, and changes
 * nothing, if `condition` is not met or the id is the node's own.
 */
export function endRegistration(
  deps: CallDeps,
  contact: EncodedContact,
  condition: EndCondition,
  caller: Caller,
): boolean {
  const { contacts, self, relayed, announcer } = deps;
  const { id } = contact;
  const ourContact = contacts.registrations.get(id);
  const withdrawal = ourContact === undefined ? undefined : self.withdrawalOf(ourContact);
  if (id === self.contact.id) return false;
  if (condition === 'unlessOutdated' && contacts.hasNewerVersion(contact)) return false;
  contacts.release(id, withdrawal);
  relayed.forget(id);
  announcer.withdraw(id, withdrawal, caller);
  return true;
}

export class UnregisterCall extends Call<boolean> {
  /** The id or contact that the application has passed. A queued call keeps a copy, which may be encoded. */
  #idOrContact: unknown;

  constructor(deps: CallDeps, contact: unknown, signal: AbortSignal | undefined) {
    super(deps, signal);
    this.#idOrContact = contact;
  }

  copyArguments(): void {
    const idOrContact = this.#idOrContact;
    if (typeof idOrContact === 'string') return;
    if (isIdAlone(idOrContact)) this.#idOrContact = contactIdOf(idOrContact);
    else this.#idOrContact = copyOfPlain(idOrContact) ?? this.deps.builder.readWithdrawal(idOrContact);
  }

  /**
   * Ends the registration. Returns false if it stays, as when the application has passed an outdated contact.
   * Returns true if there is nothing to withdraw, or `undefined` to wait until the withdrawal is sent.
   */
  protected firstStep(): boolean | undefined {
    const { contacts, builder, overlaps, signedNames } = this.deps;
    const idOrContact = this.#idOrContact;
    if (!isIdAlone(idOrContact)) {
      const input = idOrContact instanceof EncodedContact ? idOrContact : builder.readWithdrawal(idOrContact);
      return this.#withdraw(builder.versionToEnd(input), 'unlessOutdated');
    }
    const id = contactIdOf(idOrContact);
    const ourContact = contacts.registrations.get(id);
    if (ourContact !== undefined) return this.#withdraw(ourContact, 'always');
    // Nothing is registered yet, but an earlier call may be about to register the id, so prevent that.
    overlaps.overrule(id);
    signedNames.stopWaiting(id);
    return true;
  }

  /** Runs once the withdrawal is sent. A node without registrations no longer needs its relays. */
  protected nextStep(): boolean {
    const { contacts, overlaps, relays } = this.deps;
    if (contacts.registrations.size + overlaps.size === 0) relays.releaseAll();
    return true;
  }

  /** Returns false if the registration stays, or `undefined` to wait until the withdrawal is sent. */
  #withdraw(contact: EncodedContact, condition: EndCondition): false | undefined {
    this.deps.signedNames.stopWaiting(contact.id);
    if (!endRegistration(this.deps, contact, condition, this)) return false;
    this.deps.overlaps.overrule(contact.id);
    return undefined;
  }
}
