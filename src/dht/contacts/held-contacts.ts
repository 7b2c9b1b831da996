// The contacts that other nodes announced to this one, until they expire.

import { equalBytes } from '../../base/id/bytes.js';
import type { ContactId } from '../../base/id/contact-id.js';
import type { Key } from '../../base/id/key.js';
import { prefixOf } from '../../base/id/prefix.js';
import { limits } from '../../base/limits.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import { keptCopyOf } from '../../base/wire/slab.js';
import { type Copy, type HeldPart, HeldParts, type Merge } from './held-parts.js';
import { Tombstones } from './tombstones.js';

interface Stored {
  /** The encoded contact. Its object is made on demand: it takes twice the memory, and a dozen times when parsed. */
  readonly bytes: Uint8Array;
  readonly lifetimeSeconds: number | undefined;
  readonly until: number;
}

interface Held extends Stored, Copy {
  /** See `HeldContacts.#distanceOf`. */
  readonly distance: number;
  /**
   * The contacts that were merged into this one, by host. Each keeps it alive, and is handed over with it:
   * no host confirms the merge. `undefined` when it is one host's alone. Bounded by limits.partsOfContact.
   */
  readonly sources: ReadonlyMap<string, Stored> | undefined;
  /** The node that announced the contact first. */
  readonly announcer: ContactId | undefined;
}

/** A contact, and for how long it is vouched for. */
export interface Known {
  readonly contact: EncodedContact;
  readonly ttlMs: number;
}

/** A contact that is held for another node. */
export interface HeldContact extends Known {
  /** The node that has announced it, where that is known. */
  readonly announcer?: ContactId | undefined;
  /** Whether it belongs to a set. */
  readonly isPart?: boolean;
}

/** A full store drops this share at once, the furthest keys first: a pass over all entries for each single one would cost too much. */
const EVICTED_SHARE = 0.05;

export class HeldContacts {
  readonly tombstones: Tombstones;
  /** The first bits of our own key. */
  readonly #own: number;
  readonly #now: () => number;
  readonly #merge: Merge;
  readonly #isOfSeveral: (contact: EncodedContact) => boolean;
  // Bounded, together with the parts, by limits.heldEntries and limits.heldBytes.
  readonly #held = new Map<ContactId, Held>();
  // Of ids that several hosts share.
  readonly #parts = new Map<ContactId, HeldParts>();
  #partCount = 0;
  #bytes = 0;
  /** The least distance among the contacts that were dropped last for lack of room. */
  #edge = Number.POSITIVE_INFINITY;

  /** `isOfSeveral`: whether a contact is a merge of the contacts of several hosts. */
  constructor(own: Key, now: () => number, merge: Merge, isOfSeveral = (_contact: EncodedContact) => false) {
    this.#isOfSeveral = isOfSeveral;
    this.#own = prefixOf(own);
    this.#now = now;
    this.#merge = merge;
    this.tombstones = new Tombstones(now);
  }

