// Lets a plugin, such as the cluster, choose the exact version of a contact to register. Unlike with `register`, a
// conflict never leads to a retry with a newer version.

import { arbiterFor } from '../../../base/arbiter/rules.ts';
import type { IdRules } from '../../../base/contracts/arbiter.ts';
import type { Contact, ContactInput, ContactKind } from '../../../base/contracts/contact.ts';
import type { PackedContact, Versions } from '../../../base/contracts/extension.ts';
import { DisgoverError, Refusal } from '../../../base/errors.ts';
import type { ContactId } from '../../../base/id/contact-id.ts';
import { EncodedContact } from '../../../base/wire/contact-codec.ts';
import { NO_CALLER } from './announce-queue.ts';
import type { CallDeps } from './calls/call.ts';
import { registerExactly } from './calls/register-call.ts';
import { endRegistration } from './calls/unregister-call.ts';
import type { RegistrarDeps } from './deps.ts';

const ignore = () => {};

export class ExactVersions implements Versions, IdRules {
  readonly #deps: CallDeps;
  readonly #node: RegistrarDeps;

  constructor(deps: CallDeps, node: RegistrarDeps) {
    this.#deps = deps;
    this.#node = node;
  }

  /** The arbiter that applies to the id. */
  ruleOf(id: string): object {
    return arbiterFor(this.#node.options.arbiter, id);
  }

  /** Whether the arbiter checks the writer's permission for the id, as `signed()` does. */
  isScreened(id: string): boolean {
    return this.#node.admission?.appliesTo(id) === true;
  }

  /**
   * Has the arbiter of `subjectId` sign `statement`. Arbiters sign only contacts, so the result is a contact with
   * the statement in its `id` field.
   */
  prove(statement: Contact['id'], subjectId: string): Contact {
    return this.#node.self.proofOf(statement, subjectId).contact;
  }

  /**
   * Verifies a result of `prove` with the arbiter of `subjectId`. Always true if that arbiter lets anyone write.
   */
  isProof(proof: Contact, subjectId: string): boolean {
    const circumstances = {
      about: subjectId,
      known: undefined,
      isWithdrawal: false,
      isAnnounced: false,
      isFromHost: false,
    };
    const verdict = this.#node.admission?.ask(EncodedContact.from(proof), circumstances);
    return !(verdict instanceof Refusal);
  }

  latest(id: ContactId): Contact | undefined {
    return this.#deps.contacts.latestVersion(id)?.contact;
  }

  /** Builds the version of the contact that follows `previous`, without registering it. */
  next(contact: ContactInput, previous: Contact | undefined): PackedContact {
    const { builder } = this.#deps;
    const previousVersion = previous ? EncodedContact.from(previous) : undefined;
    return builder.nextOf(previousVersion, builder.read(contact));
  }

  kindOf(contact: Contact): ContactKind {
    return this.#node.arbitration.kindOf({ id: contact.id, contact });
  }

  beginsNewPart(version: PackedContact): boolean {
    const { contacts } = this.#deps;
    const addition = encodedOf(version);
    return contacts.hostsSet(addition.id) && contacts.beginsNewPart(addition);
  }

  addToSet(version: PackedContact): void {
    const { sets } = this.#deps.contacts;
    const part = encodedOf(version);
    if (sets.isPart(part)) sets.addEarlier(part);
  }

  rememberRead(version: PackedContact): void {
    const set = encodedOf(version);
    if (this.#node.arbitration.isGrowOnlySet(set)) this.#deps.contacts.sets.addToCached(set);
  }

  readerOfSet(contact: ContactInput & { readonly id: ContactId }): ReturnType<Versions['readerOfSet']> {
    const { builder, preflight } = this.#deps;
    const needsRead =
      this.#node.arbitration.mayMerge(contact.id) && preflight.needsRead(builder.read(contact));
    return needsRead ? async () => (await preflight.readSet(contact.id))?.contact : undefined;
  }

  check(version: PackedContact, foundSet: Contact | undefined): void {
    const refusal = this.#deps.preflight.refusalOf(
      encodedOf(version),
      foundSet && EncodedContact.from(foundSet),
    );
    if (refusal !== undefined) throw DisgoverError.from(refusal);
  }

  own(id: ContactId): EncodedContact | undefined {
    return this.#deps.contacts.registrations.get(id);
  }

  /**
   * The contact that has beaten our registration, or `undefined` if none has or the id is not registered here. If
   * that contact was not confirmed recently, a find checks it again in the background.
   * @param withWithdrawals Whether a contact that has since been withdrawn counts too.
   */
  rival(id: ContactId, withWithdrawals = true): Contact | undefined {
    const { contacts, winners } = this.#deps;
    const ourContact = this.own(id);
    winners.recheckStaleWinner(id);
    if (ourContact === undefined) return undefined;
    const winner = withWithdrawals ? contacts.versionToBeat(ourContact) : contacts.livingRival(id)?.contact;
    return winner?.contact;
  }

  /** Whether our contact was winning until another host announced one that the arbiter prefers. */
  isOvertaken(id: ContactId): boolean {
    return this.#deps.contacts.registrations.rivalry(id).isOvertaken;
  }

  /** Registers and announces exactly this version. Calls `onDone` afterwards, even if the announce is aborted. */
  publish(packed: PackedContact, onDone: () => void = ignore): void {
    registerExactly(this.#deps, encodedOf(packed), { onDone, onAbort: () => onDone() });
  }

  announce(id: ContactId, onDone: () => void): void {
    this.#deps.announcer.announce(id, { onDone, onAbort: () => onDone() });
  }

  reinstate(id: ContactId): void {
    this.#deps.contacts.reinstate(id);
  }

  withdraw(id: ContactId, onDone: () => void = ignore): void {
    const ourContact = this.own(id);
    const caller = { onDone, onAbort: () => onDone() };
    if (ourContact === undefined || !endRegistration(this.#deps, ourContact, 'always', caller)) onDone();
  }

  /** Sends a withdrawal for a contact that this process has not registered. */
  retract({ contact }: PackedContact): void {
    if (this.kindOf(contact) === 'grow-only') return;
    const withdrawal = this.#deps.builder.withdrawalOf(EncodedContact.from(contact));
    // Do not withdraw an id that this process has registered, because that registration is the newer state.
    if (withdrawal === undefined || this.own(withdrawal.id) !== undefined) return;
    // A holder that misses the withdrawal, or has another version, asks this process, and must believe its denial.
    this.#deps.contacts.registrations.markEnded(withdrawal.id);
    this.#deps.announcer.withdraw(withdrawal.id, withdrawal, NO_CALLER);
  }
}

function encodedOf(packed: PackedContact): EncodedContact {
  return packed instanceof EncodedContact ? packed : EncodedContact.from(packed.contact);
}
