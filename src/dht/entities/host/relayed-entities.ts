// Keeps a client-only node's contacts up to date. Such a node accepts no connections, so its contacts list the
// addresses of relays, which forward PINGs to it.
//
// When the relays change, a contact gets their addresses and keeps its version. A holder replaces a host's own copy in
// any case, and a later version could take back an id that has moved while we were cut off. Only these need a new version:
// - a signed contact, also for each republish, since holders treat a repeated version as a replay;
// - a contact that has lost to a holder's copy with its old addresses.

import { Refusal } from '../../../base/errors.ts';
import type { ContactId } from '../../../base/id/contact-id.ts';
import { LazyMap } from '../../../base/runtime/lazy-map.ts';
import { differOnlyInRelays } from '../../../base/wire/addresses.ts';
import { EncodedContact } from '../../../base/wire/contact-codec.ts';
import { copyOfJson, isSameJson } from '../../../base/wire/json.ts';
import type { ContactBuilder } from './contact-builder.ts';
import type { RegistrarDeps } from './deps.ts';
import type { Relays } from './relays.ts';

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

  /** Whether our contact must change before it is announced again. */
  isOutdated(id: ContactId): boolean {
    const { registrations } = this.#deps.contacts;
    const ourContact = registrations.get(id);
    const winningContact = registrations.winningContact(id);
    const relayAddresses = this.#relays.addresses;
    if (ourContact === undefined || winningContact === undefined || relayAddresses.length === 0) return false;
    const isOutdated =
      this.#hasOldRelaysOrIsReplay(ourContact, relayAddresses) &&
      !this.#isSignedAndSuperseded(ourContact, winningContact);
    ourContact.forgetParsed(); // saves memory with many registrations
    return isOutdated;
  }

  #hasOldRelaysOrIsReplay(ourContact: EncodedContact, relayAddresses: Relays['addresses']): boolean {
    const haveRelaysChanged = !isSameJson(ourContact.contact.transport, relayAddresses);
    if (haveRelaysChanged) return true;
    return this.#announcedVersions.has(ourContact) && this.#looksLikeReplay(ourContact);
  }

  /**
   * Whether our contact may be signed, and has lost to another. It must then not get a new version, which would
   * take the id back from the winner.
   */
  #isSignedAndSuperseded(ourContact: EncodedContact, winningContact: EncodedContact): boolean {
    const mayBeSigned = this.#deps.admission?.appliesTo(ourContact.id) === true;
    return mayBeSigned && winningContact !== ourContact;
  }

  /** Whether our contact has lost only to itself with the addresses of earlier relays. */
  isBeatenByOldAddresses(id: ContactId): boolean {
    const { registrations } = this.#deps.contacts;
    const [ourContact, rival] = [registrations.get(id), registrations.rival(id)?.contact];
    return ourContact !== undefined && rival !== undefined && differOnlyInRelays(ourContact, rival);
  }

  /** Registers the next version of our contact, if the arbiter has one. @throws if the arbiter throws. */
  raiseVersion(id: ContactId): void {
    const { contacts } = this.#deps;
    const [input, ourContact] = [this.#inputs.get(id), contacts.registrations.get(id)];
    const newerVersion = input && ourContact && this.#buildNewerVersion(ourContact, input);
    if (newerVersion !== undefined) contacts.register(newerVersion, { keepsStamp: true });
  }

  /**
   * Builds a version that lists the current relays and beats `ourContact`. Returns `undefined` if that is
   * impossible, as with an arbiter that has no versions.
   */
  #buildNewerVersion(ourContact: EncodedContact, input: EncodedContact): EncodedContact | undefined {
    const { data } = input.contact;
    const idAndData = data === undefined ? { id: ourContact.id } : { id: ourContact.id, data };
    // Try all of the application's fields first. They may include a fixed version, which cannot beat our current
    // contact. In that case, try again with only the id and data.
    for (const fields of [input.contact, idAndData]) {
      const candidate = this.#builder.fill(copyOfJson(fields), ourContact, true);
      const winner = this.#deps.arbitration.decide(ourContact, candidate);
      if (!winner.equals(ourContact) && isSameJson(winner.contact.transport, this.#relays.addresses))
        return candidate;
    }
    return undefined;
  }

  /** Puts the addresses of the current relays into our contact, and changes nothing else. */
  updateAddresses(ourContact: EncodedContact): EncodedContact {
    const movedContact = EncodedContact.from({ ...ourContact.contact, transport: this.#relays.addresses });
    movedContact.stamp = ourContact.stamp;
    this.#deps.contacts.replaceRegistration(movedContact);
    return movedContact;
  }

  /** Whether holders would ignore this version as a replay if we sent it again. Runs their check locally. */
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