  get size(): number {
    return this.#held.size + this.#partCount;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The contact; or the merge of its parts, until the first of them ends. */
  get(id: ContactId): Known | undefined {
    const held = this.#held.get(id);
    const now = this.#now();
    if (held !== undefined)
      return held.until <= now ? undefined : { contact: contactOf(held), ttlMs: held.until - now };
    const merged = this.#changeParts(id, (parts) => parts.merged(now));
    return merged && { contact: merged.contact, ttlMs: merged.until - now };
  }

  /** All that is held: each part by itself, and after each merge its sources. */
  *entries(): Iterable<HeldContact> {
    const now = this.#now();
    for (const held of this.#held.values()) if (held.until > now) yield* entriesOf(held, now);
    for (const parts of this.#parts.values())
      for (const { contact, until, announcer } of parts.values())
        if (until > now) yield { contact, ttlMs: until - now, announcer, isPart: true };
  }

  /** Whether this very contact is held, by itself or as a part of a set. */
  has(contact: EncodedContact): boolean {
    const now = this.#now();
    const held = this.#held.get(contact.id);
    if (held !== undefined) return held.until > now && isIn(held, contact);
    for (const part of this.#parts.get(contact.id)?.values() ?? [])
      if (part.until > now && part.contact.equals(contact)) return true;
    return false;
  }

  /** Whether this node was none of the k closest at some time since it was told the contact, or one of its parts. */
  hasLapsed(id: ContactId): boolean {
    for (const { lapse } of this.#parts.get(id)?.values() ?? []) if (lapse !== undefined) return true;
    return this.#held.get(id)?.lapse !== undefined;
  }

  /** Marks what is too far as lapsed. Returns what has lapsed and is near enough again: each once, and `most` at a time. */
  review(isTooFar: (distance: number) => boolean, most: number): readonly Known[] {
    const now = this.#now();
    const returned: Known[] = [];
    this.#forEach((_, distance, copy) => {
      if (isTooFar(distance)) copy.lapse = 'away';
      else if (copy.lapse === 'away' && copy.until > now && returned.length < most) {
        copy.lapse = 'returned';
        if ('contact' in copy) returned.push({ contact: copy.contact, ttlMs: copy.until - now });
        else returned.push(...entriesOf(copy, now));
      }
    });
    return returned;
  }

  /** The node that has announced the contact which is held of the id. */
  announcerOf(id: ContactId): ContactId | undefined {
    return this.#held.get(id)?.announcer;
  }

  /**
   * Keeps what an announce has brought. `before`: what was held, `announced`: what arrived, `current`: what the arbiter made of both,
   * `announcer`: the node that announced it, `ttlMs`: default its lifetime.
   */
  announce(
    before: EncodedContact | undefined,
    announced: EncodedContact,
    current: EncodedContact,
    announcer?: ContactId,
    ttlMs?: number,
  ): void {
    const held = this.#held.get(announced.id);
    const isUnchanged = before !== undefined && equalBytes(before.bytes, current.bytes);
    if (before === undefined || current === announced || (isUnchanged && announced.equals(before)))
      return this.#set(current, undefined, announcer, ttlMs);
    const host = hostOf(announced);
    // A loser does not keep the winner alive; a part of what was merged does.
    if (isUnchanged && !held?.sources?.has(host) && !this.#isOfSeveral(current))
      return current.forgetParsed();
    const sources = new Map(held && (held.sources ?? [[hostOf(contactOf(held)), held]]));
    const { bytes, lifetimeSeconds } = announced;
    const until = this.#now() + (ttlMs ?? lifetimeMsOf(announced));
    sources.set(host, { bytes: keptCopyOf(bytes), lifetimeSeconds, until });
    // It lives as long as the contact of the host that announces least often.
    if (!isUnchanged)
      current.lifetimeSeconds =
        before.lifetimeSeconds && lifetimeSeconds && Math.max(before.lifetimeSeconds, lifetimeSeconds);
    this.#set(current, new Map([...sources].slice(-limits.partsOfContact)), announcer, ttlMs);
  }

  #set(
    contact: EncodedContact,
    sources: Held['sources'],
    from: ContactId | undefined,
    ttlMs = lifetimeMsOf(contact),
  ): void {
    if (this.#isBeyondRoom(contact)) return;
    const before = this.#held.get(contact.id);
    // Another node that repeats a contact does not take it over.
    const announcer = before && contactOf(before).equals(contact) ? before.announcer : from;
    this.delete(contact.id);
    this.tombstones.forget(contact.id);
    const until = this.#now() + ttlMs;
    const bytes = keptCopyOf(contact.bytes);
    const { lifetimeSeconds } = contact;
    const distance = this.#distanceOf(contact);
    const held: Held = { bytes, lifetimeSeconds, distance, until, sources, announcer, lapse: undefined };
    contact.forgetParsed();
    this.#held.set(contact.id, held);
    this.#bytes += cost(held);
    this.#makeRoom();
  }

  /** Replaces the contact by one that a find has brought, and leaves its time as it is: it was changed, not renewed. */
  replace(contact: EncodedContact): void {
    const held = this.#held.get(contact.id);
    if (held === undefined) return;
    const { lifetimeSeconds } = contact;
    const isMerge = held.sources === undefined && this.#isOfSeveral(contact);
    const sources = isMerge ? new Map([[hostOf(contactOf(held)), held]]) : held.sources;
    const replaced: Held = { ...held, sources, bytes: contact.bytes, lifetimeSeconds, announcer: undefined };
    contact.forgetParsed();
    this.#bytes += cost(replaced) - cost(held);
    this.#held.set(contact.id, replaced);
  }

  hasParts(id: ContactId): boolean {
    return this.#parts.has(id);
  }

  partsOf(id: ContactId): readonly HeldPart[] {
    return [...(this.#parts.get(id)?.values() ?? [])];
  }

  /** What the host has announced of an id that others share. */
  partOf(id: ContactId, host: string): HeldPart | undefined {
    const part = this.#parts.get(id)?.get(host);
    return part !== undefined && part.until > this.#now() ? part : undefined;
  }

  /** Keeps one host's part, in the place of what it has announced before. */
  keepPart(host: string, { contact, ttlMs, announcer }: HeldContact): void {
    const { id } = contact;
    if (this.#isBeyondRoom(contact)) return;
    if (!this.#parts.has(id)) {
      this.delete(id);
      this.#parts.set(id, new HeldParts(this.#merge));
    }
    this.tombstones.forget(id, host);
    const until = this.#now() + ttlMs;
    this.#changeParts(id, (parts) => parts.keep(host, { contact, until, announcer }));
    contact.keep();
    this.#makeRoom();
  }

  endPart(id: ContactId, host: string): void {
    this.#changeParts(id, (parts) => parts.end(host));
  }

  /** Another node is at the host's address: ends what `announcer` has announced from there. */
  endHost(host: string, announcer: ContactId): void {
    for (const [id, parts] of this.#parts)
      if (parts.get(host)?.announcer === announcer) this.endPart(id, host);
  }

  /** Forgets this contact or part, and no other of its id. A merge goes with any of its sources. */
  drop(contact: EncodedContact): void {
    const held = this.#held.get(contact.id);
    if (held !== undefined && isIn(held, contact)) this.delete(contact.id);
    this.#changeParts(contact.id, (parts) => parts.drop(contact));
  }

  delete(id: ContactId): void {
    const held = this.#held.get(id);
    if (held !== undefined) this.#bytes -= cost(held);
    this.#held.delete(id);
    this.#changeParts(id, (parts) => parts.clear());
  }

  #changeParts<Result>(id: ContactId, change: (parts: HeldParts) => Result): Result | undefined {
    const parts = this.#parts.get(id);
    if (parts === undefined) return undefined;
    const { size, bytes } = parts;
    const result = change(parts);
    this.#partCount += parts.size - size;
    this.#bytes += parts.bytes - bytes;
    if (parts.size === 0) this.#parts.delete(id);
    return result;
  }

  /** Forgets the contact, and remembers that it was withdrawn. `by`: the node that says so. */
  bury(withdrawn: EncodedContact, by?: ContactId): void {
    this.delete(withdrawn.id);
    this.tombstones.add(withdrawn, undefined, by);
  }

  /** Frees the memory of expired contacts. */
  dropExpired(): void {
    const now = this.#now();
    // `forEach` allocates nothing; an iterator makes an array for each of up to 50,000 pairs.
    this.#held.forEach(({ until }, id) => {
      if (until <= now) this.delete(id);
    });
    for (const id of this.#parts.keys()) this.#changeParts(id, (parts) => parts.dropExpired(now));
    this.tombstones.dropExpired();
  }

  #makeRoom(): void {
    if (!this.#fills(1)) return;
    this.dropExpired();
    if (this.#fills(1)) this.#dropFurthest();
  }

  /** Whether more than a share of the room is taken. */
  #fills(share: number): boolean {
    return this.size > share * limits.heldEntries || this.#bytes > share * limits.heldBytes;
  }

  /** Whether to refuse a new contact: the store is almost full, and has dropped nearer ones, so this one would soon go, too. */
  #isBeyondRoom(contact: EncodedContact): boolean {
    if (this.#distanceOf(contact) < this.#edge || !this.#fills(1 - 2 * EVICTED_SHARE)) return false;
    return !this.#held.has(contact.id) && !this.#parts.has(contact.id);
  }

  /** Keeps the nearest keys, so that contacts with random keys cannot push them out. */
  #dropFurthest(): void {
    const distances = new Int32Array(this.size);
    let count = 0;
    this.#forEach((_, distance) => {
      distances[count++] = distance;
    });
    const edge = distances.sort()[Math.floor(count * (1 - EVICTED_SHARE))] as number;
    this.#forEach((id, distance) => {
      if (distance >= edge) this.delete(id);
    });
    this.#edge = edge;
  }

  /** By callback, since an iterator makes an object for each step. */
  #forEach(look: (id: ContactId, distance: number, copy: Held | HeldPart) => void): void {
    this.#held.forEach((held, id) => {
      look(id, held.distance, held);
    });
    for (const [id, parts] of this.#parts)
      for (const part of parts.values()) look(id, this.#distanceOf(part.contact), part);
  }

  /** The first 31 bits of the distance. They tell the contacts apart, and V8 stores larger numbers as objects of their own. */
  #distanceOf({ key }: EncodedContact): number {
    return (prefixOf(key) ^ this.#own) >>> 1;
  }
}

