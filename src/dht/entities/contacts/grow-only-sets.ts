// A grow-only set is never deleted. It expires.
//
// So any two versions of a set may always be merged, and nobody has to ask a host whether its elements still count. A
// node keeps one value and one expiry of each set that it holds or hosts, and merges every version that it meets: an
// announce, a handoff, a find's result. The later expiry wins.
//
// Invariant: until it expires, a node's set has every element that the node has stored or returned, unless the set has
// overflowed or its arbiter has dropped the element. And only a host's registration sets an expiry. Every other version
// brings the time that it has left, rounded down.

import type { ContactId } from '../../../base/id/contact-id.ts';
import { invariant } from '../../../base/invariant.ts';
import { limits } from '../../../base/limits.ts';
import { LatestMap } from '../../../base/runtime/latest-map.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import { isSameJson } from '../../../base/wire/json.ts';
import { reportConflict } from '../../arbitration/conflict.ts';
import {
  type Copy,
  type HostCopy,
  hostKeyOf,
  isHostCopy,
  lifetimeMsOf,
  type Merge,
  setCopy,
} from './copy.ts';
import type { ContactStores, ContactsDeps } from './deps.ts';

/** The expiry of a version that must not extend its set. */
export const NO_EXTENSION = Number.NEGATIVE_INFINITY;

export class GrowOnlySets {
  readonly #deps: ContactsDeps;
  readonly #stores: Omit<ContactStores, 'sets'>;
  // What hosts have announced last, by id and host. It serves only to tell a host that a race has dropped its elements.
  readonly #recentParts = new LatestMap<string, HostCopy>(limits.recentParts);
  // The contacts that are no sets by themselves, but have merged with one.
  readonly #emptyParts = new WeakSet<EncodedContact>();

  constructor(deps: ContactsDeps, stores: Omit<ContactStores, 'sets'>) {
    this.#deps = deps;
    this.#stores = stores;
  }

  /** The set, if this node holds or hosts it. */
  stored(id: ContactId): Merge | undefined {
    return this.#stores.held.setOf(id);
  }

  /** The set that this node has last read. */
  cached(id: ContactId): Merge | undefined {
    const copy = this.#stores.cache.incumbent(id);
    return copy?.isGrowOnly ? copy : undefined;
  }

  /** The stored set, if this node's registration is a part of it. */
  hosted(id: ContactId): Merge | undefined {
    const set = this.stored(id);
    const registration = set && this.#stores.registrations.get(id);
    return registration && this.isPart(registration) ? set : undefined;
  }

  /** Whether the contact is a version of a set. One without elements may show that only by merging with the known set. */
  isPart(contact: EncodedContact): boolean {
    const { arbitration } = this.#deps;
    if (!arbitration.mayMerge(contact.id)) return false;
    const kind = arbitration.kindOf(contact);
    if (kind === 'grow-only' || kind === 'leased')
      return kind === 'grow-only' && !this.#patchesOwnEntity(contact);
    const set = this.stored(contact.id) ?? this.cached(contact.id);
    if (set === undefined) return false;
    if (this.#emptyParts.has(contact)) return true;
    if (!arbitration.isGrowOnlySet(arbitration.decide(set.contact, contact))) return false;
    this.#emptyParts.add(contact);
    return true;
  }

  /** An update that leaves out the address of this node's server looks like a set by itself. */
  #patchesOwnEntity(contact: EncodedContact): boolean {
    const { arbitration } = this.#deps;
    const own = this.#stores.registrations.get(contact.id);
    if (own === undefined || own === contact || arbitration.kindOf(own) !== 'merged') return false;
    return !arbitration.isGrowOnlySet(arbitration.decide(own, contact));
  }

  /** Merges a version into the stored set, or begins that with it. Returns whether the set has changed. */
  add(version: EncodedContact, expiresAt: number): boolean {
    const { arbitration, events } = this.#deps;
    const { held, cache, registrations } = this.#stores;
    const { id } = version;
    const stored = this.stored(id);
    const earlier = stored ?? this.cached(id);
    let set = earlier === undefined ? version : arbitration.mergeIntoSet(earlier.contact, version);
    let until = Math.max(expiresAt, earlier?.expiresAt ?? NO_EXTENSION);
    // Empty parts may have been stored before anything showed that the id is a set.
    const others = held.copiesOf(id).filter((copy) => {
      if (copy.isGrowOnly) return false;
      const merged = arbitration.decide(set, copy.contact);
      if (!arbitration.isGrowOnlySet(merged)) return true;
      set = merged;
      if (isHostCopy(copy)) until = Math.max(until, copy.expiresAt);
      return false;
    });
    const hasChanged = stored === undefined || !set.equals(stored.contact);
    if (!hasChanged && until === stored.expiresAt) return false;
    invariant('no version shortens the life of a set', () => until >= (stored?.expiresAt ?? NO_EXTENSION));
    held.set(id, [setCopy(set, until), ...others]);
    if (hasChanged) cache.invalidate(id);
    if (stored === undefined) registrations.apply(id, { type: 'ranked', rival: undefined });
    events.onSetStored?.(id);
    return hasChanged;
  }

