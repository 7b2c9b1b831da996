// What a node says of itself, and what it adds to the contacts that it registers: its addresses, and the arbiter's fields.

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
  /** The names of the transports that it has. */
  readonly transportNames: ReadonlySet<string>;
  readonly #options: ResolvedOptions;
  #contact: EncodedContact;
  // At most limits.addressesInContact.
  #addressKeys: ReadonlySet<string> = new Set();

  /** @throws what the arbiter's defaults throw, and the codes of contacts. */
  constructor(options: ResolvedOptions) {
    this.#options = options;
    this.transportNames = new Set(options.transports.map(({ name }) => name));
    this.#contact = this.#make(undefined);
  }

  /** With the addresses at which the node can be dialled, once it listens. */
  get contact(): EncodedContact {
    return this.#contact;
  }

  /** Whether others cannot dial this node: known once it listens, as far as it does. */
  get isDialOnly(): boolean {
    return this.#contact.contact.transport === undefined;
  }

  /** The node listens at these addresses. */
  listensAt(infos: readonly TransportInfo[]): void {
    if (infos.length > 0) this.#contact = this.#make(infos.length === 1 ? infos[0] : infos);
    this.#addressKeys = new Set(addressesOf(this.#contact).map(addressKey));
  }

  hasTransport(type: string): boolean {
    return this.transportNames.has(type);
  }

  /** Whether one of the contact's addresses is of a transport that this node has. */
  canDial(contact: EncodedContact): boolean {
    for (const { type } of addressesOf(contact)) if (this.hasTransport(type)) return true;
    return false;
  }

  /** Whether the addresses, of those that this node speaks, are its own. */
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
   * The contact as it is registered: with `transport` where it was given without one, and with what the arbiter's defaults add or
   * change. `known`: the version that it is to follow. @throws as the constructor.
   */
  fill(given: Contact, transport: Contact['transport'], known: EncodedContact | undefined): EncodedContact {
    const at = given.transport ?? transport;
    return this.#filled(at === undefined ? given : { ...given, transport: copyOfJson(at) }, known);
  }

  /**
   * What holders are told when a registration ends: the contact as it was registered or, where contacts have to be admitted, one that
   * says so. @throws as the constructor.
   */
  withdrawalOf(registered: EncodedContact): EncodedContact {
    if (this.#options.arbiterAdmission === undefined) return registered;
    return this.#filled(registered.draft(), registered, { isWithdrawal: true });
  }

  #make(transport: Contact['transport']): EncodedContact {
    const { id, data } = this.#options;
    const contact = { id, ...(data !== undefined && { data }), ...(transport && { transport }) };
    return this.#filled(EncodedContact.from(contact).draft(), undefined);
  }

  #filled(
    contact: Contact,
    known: EncodedContact | undefined,
    more: Pick<RegistrationContext, 'isWithdrawal'> = {},
  ): EncodedContact {
    const { runtime, arbiterDefaults, identity } = this.#options;
    // Copies: the application's function may change what it gets.
    const context = { now: wallClock(runtime), known: known?.draft(), identity, ...more };
    const filled: unknown = arbiterDefaults(contact, context);
    if (typeof filled === 'object' && filled !== null) return EncodedContact.from(filled);
    const got = typeName(filled);
    throw new DisgoverError('BAD_CONTACT', `arbiterDefaults must return the contact, got ${got}`);
  }
}
