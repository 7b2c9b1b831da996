// The registrations of this process, with a numbered log of their changes. A registration that has lost to
// another contact also has a `Rivalry`.

import { equalBytes } from '../../../base/id/bytes.ts';
import type { ContactId } from '../../../base/id/contact-id.ts';
import { limits } from '../../../base/limits.ts';
import { mark } from '../../../base/mark.ts';
import { LatestMap } from '../../../base/runtime/latest-map.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import type { Copy } from './copy.ts';
import { type Rivalry, type RivalryEvent, transition, UNRIVALLED } from './rivalry.ts';

/** A registration was added, replaced or ended. */
export interface Change {
  readonly number: number;
  readonly id: ContactId;
  /** Absent if the registration has ended. */
  readonly contact?: EncodedContact;
}

export class LocalRegistrations {
  // The registered contacts, in the order of their last change. Only the application limits their number.
  #contacts = new Map<ContactId, EncodedContact>();
  // The conflicts with other hosts' contacts, at most one per registration. They have their own map so that a
  // registration without a conflict takes no extra memory.
  readonly #rivalries = new Map<ContactId, Rivalry>();
  // For recently announced ids where our contact wins: when we sent the last request that holders acknowledged.
  readonly #winningAnnounceTimes = new LatestMap<ContactId, number>(limits.unrivalled);
  // For each recently unregistered id, the position of its removal in the log of changes. Oldest first.
  readonly #removalNumbers = new LatestMap<ContactId, number>(limits.endedRemembered);
  /** Removals up to this position in the log of changes may have been forgotten. */
  #forgottenUpTo: number;
  readonly #now: () => number;
  /**
   * Where the numbering of changes starts. It comes from the clock, so that numbers keep rising after a restart.
   */
  #firstNumber: number;
  #changeCount = 0;
  // Only the node's own parts and its extensions listen, which limits the size of this set.
  readonly #listeners = new Set<(change: Change) => void>();

  /** @param startedAt When the process started, in milliseconds since the Unix epoch. */
  constructor(now: () => number, startedAt = now()) {
    this.#now = now;
    // This exceeds an earlier process's numbers, unless that process averaged over 1,000 changes per millisecond.
    this.#firstNumber = Math.floor(startedAt) * 1_000;
    this.#forgottenUpTo = this.#firstNumber;
  }

  get size(): number {
    return this.#contacts.size;
  }

  /** The number of ended registrations that are remembered. */
  get endedCount(): number {
    return this.#removalNumbers.size;
  }

