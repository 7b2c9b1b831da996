// The registrations of this process, and the contacts of other nodes that displace them or are merged with them.

import { equalBytes } from '../../base/id/bytes.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { EndedRegistrations } from './ended-registrations.js';

/** The current contact where it is not the registration itself: the newer one of an actor that moved, or the union of a set. */
interface Override {
  readonly contact: EncodedContact;
  /** When the word of other nodes expires. From then on our own registration counts again. */
  readonly until: number;
}

/** A registration has begun, was replaced, or has ended. */
export interface Change {
  readonly number: number;
  readonly id: ContactId;
  /** Absent where it has ended. */
  readonly contact?: EncodedContact;
}

export class LocalRegistrations {
  // Contacts as registered here, which are announced again and again. In the order of their last changes. Bounded by the application.
  #own = new Map<ContactId, EncodedContact>();
  // Only for registrations with another current contact: a million others need no entry (bench: `memory`). Bounded as above.
  readonly #overrides = new Map<ContactId, Override>();
  // Ids of sets: our registration is one part beside those of other hosts. Bounded as above.
  readonly #parts = new Set<ContactId>();
  readonly #ended: EndedRegistrations;
  readonly #now: () => number;
  /** Above all numbers of former processes of this host. */
  #firstNumber: number;
  #changes = 0;
  // Bounded by the extensions of the node.
  readonly #listeners = new Set<(change: Change) => void>();

  /** `startedAt`: milliseconds since the Unix epoch. */
  constructor(now: () => number, startedAt = now()) {
    this.#now = now;
    this.#firstNumber = Math.floor(startedAt) * 1_000;
    this.#ended = new EndedRegistrations(this.#firstNumber);
  }

  get size(): number {
    return this.#own.size;
  }

  /** How many ended registrations are remembered. */
  get ended(): number {
    return this.#ended.size;
  }

  /**
   * The first `most` changes after the one with this number, in order; for each id only its last change. Undefined where they are no longer
   * known: then read all again, from 0. Announcing a registration again is no change.
   */
  changesAfter(number: number, most: number): readonly Change[] | undefined {
    const ended = this.#ended.after(number);
    if (ended === undefined) return undefined;
    const changes: Change[] = [...ended];
    let left = most;
    for (const [id, contact] of this.#own) {
      const at = this.#firstNumber + contact.change;
      if (at <= number) continue;
      if (left-- === 0) break;
      changes.push({ number: at, id, contact });
    }
    return changes.sort((a, b) => a.number - b.number).slice(0, most);
  }

  /** The number of the last change. */
  get number(): number {
    return this.#firstNumber + this.#changes;
  }

  /** Other nodes remember this number from an earlier process of this host. All further changes get higher numbers. */
  continueAfter(number: number): void {
    if (number >= this.#firstNumber && number <= limits.rememberedNumber) this.#firstNumber = number + 1;
  }

  /** Calls `listener` at each change. Returns a function that removes it. */
  onChange(listener: (change: Change) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** The contact that other nodes are given. */
  current(id: ContactId): EncodedContact | undefined {
    return this.#overrideOf(id)?.contact ?? this.#own.get(id);
  }

  has(id: ContactId): boolean {
    return this.#own.has(id);
  }

  own(id: ContactId): EncodedContact | undefined {
    return this.#own.get(id);
  }

  /**
   * Milliseconds for which this node vouches for the current contact. Of the registration itself that is its lifetime; `Infinity` where it
   * has none of its own.
   */
  ttlMs(id: ContactId): number {
    const override = this.#overrideOf(id);
    if (override !== undefined) return override.until - this.#now();
    return 1_000 * (this.#own.get(id)?.lifetimeSeconds ?? Infinity);
  }

  /** Milliseconds for which holders keep the registration after each announce. */
  lifetimeMs(id: ContactId): number {
    return Math.min(limits.registrationMs, 1_000 * (this.#own.get(id)?.lifetimeSeconds ?? Infinity));
  }

  /** Registers, or registers anew. `current`: the current contact. `ttlMs`: how long it counts, if it is not `own`. */
  set(own: EncodedContact, current: EncodedContact, ttlMs: number): void {
    // A new version made by the engine lives as long as the one before.
    const before = this.#own.get(own.id);
    const lifetimeSeconds = before?.lifetimeSeconds;
    if (lifetimeSeconds !== undefined) own.lifetimeSeconds ??= lifetimeSeconds;
    // Where another contact had displaced it, listeners have taken it for moved.
    const countsAgain = current === own && this.#overrides.has(own.id);
    const isChanged = countsAgain || before === undefined || !equalBytes(before.bytes, own.bytes);
    if (isChanged) this.#change(own);
    else own.change = before.change;
    this.#own.set(own.id, own);
    this.#parts.delete(own.id);
    if (current === own) this.#overrides.delete(own.id);
    else this.#overrides.set(own.id, { contact: current, until: this.#now() + ttlMs });
    if (isChanged) this.#tell(own.id, own);
  }

  /** Registers our part of a set, in place of the one before. */
  setPart(own: EncodedContact): void {
    this.set(own, own, 0);
    this.#parts.add(own.id);
  }

  isPart(id: ContactId): boolean {
    return this.#parts.has(id);
  }

  /** The arbiter has made `current` of the registration and a contact of another node. */
  learn(id: ContactId, current: EncodedContact, ttlMs: number): void {
    const own = this.#own.get(id);
    if (own !== undefined) this.set(own, current, ttlMs);
  }

  /** Another node has confirmed the current contact. */
  renew(id: ContactId, ttlMs: number): void {
    if (this.ttlMs(id) < ttlMs) this.learn(id, this.current(id) as EncodedContact, ttlMs);
  }

  /** Registrations of this node count again where the host that displaced them has died. Readers of the changes are told. */
  restore(hasDied: (contact: EncodedContact) => boolean): void {
    for (const [id, { contact }] of [...this.#overrides]) {
      const own = this.#own.get(id);
      if (own === undefined || !hasDied(contact)) continue;
      this.#overrides.delete(id);
      this.#change(own);
      this.#own.set(id, own);
      this.#tell(id, own);
    }
  }

  /** Ends all registrations. Returns them, by their ids. */
  clear(): Map<ContactId, EncodedContact> {
    const own = this.#own;
    this.#own = new Map();
    this.#overrides.clear();
    this.#parts.clear();
    return own;
  }

  delete(id: ContactId): boolean {
    this.#overrides.delete(id);
    this.#parts.delete(id);
    if (!this.#own.delete(id)) return false;
    this.#ended.add(id, this.#firstNumber + ++this.#changes);
    this.#tell(id);
    return true;
  }

  #change(own: EncodedContact): void {
    own.change = ++this.#changes;
    this.#own.delete(own.id); // so that it comes last
    this.#ended.delete(own.id);
  }

  #tell(id: ContactId, contact?: EncodedContact): void {
    if (this.#listeners.size === 0) return;
    const change = { number: this.number, id, ...(contact && { contact }) };
    for (const listener of this.#listeners) listener(change);
  }

  #overrideOf(id: ContactId): Override | undefined {
    const override = this.#overrides.size === 0 ? undefined : this.#overrides.get(id);
    return override !== undefined && this.#now() < override.until ? override : undefined;
  }
}
