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
  readonly #given = new LazyMap<ContactId, EncodedContact>();
  readonly #announced = new WeakSet<EncodedContact>();

  constructor(deps: RegistrarDeps, builder: ContactBuilder, relays: Pick<Relays, 'addresses'>) {
    this.#deps = deps;
    this.#builder = builder;
    this.#relays = relays;
  }

  get size(): number {
    return this.#given.size;
  }

  get ids(): Iterable<ContactId> {
    return this.#given.keys();
  }

  /** `given` is the application's contact, with its id and without a transport. */
  keep(given: EncodedContact): void {
    given.forgetParsed();
    this.#given.set(given.id, given);
  }

  forget(id: ContactId): void {
    this.#given.delete(id);
  }

  onAnnounced(own: EncodedContact): void {
    this.#announced.add(own);
  }

  /**
   * Whether our contact needs a new version: its relays have changed, or holders would treat another announce
   * as a replay. False if the contact is signed and another host has taken the id, since signing a new
   * version would take the id back.
   */
  isOutdated(id: ContactId): boolean {
    const { registrations } = this.#deps.contacts;
    const own = registrations.own(id);
    const current = registrations.current(id);
    const transport = this.#relays.addresses;
    if (own === undefined || current === undefined || transport.length === 0) return false;
    const isStale =
      !isSameJson(own.contact.transport, transport) ||
      (this.#announced.has(own) && this.#looksLikeReplay(own));
    const isOutdated = isStale && (!this.#deps.admission?.appliesTo(id) || current === own);
    own.forgetParsed(); // saves memory with many registrations
    return isOutdated;
  }

  /** Registers the next version of the entity. @throws if the arbiter's defaults throw. */
  renew(id: ContactId): void {
    const { contacts, arbitration } = this.#deps;
    const { registrations } = contacts;
    const given = this.#given.get(id);
    const own = registrations.own(id);
    const current = registrations.current(id);
    if (given === undefined || own === undefined || current === undefined) return;
    // Try the application's contact first. If it has fixed version fields, the result is no newer than
    // before, so try again with only its id and data.
    const { data } = given.contact;
    const isOursCurrent = current === own;
    const attempts = isOursCurrent ? [given.contact, { id, ...(data !== undefined && { data }) }] : [];
    for (const fields of attempts) {
      const renewed = this.#builder.fill(copyOfJson(fields), current);
      const winner = arbitration.decide(own, renewed);
      if (winner.equals(own) || !isSameJson(winner.contact.transport, this.#relays.addresses)) continue;
      contacts.register(renewed, { keepsStamp: true });
      return;
    }
    // Either the arbiter has no versions, or another host has won and a newer version would take the id back.
    // So keep the version, and change only the addresses.
    const moved = EncodedContact.from({ ...own.contact, transport: this.#relays.addresses });
    moved.stamp = own.stamp;
    // A signed contact is left as it is, because new addresses would break its signature.
    if (!this.#deps.admission?.appliesTo(id)) contacts.replaceRegistration(moved);
  }

  /**
   * Splits the registrations into batches of one frame each. Takes only as many registrations as a relay
   * keeps.
   */
  batches(): Iterable<readonly EncodedContact[]> {
    return framesOf(this.#contacts());
  }

  *#contacts(): Iterable<EncodedContact> {
    let count = 0;
    for (const id of this.#given.keys()) {
      const own = this.#deps.contacts.registrations.own(id);
      if (own === undefined) continue;
      if (++count > limits.relayedIdsPerSession) return;
      yield own;
    }
  }

  /** Whether a holder would treat another announce of this version as a replay by a third party. */
  #looksLikeReplay(own: EncodedContact): boolean {
    const { admission, self } = this.#deps;
    const { id } = self.contact;
    const how = { known: own, isWithdrawal: false, isAnnounced: true, isFromHost: false, from: id };
    const verdict = admission?.ask(own, how);
    return verdict !== undefined && !(verdict instanceof Refusal) && verdict.isEcho === true;
  }
}
