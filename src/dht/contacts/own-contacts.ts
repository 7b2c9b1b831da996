// The registrations of this node, for ids with a single contact: how the application changes them, and what becomes of them when another
// node has a contact of the same id.

import { limits } from '../../base/limits.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { settle } from './conflict.js';
import type { Observed } from './contact-rules.js';
import type { ContactStores, ContactsParts } from './parts.js';

export class OwnContacts {
  readonly #parts: ContactsParts;
  readonly #stores: ContactStores;

  constructor(parts: ContactsParts, stores: ContactStores) {
    this.#parts = parts;
    this.#stores = stores;
  }

  /** `known`: the contact known before, `ttlMs`: how long that one is vouched for. */
  register(contact: EncodedContact, known: EncodedContact | undefined, ttlMs: number): Observed {
    const { registrations, held, cache } = this.#stores;
    const { id } = contact;
    const own = settle(this.#parts, registrations.own(id), contact);
    const standing = known === undefined ? own : this.#parts.arbitration.decide(known, own);
    registrations.set(own, standing.equals(own) ? own : standing, ttlMs);
    held.tombstones.forget(id);
    held.delete(id);
    cache.delete(id);
    return { standing, ...(known && !known.equals(contact) && { before: known }) };
  }

  /** Buries the registration only where no other contact has displaced it: the entity may have moved, or belong to a set. */
  release(own: EncodedContact, withdrawal: EncodedContact): Observed {
    const { registrations, held } = this.#stores;
    const isAlone = registrations.current(own.id)?.equals(own) ?? false;
    registrations.delete(own.id);
    if (isAlone) held.bury(withdrawal);
    return {};
  }

  /** Another node has `contact`. `standing`: the result of the arbiter for `before` and `contact`. */
  met(contact: EncodedContact, before: EncodedContact, standing: EncodedContact, ttlMs: number): void {
    if (standing !== before) this.#giveWay(contact, standing, ttlMs);
    else if (!this.#confirm(contact, standing, ttlMs)) this.#parts.registrar.onClaimRefused(contact.id);
  }

  /** Each new version of a contact meets the previous one at its holders. That is a conflict only if the previous one wins or is merged. */
  stood(contact: EncodedContact, ttlMs: number, isFormer: boolean): Observed {
    const { arbitration } = this.#parts;
    const before = this.#stores.registrations.current(contact.id);
    if (before === undefined) return {};
    let standing = arbitration.decide(before, contact);
    // An arbiter that always takes the later contact must see the registration as the later one.
    if (isFormer && standing.equals(contact) && arbitration.decide(contact, before).equals(before))
      standing = before;
    if (standing !== before) this.#giveWay(contact, standing, ttlMs);
    else this.#confirm(contact, standing, ttlMs);
    return { standing };
  }

  /** The contact was withdrawn. A registration that it had displaced counts again. */
  withdrawn(contact: EncodedContact, own: EncodedContact, standing: EncodedContact): void {
    if (this.#isEnded(standing, own, contact))
      this.#stores.registrations.set(own, own, limits.registrationMs);
  }

  /** Whether the withdrawal ends the contact that displaced our own. */
  #isEnded(standing: EncodedContact, own: EncodedContact, withdrawn: EncodedContact): boolean {
    if (standing.equals(withdrawn)) return true;
    // Signed groups withdraw by a new contact; the arbiter tells whether it ends this one.
    if (this.#parts.admission === undefined || standing.equals(own)) return false;
    return this.#parts.arbitration.decide(standing, withdrawn) === withdrawn;
  }

  /** Renews the current contact if `contact` equals it, or is a part of it that another host registered. Returns whether it did. */
  #confirm(contact: EncodedContact, standing: EncodedContact, ttlMs: number): boolean {
    const { registrations } = this.#stores;
    const own = registrations.own(contact.id) as EncodedContact;
    const together = this.#parts.arbitration.decide(own, contact);
    const isPart = !together.equals(own) && !together.equals(contact);
    if (!isPart && !contact.equals(standing)) return false;
    registrations.renew(contact.id, ttlMs);
    return true;
  }

  /** Another contact has won against our registration, or is merged with it. */
  #giveWay(contact: EncodedContact, standing: EncodedContact, ttlMs: number): void {
    const { arbitration, registrar } = this.#parts;
    const { registrations } = this.#stores;
    registrations.learn(contact.id, standing, ttlMs);
    const own = registrations.own(contact.id);
    const hasLost = standing.equals(contact) && own !== undefined && !own.equals(standing);
    if (hasLost && !arbitration.isMerged(own, standing)) registrar.onDisplaced(own, standing);
  }
}
