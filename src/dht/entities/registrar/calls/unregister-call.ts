// Implements `unregister`: removes the contact from this node, then tells the holders to drop their replicas.

import type { WriteOptions } from '../../../../base/call-options.js';
import { DisgoverError } from '../../../../base/errors.js';
import { type ContactId, contactIdOf, isIdAlone } from '../../../../base/id/contact-id.js';
import { idOfName, warnIfBareName } from '../../../../base/id/name.js';
import { EncodedContact } from '../../../../base/wire/contact-codec.js';
import { copyOfPlain } from '../../../contact-input.js';
import { type Caller, NO_CALLER } from '../announce-queue.js';
import { Write } from '../writes.js';
import type { CallDeps } from './call.js';
import { WriteCall, type WriteMode } from './write-call.js';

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
  const { contacts, self, relayed, announcer, writes } = deps;
  const { id } = contact;
  const ourContact = contacts.registrations.get(id);
  const withdrawal = ourContact === undefined ? undefined : self.withdrawalOf(ourContact);
  if (id === self.contact.id) return false;
  if (condition === 'unlessOutdated' && contacts.hasNewerVersion(contact)) return false;
  contacts.release(id, withdrawal);
  relayed.forget(id);
  announcer.withdraw(id, withdrawal, caller);
  writes.onUnregistered(id);
  return true;
}

/** For the name of another key. A withdrawal would also reach nodes beyond the holders, which would take our key for the owner's. */
export function endWithoutWithdrawal(
  { contacts, relayed, announcer, writes }: CallDeps,
  id: ContactId,
): void {
  const withdrawal = undefined;
  contacts.release(id, withdrawal);
  relayed.forget(id);
  announcer.withdraw(id, withdrawal, NO_CALLER);
  writes.dropUnsent(id);
}

export class UnregisterCall extends WriteCall<boolean> {
  /** The id or contact that the application has passed. A queued call keeps a copy, which may be encoded. */
  #idOrContact: unknown;

  constructor(deps: CallDeps, contact: unknown, options: WriteOptions, mode: WriteMode) {
    super(deps, options, mode);
    this.#idOrContact = contact;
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
    const { contacts, builder, signedNames } = this.deps;
    const idOrContact = this.#idOrContact;
    if (!isIdAlone(idOrContact))
      return this.#withdraw(builder.versionToEnd(this.#readContact()), 'unlessOutdated');
    const id = contactIdOf(idOrContact);
    const ourContact = contacts.registrations.get(id);
    if (ourContact !== undefined) return this.#withdraw(ourContact, 'always');
    if (typeof idOrContact === 'string' && this.mode !== 'internal') this.#checkNoName(id);
    // Nothing is registered yet, but an earlier call may be about to register the id, so prevent that.
    this.overruleEarlierCalls(id);
    signedNames.stopWaiting(id);
    // An earlier call's withdrawal may still be unconfirmed.
    if (this.mode === 'strict') this.follow(this.deps.writes.shareLatest(id));
    return this.waitsForReceipt() ? undefined : true;
  }

  /** A string that is no id of ours may be a name. @throws `ERR_BAD_ID` at a strict node, if it is one of our names. */
  #checkNoName(text: ContactId): void {
    const { contacts, overlaps, reports } = this.deps;
    const named = idOfName(text);
    const isOwnName = named !== undefined && (contacts.registrations.has(named) || overlaps.has(named));
    if (!isOwnName || overlaps.has(text)) return warnIfBareName(reports, 'unregister', text);
    const detail = `unregister reads a string as an id, so the name "${text}" stays registered: pass { name: "${text}" }`;
    reports.rejectOrWarn(new DisgoverError(this.mode === 'strict' ? 'BAD_ID' : 'NOT_FOUND', detail));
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
    const { contacts, signedNames, announcer, writes } = this.deps;
    const { id } = contact;
    const wasRegistered = contacts.registrations.has(id);
    signedNames.stopWaiting(id);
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
