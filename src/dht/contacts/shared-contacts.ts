// The rules for sets: ids that several hosts share. Each host's registration is stored as a separate part,
// and a find returns the merge of the live parts. So a single part can end; a stored merge could not lose it.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { haveSameAddresses, isRelayedOnly } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { ContactRules, Found, HandedOver, Observed, Reported } from './contact-rules.js';
import { type Known, lifetimeMsOf } from './held-contacts.js';
import type { ContactStores, ContactsParts } from './parts.js';
import { hostOf, mayWithdraw, type Sender } from './rights.js';

/** Within this time after its announce, a part is in the cluster list of every member. */
const LISTED_MS = 5_000;

export class SharedContacts implements ContactRules {
  readonly #parts: ContactsParts;
  readonly #stores: ContactStores;

  constructor(parts: ContactsParts, stores: ContactStores) {
    this.#parts = parts;
    this.#stores = stores;
  }

  /** Whether a part of the id is registered or held here. */
  has(id: ContactId): boolean {
    return this.#stores.registrations.isPart(id) || this.#stores.held.hasParts(id);
  }

  /** Whether the contact is a part, or has the id of a set. */
  isShared(contact: EncodedContact): boolean {
    return this.#parts.arbitration.isPart(contact) || this.has(contact.id);
  }

