// The registrations of a client-only node, kept as the application wrote them so that new versions can be
// built. A contact names its relays, so it needs a new version when they change. A signed contact needs one
// for each republish, since holders treat a second announce of one version as a replay.

import { Refusal } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import { framesOf } from '../../base/wire/frames.js';
import { copyOfJson, isSameJson } from '../../base/wire/json.js';
import type { Relays } from '../relay/relays.js';
import type { ContactBuilder } from './contact-builder.js';
import type { RegistrarDeps } from './deps.js';

export class RelayedEntities {
  readonly #deps: RegistrarDeps;
  readonly #builder: ContactBuilder;
  readonly #relays: Pick<Relays, 'addresses'>;
  // Each contact as the application passed it to `register`. At most one id per registration.
  readonly #inputs = new LazyMap<ContactId, EncodedContact>();
  readonly #announcedVersions = new WeakSet<EncodedContact>();

  constructor(deps: RegistrarDeps, builder: ContactBuilder, relays: Pick<Relays, 'addresses'>) {
    this.#deps = deps;
    this.#builder = builder;
    this.#relays = relays;
  }

  get size(): number {
    return this.#inputs.size;
  }

  get ids(): Iterable<ContactId> {
    return this.#inputs.keys();
  }

  /** Remembers the application's contact, which has an id but no address, to build later versions from it. */
  keep(input: EncodedContact): void {
    input.forgetParsed();
    this.#inputs.set(input.id, input);
  }

  forget(id: ContactId): void {
    this.#inputs.delete(id);
  }

  onAnnounced(ourContact: EncodedContact): void {
    this.#announcedVersions.add(ourContact);
  }

  /** Whether our contact needs a new version before it is announced again. */
  isOutdated(id: ContactId): boolean {
    const { registrations } = this.#deps.contacts;
    const ourContact = registrations.get(id);
    const winningContact = registrations.winningContact(id);
    const relayAddresses = this.#relays.addresses;
    if (ourContact === undefined || winningContact === undefined || relayAddresses.length === 0) return false;
    const isOutdated =
      this.#isUnfitToResend(ourContact, relayAddresses) &&
      !this.#isSignedAndSuperseded(ourContact, winningContact);
    ourContact.forgetParsed(); // saves memory with many registrations
    return isOutdated;
  }

  #isUnfitToResend(ourContact: EncodedContact, relayAddresses: Relays['addresses']): boolean {
    const haveRelaysChanged = !isSameJson(ourContact.contact.transport, relayAddresses);
    if (haveRelaysChanged) return true;
    return this.#announcedVersions.has(ourContact) && this.#looksLikeReplay(ourContact);
  }

  /** A signed contact that has lost must not get a new version, which would take the id back from the winner. */
  #isSignedAndSuperseded(ourContact: EncodedContact, winningContact: EncodedContact): boolean {
    return this.#deps.admission?.appliesTo(ourContact.id) === true && winningContact !== ourContact;
  }

  /** Registers the next version of the entity. @throws if the arbiter's defaults throw. */
  renew(id: ContactId): void {
    const { contacts } = this.#deps;
    const input = this.#inputs.get(id);
    const ourContact = contacts.registrations.get(id);
    const winningContact = contacts.registrations.winningContact(id);
    if (input === undefined || ourContact === undefined || winningContact === undefined) return;
    // If another host has won, we build no newer version, because that would take the id back.
    const newerVersion =
      winningContact === ourContact ? this.#buildNewerVersion(ourContact, input) : undefined;
    if (newerVersion === undefined) this.#updateAddressesOnly(ourContact);
    else contacts.register(newerVersion, { keepsStamp: true });
  }

  /** Returns `undefined` if no new version beats our contact, as with an arbiter that has no versions. */
  #buildNewerVersion(ourContact: EncodedContact, input: EncodedContact): EncodedContact | undefined {
    const { data } = input.contact;
    const idAndData = data === undefined ? { id: ourContact.id } : { id: ourContact.id, data };
    // The application's contact may set a fixed version, so the second attempt uses only its id and data.
    for (const fields of [input.contact, idAndData]) {
      const candidate = this.#builder.fill(copyOfJson(fields), ourContact);
      const winner = this.#deps.arbitration.decide(ourContact, candidate);
      if (!winner.equals(ourContact) && isSameJson(winner.contact.transport, this.#relays.addresses))
        return candidate;
    }
    return undefined;
  }

  /** Puts the current relays into our contact, and keeps its version and its time of registration. */
  #updateAddressesOnly(ourContact: EncodedContact): void {
    const { admission, contacts } = this.#deps;
    const movedContact = EncodedContact.from({ ...ourContact.contact, transport: this.#relays.addresses });
    movedContact.stamp = ourContact.stamp;
    // A signed contact is left as it is, because new addresses would break its signature.
    if (!admission?.appliesTo(ourContact.id)) contacts.replaceRegistration(movedContact);
  }

  /**
   * Splits the registrations into batches of one frame each. Takes only as many registrations as a relay
   * keeps.
   */
  batches(): Iterable<readonly EncodedContact[]> {
    return framesOf(this.#contactsUpToRelayLimit());
  }

  *#contactsUpToRelayLimit(): Iterable<EncodedContact> {
    let count = 0;
    for (const id of this.#inputs.keys()) {
      const ourContact = this.#deps.contacts.registrations.get(id);
      if (ourContact === undefined) continue;
      if (++count > limits.relayedIdsPerSession) return;
      yield ourContact;
    }
  }

  /** Whether a holder would treat another announce of this version as a replay by a third party. */
  #looksLikeReplay(ourContact: EncodedContact): boolean {
    const { admission, self } = this.#deps;
    const { id } = self.contact;
    const circumstances = {
      known: ourContact,
      isWithdrawal: false,
      isAnnounced: true,
      isFromHost: false,
      from: id,
    };
    const verdict = admission?.ask(ourContact, circumstances);
    return verdict !== undefined && !(verdict instanceof Refusal) && verdict.isEcho === true;
  }
}