  /** Adds this node's own part, whose lifetime begins now. */
  addOwn(part: EncodedContact): void {
    this.add(part, this.#deps.options.runtime.now() + lifetimeMsOf(part));
  }

  /** Adds an earlier part of this node to the set that it hosts. */
  addEarlier(part: EncodedContact): void {
    if (this.hosted(part.id) && this.add(part, NO_EXTENSION)) this.#deps.events.onSetStored?.(part.id, true);
  }

  /** Called when this node has sent its registration to the holders, which have then extended the set too. */
  renew(id: ContactId): void {
    const set = this.hosted(id);
    if (set)
      this.add(set.contact, this.#deps.options.runtime.now() + this.#stores.registrations.lifetimeMs(id));
  }

  /** Adds the part that a host has announced. Returns the set, unless this node has no room for it. */
  addAnnounced(part: HostCopy): EncodedContact | undefined {
    const { contact, host, expiresAt } = part;
    const before = this.stored(contact.id)?.contact;
    const hasChanged = this.add(contact, expiresAt);
    const set = this.stored(contact.id)?.contact;
    if (set === undefined) return undefined;
    const key = `${contact.id} ${hostKeyOf(contact, host)}`;
    const isNew = !this.#recentParts.get(key)?.contact.equals(contact);
    this.#recentParts.set(key, part);
    contact.keepBytes();
    if (before && isNew) reportConflict(this.#deps, before, contact, set);
    if (before && hasChanged) this.#notifyEvicted(before, set);
    return set;
  }

  /** Tells the hosts whose elements the set has just dropped. They announce again, and learn it from the response. */
  #notifyEvicted(before: EncodedContact, set: EncodedContact): void {
    const { arbitration, events } = this.#deps;
    if (!arbitration.whyDropped(set, before)) return;
    for (const part of this.#recentPartsOf(set.id))
      if (arbitration.whyDropped(set, part.contact) && !arbitration.whyDropped(before, part.contact))
        events.onOutranked(part);
  }

  #recentPartsOf(id: ContactId): readonly HostCopy[] {
    const now = this.#deps.options.runtime.now();
    return [...this.#recentParts.values()].filter(
      ({ contact, expiresAt }) => contact.id === id && expiresAt > now,
    );
  }

  /** Takes a refused write of this node out of the set. `before` is what was stored before that write. */
  undo(id: ContactId, before: Copy | undefined): void {
    const { held, cache } = this.#stores;
    if (this.stored(id) === undefined) return;
    cache.clear(id);
    held.set(id, before?.isGrowOnly ? [before] : []);
    for (const { contact, expiresAt } of this.#recentPartsOf(id)) this.add(contact, expiresAt);
  }

  /**
   * The result of a find, with the elements of all other versions that this node has or has met. Stores what the
   * holders have returned, if this node holds or hosts the set.
   */
  complete(id: ContactId, found: Copy | undefined, others: readonly Copy[]): Copy | undefined {
    const isKept = this.stored(id) !== undefined || this.#stores.registrations.has(id);
    if (found?.isGrowOnly && isKept) this.add(found.contact, found.expiresAt);
    const versions = [...others, this.stored(id), this.cached(id)].filter((copy) => copy !== undefined);
    return versions.reduce((result, version) => (result ? this.#merge(version, result) : version), found);
  }

  /** Adds elements that a find has returned from the cluster's list, which no holder may have received. */
  addToCached(version: EncodedContact): void {
    const { cache } = this.#stores;
    const cached = this.cached(version.id);
    if (cached !== undefined)
      return cache.replace({
        ...cached,
        contact: this.#merge(cached, setCopy(version, NO_EXTENSION)).contact,
      });
    cache.set(setCopy(version, this.#deps.options.runtime.now() + limits.setMs), limits.setMs);
    cache.invalidate(version.id);
  }

  /** The later version stays as it is if it lacks nothing. A watch compares it with the holders' responses. */
  #merge(earlier: Copy, later: Copy): Copy {
    const { arbitration } = this.#deps;
    const merged = arbitration.decide(earlier.contact, later.contact);
    const keepsLater =
      merged.equals(later.contact) ||
      isSameJson(merged.contact.data, later.contact.contact.data) ||
      (merged === earlier.contact && arbitration.areTooLargeToMerge(merged, later.contact));
    if (!later.isGrowOnly && !arbitration.isGrowOnlySet(merged)) return later;
    // The cluster's list and the merge of empty parts do not know how long they last.
    const lasts = later.isGrowOnly ? later.expiresAt : NO_EXTENSION;
    return setCopy(keepsLater ? later.contact : merged, Math.max(earlier.expiresAt, lasts));
  }
}