  /** The merge of our own part and the held parts. `undefined` if we are no holder, and so miss changes. */
  exact(id: ContactId): Known | undefined {
    const { registrations } = this.#stores;
    const own = registrations.own(id);
    const others = this.#held(id);
    const contact = own ?? others?.contact;
    if (contact === undefined || this.#parts.routing.isTooFarToHold(contact.key, undefined)) return undefined;
    if (own === undefined) return others;
    const ttlMs = Math.min(limits.registrationMs, registrations.ttlMs(id), others?.ttlMs ?? Infinity);
    return { contact: this.#merge(others?.contact, own), ttlMs };
  }

  /** The merge of the held parts. A cluster member's part is taken from the more current cluster list. */
  #held(id: ContactId): Known | undefined {
    const { extensions, options } = this.#parts;
    const { held, deadHosts } = this.#stores;
    const all = held.get(id);
    if (all === undefined || extensions?.isEmpty !== false) return all;
    const parts = held.partsOf(id);
    const now = options.runtime.now();
    const unlisted = parts.filter(({ contact, announcer, until }) => {
      if (deadHosts.hasHostOf(contact)) return false;
      const isNew = now < until - lifetimeMsOf(contact) + LISTED_MS;
      // A relay announces the parts of other nodes.
      return isNew || announcer === undefined || isRelayedOnly(contact) || !extensions.covers(announcer);
    });
    if (unlisted.length === parts.length) return all;
    let contact = extensions.find(id);
    for (const part of unlisted) contact = this.#merge(contact, part.contact);
    return contact && { contact, ttlMs: all.ttlMs };
  }

  /** Merges the cached replies of holders with the parts stored here: all on a holder, else only our own. */
  known(id: ContactId): EncodedContact | undefined {
    const { registrations, cache } = this.#stores;
    const stored = this.exact(id)?.contact ?? registrations.own(id);
    const heard = cache.get(id);
    return heard === undefined ? stored : this.#merge(stored, heard);
  }

  register(own: EncodedContact): Observed {
    const { registrations, held, cache } = this.#stores;
    const { id } = own;
    const host = this.#ownHost(own);
    registrations.setPart(own);
    held.tombstones.forget(id, host);
    // Drop the part that this host announced before a restart.
    held.endPart(id, host);
    cache.delete(id);
    return { current: this.known(id) ?? own };
  }

  unregister(contact: EncodedContact, withdrawal: EncodedContact | undefined): Observed {
    const own = this.#stores.registrations.own(contact.id);
    if (own !== undefined && this.#parts.arbitration.keeps(own, contact)) return { current: own };
    return this.release(contact, withdrawal);
  }

  release({ id }: EncodedContact, withdrawal: EncodedContact | undefined): Observed {
    const { registrations, held, cache } = this.#stores;
    const own = registrations.own(id);
    registrations.delete(id);
    cache.delete(id);
    if (own !== undefined) held.tombstones.add(withdrawal ?? own, this.#ownHost(own));
    return {};
  }

  found(part: EncodedContact, { ttlMs, earlier }: Found): Observed {
    return { current: this.#found(part, ttlMs, earlier) };
  }

  reported(part: EncodedContact, { ttlMs }: Reported): Observed {
    return { current: this.#found(part, ttlMs, this.#stores.cache.get(part.id)) };
  }

  /** Stores nothing: a host answers a ping only with its own part, which says nothing about the set. */
  pinged(): Observed {
    return {};
  }

  /** Adds a tombstone for our own part. Holders report no withdrawals of other hosts' parts. */
  buried(part: EncodedContact): Observed {
    this.#stores.held.tombstones.add(part, this.#ownHost(part));
    return {};
  }

  /** Stores the part even if it has a tombstone: a host's announce overrides its earlier withdrawal. */
  announced(part: EncodedContact, { from, reach }: Sender): Observed {
    const { held, cache } = this.#stores;
    if (this.#parts.routing.isTooFarToHold(part.key, reach)) return {};
    const host = hostOf(part, from.id);
    if (!held.partOf(part.id, host)?.contact.equals(part)) {
      cache.delete(part.id);
      this.#dropFormer(part, from.id);
    }
    held.keepPart(host, { contact: part, ttlMs: lifetimeMsOf(part), announcer: from.id });
    return { current: part };
  }

  /** Stores a handed-over part that its host has confirmed. A part that is already held is not renewed. */
  handedOver(part: EncodedContact, { ttlMs, announcer, from }: HandedOver): Observed {
    const { self, routing } = this.#parts;
    const { held } = this.#stores;
    const { id, key } = part;
    const host = hostOf(part, announcer ?? from.id);
    const isHeard = held.partOf(id, host)?.contact.equals(part);
    if (isHeard || haveSameAddresses(part, self.contact) || routing.isTooFarToHold(key, undefined)) return {};
    held.keepPart(host, { contact: part, ttlMs: Math.min(ttlMs, limits.registrationMs), announcer });
    return { current: part };
  }

  withdrawn(part: EncodedContact, sender: Sender): Observed {
    const { held, cache } = this.#stores;
    const host = hostOf(part, sender.from.id);
    const current = held.partOf(part.id, host);
    if (current !== undefined && !mayWithdraw(current.contact, current.announcer, sender))
      return { current: current.contact };
    held.endPart(part.id, host);
    this.#dropFormer(part, sender.from.id);
    held.tombstones.add(part, host);
    // The next find asks the network.
    cache.delete(part.id);
    return {};
  }

  /**
   * Caches a holder's reply in place of the results of earlier lookups, which may contain ended parts.
   * `earlier`: the merged replies of this lookup so far. Returns the merge with our own part.
   */
  #found(answer: EncodedContact, ttlMs: number, earlier: EncodedContact | undefined): EncodedContact {
    const { cache, registrations } = this.#stores;
    const { id } = answer;
    const merged = this.#merge(earlier, answer);
    const isCached = earlier !== undefined && cache.get(id) !== undefined;
    const maxMs = isCached ? cache.ttlMs(id) : limits.setMs;
    cache.set(merged, Math.min(ttlMs, maxMs));
    const own = registrations.own(id);
    return own === undefined ? merged : this.#merge(merged, own);
  }

  /** Ends the parts that the host announced from an old address. Relayed parts belong to other hosts. */
  #dropFormer(part: EncodedContact, host: ContactId): void {
    const { held } = this.#stores;
    if (isRelayedOnly(part)) return;
    for (const { contact, announcer } of held.partsOf(part.id))
      if (announcer === host && !isRelayedOnly(contact) && !haveSameAddresses(contact, part))
        held.drop(contact);
  }

  /** The tombstone of our own part. */
  tombstone(own: EncodedContact): EncodedContact | undefined {
    return this.#stores.held.tombstones.of(own.id, this.#ownHost(own));
  }

  #ownHost(own: EncodedContact): string {
    return hostOf(own, this.#parts.self.contact.id);
  }

  #merge(known: EncodedContact | undefined, part: EncodedContact): EncodedContact {
    return known === undefined ? part : this.#parts.arbitration.decide(known, part);
  }
}
