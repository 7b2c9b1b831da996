// The node's own contact, and the fields that it adds to registered contacts: addresses and arbiter fields.

import { admissionFor } from '../base/arbiter/rules.js';
import type { RegistrationContext } from '../base/contracts/arbiter.js';
import type { Contact } from '../base/contracts/contact.js';
import type { TransportInfo } from '../base/contracts/transport.js';
import { DisgoverError, typeName } from '../base/errors.js';
import { wallClock } from '../base/runtime/wall-clock.js';
import { addressesOf, addressKey } from '../base/wire/addresses.js';
import { EncodedContact } from '../base/wire/contact-codec.js';
import { copyOfJson } from '../base/wire/json.js';
import type { ResolvedOptions } from './options.js';

export class OwnNode {
  readonly transportNames: ReadonlySet<string>;
  readonly #options: ResolvedOptions;
  #contact: EncodedContact;
  // The `addressKey` of each address of this node. At most limits.addressesInContact.
  #addressKeys: ReadonlySet<string> = new Set();

  /** @throws the errors of `arbiterDefaults`, and contact errors. */
  constructor(options: ResolvedOptions) {
    this.#options = options;
    this.transportNames = new Set(options.transports.map(({ name }) => name));
    this.#contact = this.#buildOwnContact(undefined);
  }

  /** The node's own contact. It has addresses once the node listens. */
  get contact(): EncodedContact {
    return this.#contact;
  }

  /** Whether other nodes cannot dial this one. Valid only after `listensAt`. */
  get isClientOnly(): boolean {
    return this.#contact.contact.transport === undefined;
  }

  /** Records the addresses at which the node listens, and adds them to its contact. */
  listensAt(infos: readonly TransportInfo[]): void {
    if (infos.length > 0) this.#contact = this.#buildOwnContact(infos.length === 1 ? infos[0] : infos);
    this.#addressKeys = new Set(addressesOf(this.#contact).map(addressKey));
  }

  hasTransport(type: string): boolean {
    return this.transportNames.has(type);
  }

  /** Whether this node has a transport for one of the contact's addresses. */
  canDial(contact: EncodedContact): boolean {
    for (const { type } of addressesOf(contact)) if (this.hasTransport(type)) return true;
    return false;
  }

  /** Whether the addresses are our own. Addresses of transports that we lack are ignored. */
  isAt(addresses: readonly TransportInfo[]): boolean {
    let hasAny = false;
    for (const address of addresses) {
      if (!this.hasTransport(address.type)) continue;
      if (!this.#addressKeys.has(addressKey(address))) return false;
      hasAny = true;
    }
    return hasAny;
  }

  /**
   * Completes a contact for registration: adds `transport` if it has none, then applies `arbiterDefaults`.
   * `known`: the previous version of the contact. `now`: the time to give the new version, by default the
   * current time. @throws as the constructor.
   */
  fill(
    given: Contact,
    transport: Contact['transport'],
    known: EncodedContact | undefined,
    now?: number,
  ): EncodedContact {
    const at = given.transport ?? transport;
    return this.#withArbiterDefaults(
      at === undefined ? given : { ...given, transport: copyOfJson(at) },
      known,
      now === undefined ? {} : { now },
    );
  }

  /**
   * The contact to send to holders when a registration ends: the registered one or, with an
   * `arbiterAdmission`, one that is marked as a withdrawal. @throws as the constructor.
   */
  withdrawalOf(registered: EncodedContact): EncodedContact {
    if (admissionFor(this.#options.arbiterAdmission, registered.id) === undefined) return registered;
    return this.#withArbiterDefaults(registered.draft(), registered, { isWithdrawal: true });
  }

  /**
   * Builds a proof that this node makes a statement about the id `about`. The proof is a contact, so that the
   * arbiter can sign it. Its `id` field carries the statement.
   * @throws as the constructor.
   */
  proofOf(statement: Contact['id'], about: string): EncodedContact {
    const { transport } = this.#contact.draft();
    return this.#withArbiterDefaults({ id: statement, ...(transport && { transport }) }, undefined, {
      about,
    });
  }

  #buildOwnContact(transport: Contact['transport']): EncodedContact {
    const { id, data } = this.#options;
    const contact = { id, ...(data !== undefined && { data }), ...(transport && { transport }) };
    return this.#withArbiterDefaults(EncodedContact.from(contact).draft(), undefined);
  }

  #withArbiterDefaults(
    contact: Contact,
    known: EncodedContact | undefined,
    more: Partial<Pick<RegistrationContext, 'isWithdrawal' | 'about' | 'now'>> = {},
  ): EncodedContact {
    const { runtime, arbiterDefaults, identity } = this.#options;
    // The user's function gets a copy, because it may change it.
    const context = { now: wallClock(runtime), known: known?.draft(), identity, ...more };
    const filled: unknown = arbiterDefaults(contact, context);
    if (typeof filled === 'object' && filled !== null) return EncodedContact.from(filled);
    const got = typeName(filled);
    throw new DisgoverError('BAD_CONTACT', `arbiterDefaults must return the contact, got ${got}`);
  }
}
