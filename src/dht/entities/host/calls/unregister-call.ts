// Implements `unregister`: removes the contact from this node, then tells the holders to drop their replicas.

import type { WriteOptions } from '../../../../base/call-options.ts';
import { DisgoverError, quote } from '../../../../base/errors.ts';
import { type ContactId, contactIdOf, isIdAlone } from '../../../../base/id/contact-id.ts';
import { bareNameError, idOfName, nameOf } from '../../../../base/id/name.ts';
import { EncodedContact } from '../../../../base/wire/contact-codec.ts';
import { copyOfPlain, givenId, hasOnlyId } from '../../../contact-input.ts';
import { type Caller, NO_CALLER } from '../announce-queue.ts';
import { Write } from '../writes.ts';
import type { CallDeps } from './call.ts';
import { WriteCall, type WriteMode } from './write-call.ts';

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
  const { contacts, self, relayed, announcer, writes, lapses } = deps;
  const { id } = contact;
  const ourContact = contacts.registrations.get(id);
  // A grow-only set is never withdrawn. Its host only stops renewing it.
  const withdrawal =
    ourContact === undefined || contacts.hostsSet(id) ? undefined : self.withdrawalOf(ourContact);
  if (id === self.contact.id) return false;
  if (condition === 'unlessOutdated' && contacts.hasNewerVersion(contact)) return false;
  contacts.release(id, withdrawal);
  relayed.forget(id);
  lapses.forget(id);
  announcer.withdraw(id, withdrawal, caller);
  writes.onUnregistered(id);
  return true;
}

/** For the name of another key. A withdrawal would also reach nodes beyond the holders, which would take our key for the owner's. */
export function endWithoutWithdrawal(
  { contacts, relayed, announcer, writes, lapses }: CallDeps,
  id: ContactId,
): void {
  const withdrawal = undefined;
  contacts.release(id, withdrawal);
  relayed.forget(id);
  lapses.forget(id);
  announcer.withdraw(id, withdrawal, NO_CALLER);
  writes.dropUnsent(id);
}

/** Its id belongs to one instance of a service, so a later version is an update of that instance, and no successor. */
const isUnnamedInstance = ({ contact }: EncodedContact): boolean =>
  typeof contact.service === 'string' && contact.name === undefined;

export class UnregisterCall extends WriteCall<boolean> {
  /** The id or contact that the application has passed. A queued call keeps a copy, which may be encoded. */
  #idOrContact: unknown;

  constructor(deps: CallDeps, contact: unknown, options: WriteOptions, mode: WriteMode) {
    super(deps, options, mode);
    this.#idOrContact = hasOnlyId(contact) ? contactIdOf(givenId(contact)) : contact;
  }

  protected get id(): ContactId {
    const idOrContact = this.#idOrContact;
    return this.write?.id ?? (isIdAlone(idOrContact) ? contactIdOf(idOrContact) : this.#readContact().id);
  }

  #readContact(): EncodedContact {
    const contact = this.#idOrContact;
    return contact instanceof EncodedContact ? contact : this.deps.builder.readWithdrawal(contact);
  }

  protected resultSoFar(): boolean {
    return true;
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
    const { contacts, builder } = this.deps;
    const idOrContact = this.#idOrContact;
    if (!isIdAlone(idOrContact)) {
      const contact = this.#readContact();
      this.#checkTarget(contact.id);
      const own = contacts.registrations.get(contact.id);
      if (own !== undefined && isUnnamedInstance(own)) return this.#withdraw(own, 'always');
      return this.#withdraw(builder.versionToEnd(contact), 'unlessOutdated');
    }
    const id = contactIdOf(idOrContact);
    this.#checkTarget(id);
    const ourContact = contacts.registrations.get(id);
    if (ourContact !== undefined) return this.#withdraw(ourContact, 'always');
    // Nothing is registered yet, but an earlier call may be about to register the id, so prevent that.
    this.overruleEarlierCalls(id);
    // An earlier call's withdrawal may still be unconfirmed.
    if (this.mode === 'strict') this.follow(this.deps.writes.shareLatest(id));
    return this.waitsForReceipt() ? undefined : true;
  }

  /**
   * To unregister an id that is not registered is no mistake, unless the application has meant something that is.
   * @throws `ERR_BAD_ID` if the id's string is one of our names, or if its name is one of our services.
   */
  #checkTarget(id: ContactId): void {
    const { contacts, overlaps, instancesOf } = this.deps;
    const isOurs = (other: ContactId) => contacts.registrations.has(other) || overlaps.has(other);
    if (this.mode === 'internal' || isOurs(id) || contacts.registrations.hasEnded(id)) return;
    const nameId = idOfName(id);
    if (nameId !== undefined && isOurs(nameId)) throw bareNameError(id);
    const service = [nameOf(id), id].find((name) => name && instancesOf(name).some((one) => isOurs(one.id)));
    if (service === undefined) return;
    const detail = `${quote(service)} is a service of this node, and no entity: pass its name to services.unregister`;
    throw new DisgoverError('BAD_ID', detail);
  }

  protected overruleEarlierCalls(id: ContactId): void {
    this.deps.overlaps.overrule(id);
  }

  /** Runs once the withdrawal is sent. A node without registrations no longer needs its relays. */
  protected nextStep(): boolean | undefined {
    if (this.waitsForReceipt()) return undefined;
    const { contacts, overlaps, relays } = this.deps;
    if (contacts.registrations.size + overlaps.size === 0) relays.releaseAll();
    return true;
  }

  /** Returns false if the registration stays, or `undefined` to wait until the withdrawal is sent. */
  #withdraw(contact: EncodedContact, condition: EndCondition): false | undefined {
    const { contacts, announcer, writes } = this.deps;
    const { id } = contact;
    const wasRegistered = contacts.registrations.has(id);
    if (!endRegistration(this.deps, contact, condition, this)) return false;
    this.overruleEarlierCalls(id);
    if (this.mode === 'internal' || announcer.pendingWithdrawal(id) === undefined) return undefined;
    if (wasRegistered) this.follow(writes.begin(new Write(id)));
    else if (this.mode === 'strict') this.follow(writes.shareLatest(id));
    return undefined;
  }
}

/** Ends the registration of a `register` that has failed. Other running calls may still register the id. */
export class RollbackCall extends UnregisterCall {
  constructor(deps: CallDeps, id: ContactId) {
    super(deps, id, {}, 'internal');
  }

  protected override overruleEarlierCalls(): void {}
}