  /**
   * Up to `limit` changes after the change `cursor`, in order, with only the last change of each id. A republish
   * is not a change. Returns `undefined` if some of these changes are forgotten; the caller must then start again
   * from 0.
   */
  changesAfter(cursor: number, limit: number): readonly Change[] | undefined {
    if (cursor > 0 && cursor < this.#forgottenUpTo) return undefined;
    const changes: Change[] = [];
    for (const [id, number] of this.#removalNumbers) if (number > cursor) changes.push({ id, number });
    let contactCount = 0;
    for (const [id, contact] of this.#contacts) {
      const number = this.#firstNumber + contact.change;
      if (number <= cursor) continue;
      if (contactCount === limit) break;
      contactCount++;
      changes.push({ number, id, contact });
    }
    return changes.sort((a, b) => a.number - b.number).slice(0, limit);
  }

  /** The number of the last change. */
  get number(): number {
    return this.#firstNumber + this.#changeCount;
  }

  /**
   * Called when peers report that our log of changes had reached `number` before we restarted. Renumbers our
   * changes to come after it, so that peers see them as new. Ignores a number so large that ours could overflow.
   */
  continueAfter(number: number): void {
    if (number >= this.#firstNumber && number <= limits.rememberedNumber) this.#firstNumber = number + 1;
  }

  /** Calls `listener` at each change. Returns a function that removes it. */
  onChange(listener: (change: Change) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** The winning contact of a registered id: the contact that beat ours, or else ours. */
  winningContact(id: ContactId): EncodedContact | undefined {
    return this.rival(id)?.contact ?? this.#contacts.get(id);
  }

  ids(): Iterable<ContactId> {
    return this.#contacts.keys();
  }

  has(id: ContactId): boolean {
    return this.#contacts.has(id);
  }

  /** The contact that this node has registered for the id, whether or not it wins. */
  get(id: ContactId): EncodedContact | undefined {
    return this.#contacts.get(id);
  }

  /** How this node's registration stands against other hosts' contacts for the id. */
  rivalry(id: ContactId): Rivalry {
    return this.#rivalries.size === 0 ? UNRIVALLED : (this.#rivalries.get(id) ?? UNRIVALLED);
  }

  /** The contact that the arbiter has chosen instead of this node's registration, unless it has expired. */
  rival(id: ContactId): Copy | undefined {
    const { rival } = this.rivalry(id);
    return rival !== undefined && this.#now() < rival.expiresAt ? rival : undefined;
  }

  /** Whether we sent our contact to the holders at `since` or later, they acknowledged it, and it still wins. */
  isUnrivalled(id: ContactId, since: number): boolean {
    const sentAt = this.#winningAnnounceTimes.get(id);
    return sentAt !== undefined && sentAt >= since;
  }

  /** Another node says that a contact beats ours. Until we have learned that contact, our finds must ask the holders. */
  onOutranked(id: ContactId): void {
    mark('a host that has been unrivalled hears that it is outranked', () =>
      this.#winningAnnounceTimes.has(id),
    );
    this.#winningAnnounceTimes.delete(id);
  }

  /** Whether this process has ended a registration of the id, as far as it remembers. */
  hasEnded(id: ContactId): boolean {
    return this.#removalNumbers.has(id);
  }

  /** How long holders keep the registration after each announce. */
  lifetimeMs(id: ContactId): number {
    return Math.min(limits.registrationMs, 1_000 * (this.#contacts.get(id)?.lifetimeSeconds ?? Infinity));
  }

  /**
   * Adds or replaces a registration. If the contact has changed, forgets its conflicts and tells the listeners.
   */
  set(contact: EncodedContact): void {
    const { id } = contact;
    const previous = this.#contacts.get(id);
    if (previous !== undefined) inheritLifetimeAndLease(contact, previous);
    contact.keepBytes();
    this.#winningAnnounceTimes.delete(id);
    const hasChanged = previous === undefined || !equalBytes(previous.bytes, contact.bytes);
    if (hasChanged) {
      this.#rivalries.delete(id);
      this.#storeAndNotify(contact);
    } else if (contact !== previous) {
      // The content is the same, so the registration keeps its place in the log of changes.
      contact.change = previous.change;
      this.#contacts.set(id, contact);
      this.apply(id, { type: 'repeated' });
    }
  }

  /** Updates how a registration stands against other hosts' contacts for its id. */
  apply(id: ContactId, event: RivalryEvent): void {
    const contact = this.#contacts.get(id);
    if (contact === undefined) return;
    const previous = this.rivalry(id);
    const next = transition(previous, event);
    if (next === UNRIVALLED) this.#rivalries.delete(id);
    else this.#rivalries.set(id, next);
    if (next.state !== 'unrivalled') {
      this.#winningAnnounceTimes.delete(id);
    } else if (previous.state !== 'unrivalled') {
      // Our contact wins again. Report that as a change, because the listeners believe that another host has the
      // id.
      this.#storeAndNotify(contact);
    }
  }

  /** Records that the holders acknowledged the announce sent at `sentAt`, unless our contact has ended or lost. */
  onAnnounced(id: ContactId, sentAt: number): void {
    if (this.#contacts.has(id) && this.rivalry(id).state === 'unrivalled')
      this.#winningAnnounceTimes.set(id, sentAt);
  }

  /** The ids for which our registration has lost to a contact that passes the test. */
  rivalledBy(matches: (rival: Copy) => boolean): readonly ContactId[] {
    const ids: ContactId[] = [];
    for (const [id, { rival }] of this.#rivalries) if (rival !== undefined && matches(rival)) ids.push(id);
    return ids;
  }

  /** Removes all registrations and returns them. */
  clear(): Map<ContactId, EncodedContact> {
    const contacts = this.#contacts;
    this.#contacts = new Map();
    this.#rivalries.clear();
    this.#winningAnnounceTimes.clear();
    return contacts;
  }

  /** Ends a registration, and records that as a change. Returns false if the id was not registered. */
  delete(id: ContactId): boolean {
    this.#rivalries.delete(id);
    this.#winningAnnounceTimes.delete(id);
    if (!this.#contacts.delete(id)) return false;
    this.markEnded(id);
    this.#notify(id);
    return true;
  }

  /** Records the end of a registration, which may be that of an earlier process. */
  markEnded(id: ContactId): void {
    this.#changeCount++;
    // When the map is full, `set` evicts the oldest entry and returns its value.
    const evictedNumber = this.#removalNumbers.set(id, this.number);
    if (evictedNumber !== undefined) this.#forgottenUpTo = evictedNumber;
  }

  /** Stores the registration as the newest entry in the log of changes, and tells the listeners. */
  #storeAndNotify(contact: EncodedContact): void {
    contact.change = ++this.#changeCount;
    this.#contacts.delete(contact.id); // re-inserting moves the id to the end of the map's order
    this.#contacts.set(contact.id, contact);
    this.#removalNumbers.delete(contact.id);
    this.#notify(contact.id, contact);
  }

  #notify(id: ContactId, contact?: EncodedContact): void {
    if (this.#listeners.size === 0) return;
    const { number } = this;
    const change = contact === undefined ? { number, id } : { number, id, contact };
    for (const listener of this.#listeners) listener(change);
  }
}

/**
 * Fills in a missing lifetime or lease from the previous version. They are missing when the node makes a new
 * version itself, for example after its relays have changed.
 */
function inheritLifetimeAndLease(contact: EncodedContact, previous: EncodedContact): void {
  contact.lifetimeSeconds ??= previous.lifetimeSeconds;
  contact.leaseMs ??= previous.leaseMs;
}
