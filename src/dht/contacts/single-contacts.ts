// The rules for ids with a single contact (all but sets): registrations, held replicas and the cache.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { haveSameAddresses, isRelocated } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { settle } from './conflict.js';
import type { ContactRules, Found, HandedOver, Observed, Reported } from './contact-rules.js';
import { type Known, lifetimeMsOf } from './held-contacts.js';
import { OwnContacts } from './own-contacts.js';
import type { ContactStores, ContactsParts } from './parts.js';
import { mayWithdraw, type Sender } from './rights.js';

export class SingleContacts implements ContactRules {
  readonly #parts: ContactsParts;
  readonly #stores: ContactStores;
  readonly #own: OwnContacts;
  /** The announcers of contacts that have displaced our own. Such a node may withdraw its contact. */
  readonly #displacers = new WeakMap<EncodedContact, ContactId>();

  constructor(parts: ContactsParts, stores: ContactStores) {
    this.#parts = parts;
    this.#stores = stores;
    this.#own = new OwnContacts(parts, stores);
  }

  exact(id: ContactId): Known | undefined {
    const { self } = this.#parts;
    const { registrations, held } = this.#stores;
    const hosted = id === self.contact.id ? self.contact : registrations.current(id);
    if (hosted === undefined) return held.get(id);
    // Pass on only the remaining lifetime, or two hosts could keep a dead contact alive for ever.
    return { contact: hosted, ttlMs: Math.min(limits.registrationMs, registrations.ttlMs(id)) };
  }

  known(id: ContactId): EncodedContact | undefined {
    return this.exact(id)?.contact ?? this.#stores.cache.get(id);
  }

  register(contact: EncodedContact): Observed {
    const { id } = contact;
    const exact = this.exact(id);
    const { cache } = this.#stores;
    return this.#own.register(contact, exact?.contact ?? cache.get(id), exact?.ttlMs ?? cache.ttlMs(id));
  }

