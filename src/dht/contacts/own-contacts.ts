// The rules for this node's registrations of single contacts: how the application changes them, and what
// happens when another node has a contact with the same id.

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

  /** Registers `contact`. `known`: the id's previous contact. `ttlMs`: the remaining lifetime of `known`. */
  register(contact: EncodedContact, known: EncodedContact | undefined, ttlMs: number): Observed {
    const { registrations, held, cache } = this.#stores;
    const { id } = contact;
    const own = settle(this.#parts, registrations.own(id), contact);
    const current = known === undefined ? own : this.#parts.arbitration.decide(known, own);
    registrations.set(own, current.equals(own) ? own : current, ttlMs);
    held.tombstones.forget(id);
    held.delete(id);
    cache.delete(id);
    return { current, ...(known && !known.equals(contact) && { before: known }) };
  }

  /** Ends the registration. Adds a tombstone only if `own` is current, and not displaced or merged. */
  release(own: EncodedContact, withdrawal: EncodedContact): Observed {
    const { registrations, held } = this.#stores;
    const isAlone = registrations.current(own.id)?.equals(own) ?? false;
    registrations.delete(own.id);
    if (isAlone) held.bury(withdrawal);
    return {};
  }

  /** Handles another node's `contact`. `current`: the arbiter's result for `before` and `contact`. */
  met(contact: EncodedContact, before: EncodedContact, current: EncodedContact, ttlMs: number): void {
    if (current !== before) this.#yieldTo(contact, current, ttlMs);
    else if (!this.#confirm(contact, current, ttlMs)) this.#parts.registrar.onClaimRefused(contact.id);
  }

  /** Handles a holder's contact of the id, often our previous version. We adopt it if it wins or merges. */
  reported(contact: EncodedContact, ttlMs: number, isFormer: boolean): Observed {
    const { arbitration } = this.#parts;
    const before = this.#stores.registrations.current(contact.id);
    if (before === undefined) return {};
    let current = arbitration.decide(before, contact);
    // An arbiter that always picks the later arrival must see our registration as the later one.
    if (isFormer && current.equals(contact) && arbitration.decide(contact, before).equals(before))
      current = before;
    if (current !== before) this.#yieldTo(contact, current, ttlMs);
    else this.#confirm(contact, current, ttlMs);
    return { current };
  }

  /** If the withdrawn contact had displaced our registration, ours is current again. */
  withdrawn(contact: EncodedContact, own: EncodedContact, current: EncodedContact): void {
    if (this.#isEnded(current, own, contact)) this.#stores.registrations.set(own, own, limits.registrationMs);
  }

  /** Whether the withdrawal ends the contact that displaced our own. */
  #isEnded(current: EncodedContact, own: EncodedContact, withdrawn: EncodedContact): boolean {
    if (current.equals(withdrawn)) return true;
    // A signed withdrawal is a new contact, so the arbiter decides whether it ends the current one.
    if (this.#parts.admission === undefined || current.equals(own)) return false;
    return this.#parts.arbitration.decide(current, withdrawn) === withdrawn;
  }

  /** Renews `current` if `contact` equals it or merges with our registration. Returns whether it did. */
  #confirm(contact: EncodedContact, current: EncodedContact, ttlMs: number): boolean {
    const { registrations } = this.#stores;
    const own = registrations.own(contact.id) as EncodedContact;
    const together = this.#parts.arbitration.decide(own, contact);
    const isPart = !together.equals(own) && !together.equals(contact);
    if (!isPart && !contact.equals(current)) return false;
    registrations.renew(contact.id, ttlMs);
    return true;
  }

  /** Stores `current` after `contact` has beaten or merged with ours. Reports a defeat to the registrar. */
  #yieldTo(contact: EncodedContact, current: EncodedContact, ttlMs: number): void {
    const { arbitration, registrar } = this.#parts;
    const { registrations } = this.#stores;
    registrations.learn(contact.id, current, ttlMs);
    const own = registrations.own(contact.id);
    const hasLost = current.equals(contact) && own !== undefined && !own.equals(current);
    if (hasLost && !arbitration.isMerged(own, current)) registrar.onDisplaced(own, current);
  }
}
