// The registrations of a node that no other node can dial, as the application wrote them. A contact names the relays of its entity, so a
// change of relays needs a new version. So does another announce of a signed contact: holders take the second for a repetition.

import type { Contact } from '../../base/contracts/contact.js';
import { DisgoverError, Refusal } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { canonicalJson, copyOfJson } from '../../base/wire/json.js';
import { LIFETIME_BYTES } from '../../base/wire/messages.js';
import type { Relays } from '../relay/relays.js';
import type { ContactBuilder } from './contact-builder.js';
import type { RegistrarParts } from './registrar.js';

/** Bytes that a frame has beside each contact: its length and its lifetime. */
const ADDED_BYTES = 2 + LIFETIME_BYTES;

export class RelayedEntities {
  readonly #parts: RegistrarParts;
  readonly #entities: ContactBuilder;
  readonly #relays: Pick<Relays, 'addresses'>;
  // Bounded by the registrations: entries go with them.
  readonly #given = new LazyMap<ContactId, EncodedContact>();
  // Versions that have been announced.
  readonly #told = new WeakSet<EncodedContact>();

  constructor(parts: RegistrarParts, entities: ContactBuilder, relays: Pick<Relays, 'addresses'>) {
    this.#parts = parts;
    this.#entities = entities;
    this.#relays = relays;
  }

  get size(): number {
    return this.#given.size;
  }

  get ids(): Iterable<ContactId> {
    return this.#given.keys();
  }

  /** `given`: what the application registers, with its id and without a transport. */
  keep(given: EncodedContact): void {
    given.forgetParsed();
    this.#given.set(given.id, given);
  }

  forget(id: ContactId): void {
    this.#given.delete(id);
  }

  /** This version has been announced. */
  told(own: EncodedContact): void {
    this.#told.add(own);
  }

  /**
   * Whether the entity needs a new version: its contact names other relays than it has, or holders would take another announce for a
   * repetition. An entity that is known to have moved to another host needs none.
   */
  isOutdated(id: ContactId): boolean {
    const { registrations } = this.#parts.contacts;
    const [own, current] = [registrations.own(id), registrations.current(id)];
    const transport = this.#relays.addresses;
    if (own === undefined || current === undefined || transport.length === 0) return false;
    const isSpent = !isAt(own, transport) || (this.#told.has(own) && this.#isEcho(own));
    const isOutdated = isSpent && isAt(current, own.contact.transport);
    own.forgetParsed(); // kept by the thousand
    return isOutdated;
  }

  /** Registers the entity anew, as a version that follows its own. @throws what the arbiter's defaults throw. */
  renew(id: ContactId): void {
    const { contacts, arbitration } = this.#parts;
    const { registrations } = contacts;
    const [given, own, current] = [this.#given.get(id), registrations.own(id), registrations.current(id)];
    if (given === undefined || own === undefined || current === undefined) return;
    // With a clock of the application's own it would be no newer than it was: then the arbiter's fields are filled in anew.
    const { data } = given.contact;
    for (const fields of [given.contact, { id, ...(data !== undefined && { data }) }]) {
      const renewed = this.#entities.fill(copyOfJson(fields), current);
      const standing = arbitration.decide(own, renewed);
      if (standing.equals(own) || !isAt(standing, this.#relays.addresses)) continue;
      const observed = contacts.register(renewed);
      if (observed instanceof Refusal) throw DisgoverError.from(observed);
      return;
    }
  }

  /** The registrations in as few announces as they fit, and no more of them than a relay remembers. */
  *announces(): Iterable<readonly EncodedContact[]> {
    let batch: EncodedContact[] = [];
    let bytes = limits.envelopeBytes;
    let count = 0;
    for (const id of this.#given.keys()) {
      const own = this.#parts.contacts.registrations.own(id);
      if (own === undefined) continue;
      if (++count > limits.relayedIdsPerSession) break;
      const length = own.bytes.length + ADDED_BYTES;
      if (batch.length === limits.contactsInAnnounce || bytes + length > limits.frameBytes) {
        yield batch;
        batch = [];
        bytes = limits.envelopeBytes;
      }
      batch.push(own);
      bytes += length;
    }
    if (batch.length > 0) yield batch;
  }

  /** Whether a holder would take another announce of the same version for a repetition by a node that is not the host. */
  #isEcho(own: EncodedContact): boolean {
    const { admission, self } = this.#parts;
    const { id } = self.contact;
    const how = { known: own, isWithdrawal: false, isAnnounced: true, isFromHost: false, from: id };
    const verdict = admission?.ask(own, how);
    return verdict !== undefined && !(verdict instanceof Refusal) && verdict.isEcho === true;
  }
}

function isAt(contact: EncodedContact, transport: Contact['transport']): boolean {
  return canonicalJson(contact.contact.transport ?? null) === canonicalJson(transport ?? null);
}
