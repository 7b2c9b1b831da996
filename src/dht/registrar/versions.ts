// Lets extensions register exact versions of contacts. Unlike `register`, it never creates a newer version.

import { arbiterFor } from '../../base/arbiter/rules.js';
import type { IdRules } from '../../base/contracts/arbiter.js';
import type { Contact, ContactInput } from '../../base/contracts/contact.js';
import type { PackedContact, Versions } from '../../base/contracts/extension.js';
import { Refusal } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Caller } from './announce-queue.js';
import type { CallDeps } from './calls/call.js';
import { registerVersion } from './calls/register-call.js';
import { endRegistration } from './calls/unregister-call.js';
import type { RegistrarDeps } from './deps.js';

const ignore = () => {};
const NO_CALLER: Caller = { onDone: ignore, onAbort: ignore };

export class ExactVersions implements Versions, IdRules {
  readonly #deps: CallDeps;
  readonly #node: RegistrarDeps;

  constructor(deps: CallDeps, node: RegistrarDeps) {
    this.#deps = deps;
    this.#node = node;
  }

  ruleOf(id: string): object {
    return arbiterFor(this.#node.options.arbiter, id);
  }

  /** Whether the arbiter checks the writer's permission for the id, as `signed()` does. */
  isScreened(id: string): boolean {
    return this.#node.admission?.appliesTo(id) === true;
  }

  /** Builds a proof: a contact with the id `statement`, signed by the arbiter of the id `about`. */
  prove(statement: Contact['id'], about: string): Contact {
    return this.#node.self.proofOf(statement, about).contact;
  }

  /**
   * Whether the arbiter's admission check, if there is one, accepts `proof` as a statement about the id
   * `about`.
   */
  isProof(proof: Contact, about: string): boolean {
    const how = { about, known: undefined, isWithdrawal: false, isAnnounced: false, isFromHost: false };
    return !(this.#node.admission?.ask(EncodedContact.from(proof), how) instanceof Refusal);
  }

  latest(id: ContactId): Contact | undefined {
    return this.#deps.contacts.latestVersion(id)?.contact;
  }

  next(contact: ContactInput, known: Contact | undefined): PackedContact {
    const { builder } = this.#deps;
    return builder.nextOf(known && EncodedContact.from(known), builder.read(contact));
  }

  own(id: ContactId): EncodedContact | undefined {
    return this.#deps.contacts.registrations.own(id);
  }

  /** The contact that supersedes our registration. With `withWithdrawals`, it may be a withdrawn contact. */
  rival(id: ContactId, withWithdrawals = true): Contact | undefined {
    const { contacts, winners } = this.#deps;
    const own = this.own(id);
    // If the rival was not confirmed recently, check it again in the background.
    winners.onAsked(id, false);
    if (own === undefined) return undefined;
    const rival = withWithdrawals ? contacts.versionToBeat(own) : contacts.livingRival(id)?.contact;
    return rival?.contact;
  }

  /** Whether our contact was winning until another host announced a better one. */
  isOvertaken(id: ContactId): boolean {
    return this.#deps.contacts.registrations.rivalry(id).isOvertaken;
  }

  publish(packed: PackedContact, onDone: () => void = ignore): void {
    const { contacts, builder } = this.#deps;
    const contact = packed instanceof EncodedContact ? packed : EncodedContact.from(packed.contact);
    // Replace the registration directly, because the arbiter might otherwise keep the previous version.
    contacts.replaceRegistration(contact);
    contacts.reinstate(contact.id);
    registerVersion(this.#deps, contact, {
      get given() {
        return builder.read(contact.contact);
      },
      lifetimeSeconds: contact.lifetimeSeconds,
      onDone,
      onAbort: () => onDone(),
    });
  }

  reinstate(id: ContactId): void {
    this.#deps.contacts.reinstate(id);
  }

  withdraw(id: ContactId): void {
    const own = this.own(id);
    if (own !== undefined) endRegistration(this.#deps, own, 'release', NO_CALLER);
  }

  retract({ contact }: PackedContact): void {
    const withdrawal = this.#deps.builder.withdrawalOf(EncodedContact.from(contact));
    // Do not withdraw an id that this process has registered, because that registration is the newer state.
    if (withdrawal !== undefined && this.own(withdrawal.id) === undefined)
      this.#deps.announcer.withdraw(withdrawal.id, withdrawal, NO_CALLER);
  }
}
