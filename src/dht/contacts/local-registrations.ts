// The registrations of this process, and the contacts of other nodes that displace or merge with them.

import { equalBytes } from '../../base/id/bytes.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { EndedRegistrations } from './ended-registrations.js';

/** A contact that is current in place of our registration: another host's winning contact, or a merge. */
interface Override {
  readonly contact: EncodedContact;
  /** When it expires. Our own registration is then current again. */
  readonly until: number;
}

/** A registration was added, replaced or ended. */
export interface Change {
  readonly number: number;
  readonly id: ContactId;
  /** Absent if the registration has ended. */
  readonly contact?: EncodedContact;
}

export class LocalRegistrations {
  /** Our versions that another host's announce has beaten. A loss to an old replica does not count. */
  readonly overtaken = new WeakSet<EncodedContact>();
  // The contacts that are republished, in the order of their last change. Bounded by the application.
  #own = new Map<ContactId, EncodedContact>();
  // A separate map, so that the usual registration needs no extra entry (bench: `memory`). Bounded by #own.
  readonly #overrides = new Map<ContactId, Override>();
  // Ids for which our registration is one part of a set. Bounded by #own.
  readonly #parts = new Set<ContactId>();
  readonly #ended: EndedRegistrations;
  readonly #now: () => number;
  /** Higher than all change numbers of this host's earlier processes. */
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

  /** The number of ended registrations that are remembered. */
  get ended(): number {
    return this.#ended.size;
  }

  /**
   * Up to `limit` changes after `number`, in order, with only the last change of each id. A republish is no
   * change. Returns `undefined` if some are forgotten; the reader must then start again from 0.
   */
  changesAfter(number: number, limit: number): readonly Change[] | undefined {
    const ended = this.#ended.after(number);
    if (ended === undefined) return undefined;
    const changes: Change[] = [...ended];
    let left = limit;
    for (const [id, contact] of this.#own) {
      const at = this.#firstNumber + contact.change;
      if (at <= number) continue;
      if (left-- === 0) break;
      changes.push({ number: at, id, contact });
    }
    return changes.sort((a, b) => a.number - b.number).slice(0, limit);
  }

  /** The number of the last change. */
  get number(): number {
    return this.#firstNumber + this.#changes;
  }

  /** Other nodes remember `number` from an earlier process of this host. Later changes get higher numbers. */
  continueAfter(number: number): void {
    if (number >= this.#firstNumber && number <= limits.rememberedNumber) this.#firstNumber = number + 1;
  }

  /** Calls `listener` at each change. Returns a function that removes it. */
  onChange(listener: (change: Change) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** The contact that this node gives to other nodes. */
  current(id: ContactId): EncodedContact | undefined {
    return this.#overrideOf(id)?.contact ?? this.#own.get(id);
  }

  has(id: ContactId): boolean {
    return this.#own.has(id);
  }

  own(id: ContactId): EncodedContact | undefined {
    return this.#own.get(id);
  }

  /** The remaining lifetime of the current contact. Our own has its full lifetime, or `Infinity` if unset. */
  ttlMs(id: ContactId): number {
    const override = this.#overrideOf(id);
    if (override !== undefined) return override.until - this.#now();
    return 1_000 * (this.#own.get(id)?.lifetimeSeconds ?? Infinity);
  }

  /** How long holders keep the registration after each announce. */
  lifetimeMs(id: ContactId): number {
    return Math.min(limits.registrationMs, 1_000 * (this.#own.get(id)?.lifetimeSeconds ?? Infinity));
  }

  /** Adds or replaces a registration. `ttlMs`: the lifetime of `current`, if that is not `own`. */
  set(own: EncodedContact, current: EncodedContact, ttlMs: number): void {
    // A new version that the engine makes inherits the lifetime.
    const before = this.#own.get(own.id);
    const lifetimeSeconds = before?.lifetimeSeconds;
    if (lifetimeSeconds !== undefined) own.lifetimeSeconds ??= lifetimeSeconds;
    // A displaced registration that becomes current again is a change: listeners took it for moved.
    const countsAgain = current === own && this.#overrides.has(own.id);
    const isChanged = countsAgain || before === undefined || !equalBytes(before.bytes, own.bytes);
    if (isChanged) this.#change(own);
    else own.change = before.change;
    this.#own.set(own.id, own);
    this.#parts.delete(own.id);
    if (current === own) this.#overrides.delete(own.id);
    else this.#overrides.set(own.id, { contact: current, until: this.#now() + ttlMs });
    if (isChanged) this.#notify(own.id, own);
  }

  /** Adds or replaces our part of a set. */
  setPart(own: EncodedContact): void {
    this.set(own, own, 0);
    this.#parts.add(own.id);
  }

  isPart(id: ContactId): boolean {
    return this.#parts.has(id);
  }

  /** Records the arbiter's result for our registration and another node's contact. */
  learn(id: ContactId, current: EncodedContact, ttlMs: number): void {
    const own = this.#own.get(id);
    if (own !== undefined) this.set(own, current, ttlMs);
  }

  /** Extends the lifetime of the current contact, which another node has confirmed. */
  renew(id: ContactId, ttlMs: number): void {
    if (this.ttlMs(id) < ttlMs) this.learn(id, this.current(id) as EncodedContact, ttlMs);
  }

  /** Makes registrations current again if the host that displaced them has died. Notifies the listeners. */
  restore(hasDied: (contact: EncodedContact) => boolean): void {
    for (const [id, { contact }] of [...this.#overrides]) {
      const own = this.#own.get(id);
      if (own === undefined || !hasDied(contact)) continue;
      this.#overrides.delete(id);
      this.#change(own);
      this.#own.set(id, own);
      this.#notify(id, own);
    }
  }

  /** Removes all registrations and returns them. */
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
    this.#notify(id);
    return true;
  }

  #change(own: EncodedContact): void {
    own.change = ++this.#changes;
    this.#own.delete(own.id); // so that it comes last
    this.#ended.delete(own.id);
  }

  #notify(id: ContactId, contact?: EncodedContact): void {
    if (this.#listeners.size === 0) return;
    const change = { number: this.number, id, ...(contact && { contact }) };
    for (const listener of this.#listeners) listener(change);
  }

  #overrideOf(id: ContactId): Override | undefined {
    const override = this.#overrides.size === 0 ? undefined : this.#overrides.get(id);
    return override !== undefined && this.#now() < override.until ? override : undefined;
  }
}