  unregister(contact: EncodedContact, withdrawal = contact): Observed {
    const { registrations, cache, held } = this.#stores;
    const stored = this.known(contact.id);
    if (stored !== undefined && this.#parts.arbitration.keeps(stored, contact)) return { current: stored };
    registrations.delete(contact.id);
    cache.delete(contact.id);
    held.bury(withdrawal);
    return {};
  }

  release(own: EncodedContact, withdrawal = own): Observed {
    return this.#own.release(own, withdrawal);
  }

  found(contact: EncodedContact, { ttlMs }: Found): Observed {
    if (this.#isWithdrawn(contact)) return {};
    const maxMs = boundedTtl(ttlMs);
    return this.#meet(contact, maxMs, (current) => this.#stores.cache.set(current, maxMs));
  }

  pinged(contact: EncodedContact): Observed {
    return this.found(contact, { ttlMs: limits.cacheMs });
  }

  reported(contact: EncodedContact, { ttlMs, isFormer = false }: Reported): Observed {
    return this.#own.reported(contact, boundedTtl(ttlMs), isFormer);
  }

  /** Holders may report different tombstones for the id. The newest is kept. */
  buried(contact: EncodedContact): Observed {
    const { held } = this.#stores;
    const known = held.tombstones.of(contact.id);
    held.bury(known !== undefined && this.isBuriedBy(known, contact) ? known : contact);
    return {};
  }

  announced(contact: EncodedContact, { from, reach, afterMark }: Sender): Observed {
    const { registrations, held, cache } = this.#stores;
    const { id, key } = contact;
    this.#dropRelocated(contact, from.id);
    if (afterMark !== undefined) held.tombstones.lift(contact, afterMark, from.id);
    const buried = held.tombstones.of(id, from.id);
    if (buried !== undefined && this.isBuriedBy(buried, contact)) return { before: buried };
    if (!registrations.has(id) && this.#parts.routing.isTooFarToHold(key, reach))
      return this.#announcedToNonHolder(contact);
    const wasOwn = registrations.current(id) === registrations.own(id);
    const observed = this.#meet(contact, lifetimeMsOf(contact), (current, before) => {
      held.announce(before, contact, current, from.id);
      // If nothing was stored, the cache may have a newer contact, which stays.
      if (held.get(id) !== undefined) cache.delete(id);
    });
    const own = registrations.own(id);
    if (own !== undefined && wasOwn && !own.equals(observed.current ?? own)) registrations.overtaken.add(own);
    const current = registrations.current(id);
    if (current !== own && current?.equals(contact) && !this.#displacers.has(current))
      this.#displacers.set(current, from.id);
    // Report the previous contact only while one is still held; alone it would mean "withdrawn".
    return this.exact(id) === undefined ? {} : observed;
  }

  /** Stores a handed-over contact that its host has confirmed. One that is already held is not renewed. */
  handedOver(contact: EncodedContact, { ttlMs, announcer, afterMark }: HandedOver): Observed {
    const { routing, self } = this.#parts;
    const { registrations, held } = this.#stores;
    const { id, key } = contact;
    if (afterMark !== undefined) held.tombstones.lift(contact, afterMark, announcer);
    const isOurs = registrations.has(id) || haveSameAddresses(contact, self.contact);
    if (isOurs || this.#isWithdrawn(contact) || routing.isTooFarToHold(key, undefined)) return {};
    const before = held.get(id);
    const current = settle(this.#parts, before?.contact, contact);
    if (!before?.contact.equals(contact)) {
      const maxMs = Math.max(boundedTtl(ttlMs), before?.ttlMs ?? 0);
      held.announce(before?.contact, contact, current, announcer, maxMs);
    }
    return { current };
  }

  withdrawn(contact: EncodedContact, sender: Sender, isVouched: boolean): Observed {
    const { registrations, held, cache } = this.#stores;
    const { id } = contact;
    const mayEnd = (current: EncodedContact, announcer?: ContactId) =>
      isVouched || mayWithdraw(current, announcer, sender);
    const own = registrations.own(id);
    if (own !== undefined) {
      const current = registrations.current(id) as EncodedContact;
      if (mayEnd(current, this.#displacers.get(current))) this.#own.withdrawn(contact, own, current);
      return { current: own };
    }
    this.#dropRelocated(contact, sender.from.id);
    const kept = held.get(id)?.contact;
    const stored = kept ?? cache.get(id);
    if (stored !== undefined && this.#parts.arbitration.keeps(stored, contact)) return { current: stored };
    if (kept !== undefined && !mayEnd(kept, held.announcerOf(id))) return { current: kept };
    // Any node may clear the cache entry: that only makes the next find ask the network.
    cache.delete(id);
    const by = sender.from.id;
    if (kept === undefined && !isVouched) held.tombstones.add(contact, by, by);
    else held.bury(contact, by);
    return {};
  }

  /** Drops our copy if its host has restarted and sends that version from a new address: ours could win. */
  #dropRelocated(contact: EncodedContact, host: ContactId): void {
    const { held, cache } = this.#stores;
    const copy = held.announcerOf(contact.id) === host ? held.get(contact.id)?.contact : undefined;
    if (copy === undefined || !isRelocated(copy, contact)) return;
    held.delete(contact.id);
    cache.delete(contact.id);
  }

  isBuriedBy(withdrawn: EncodedContact, contact: EncodedContact): boolean {
    return withdrawn.equals(contact) || this.#parts.arbitration.decide(withdrawn, contact) === withdrawn;
  }

  /**
   * Whether a tombstone blocks a contact that another node still has. Unsigned contacts are blocked only at
   * the same address: after a restart, another host's new registration may have an older version.
   */
  #isWithdrawn(contact: EncodedContact): boolean {
    const { held, registrations } = this.#stores;
    const buried = held.tombstones.of(contact.id);
    if (buried === undefined || !this.isBuriedBy(buried, contact)) return false;
    if (registrations.own(contact.id)?.equals(contact)) return false;
    return this.#parts.admission !== undefined || haveSameAddresses(buried, contact);
  }

  /** Handles an announce when we are not among the k closest. It only updates a contact that we know. */
  #announcedToNonHolder(contact: EncodedContact): Observed {
    const { held, cache } = this.#stores;
    const { id } = contact;
    if (this.known(id) === undefined) return {};
    const isHeld = held.get(id) !== undefined;
    const observed = this.#meet(contact, lifetimeMsOf(contact), (current) => {
      if (!isHeld) cache.set(current, cache.ttlMs(id));
    });
    return isHeld ? observed : {};
  }

  /**
   * Lets the arbiter decide between the known contact and a remote one with the lifetime `ttlMs`. `write`
   * stores the result unless the id is registered here.
   */
  #meet(
    contact: EncodedContact,
    ttlMs: number,
    write: (current: EncodedContact, before: EncodedContact | undefined) => void,
  ): Observed {
    const { registrations, held } = this.#stores;
    const { id } = contact;
    const before = this.known(id);
    const current = settle(this.#parts, before, contact);
    if (registrations.has(id)) this.#own.met(contact, before as EncodedContact, current, ttlMs);
    else {
      if (held.get(id) !== undefined && current !== before) held.replace(current);
      write(current, before);
    }
    return { current, ...(before && !before.equals(contact) && { before }) };
  }
}

/** Limits a lifetime from a peer to the longest that an announce can have. */
function boundedTtl(ttlMs: number): number {
  return Math.min(ttlMs, limits.registrationMs);
}