function isIn(held: Held, { bytes }: EncodedContact): boolean {
  return copiesOf(held).some((stored) => equalBytes(stored.bytes, bytes));
}

/** The merge comes first: it has the address of one of its hosts, whose own contact must be the one to confirm. */
function entriesOf(held: Held, now: number): HeldContact[] {
  const { sources, announcer } = held;
  const isPart = sources !== undefined;
  return copiesOf(held)
    .filter(({ until }) => until > now)
    .map((copy) => ({ contact: contactOf(copy), ttlMs: copy.until - now, announcer, isPart }));
}

function copiesOf(held: Held): readonly Stored[] {
  return [held, ...(held.sources?.values() ?? [])];
}

function contactOf({ bytes, lifetimeSeconds }: Stored): EncodedContact {
  const contact = EncodedContact.ofBytes(bytes);
  if (lifetimeSeconds !== undefined) contact.lifetimeSeconds = lifetimeSeconds;
  return contact;
}

/** For how long an announce is believed. */
export function lifetimeMsOf({ lifetimeSeconds = Number.POSITIVE_INFINITY }: EncodedContact): number {
  return Math.min(limits.registrationMs, 1_000 * lifetimeSeconds);
}

function hostOf({ contact }: EncodedContact): string {
  return JSON.stringify(contact.transport ?? null);
}

function cost({ bytes, sources }: Held): number {
  let sum = bytes.length + limits.heldEntryOverheadBytes;
  for (const [host, source] of sources ?? [])
    sum += host.length + source.bytes.length + limits.heldEntryOverheadBytes;
  return sum;
}
