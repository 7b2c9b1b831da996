// The replica store: contacts that other nodes announced to this one, until they expire.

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
  /** The encoded contact. An `EncodedContact` takes twice the memory, and twelve times when parsed. */
  readonly bytes: Uint8Array;
  readonly lifetimeSeconds: number | undefined;
  readonly until: number;
}

interface Held extends Stored, Copy {
  /** See `HeldContacts.#distanceOf`. */
  readonly distance: number;
  /**
   * The contacts that were merged into this one, by host; at most limits.partsOfContact. They are handed over
   * with the merge, because a host confirms only its own contact. `undefined` for a single host.
   */
  readonly sources: ReadonlyMap<string, Stored> | undefined;
  /** The node that announced the contact first. */
  readonly announcer: ContactId | undefined;
}

/** A contact and its remaining lifetime. */
export interface Known {
  readonly contact: EncodedContact;
  readonly ttlMs: number;
}

export interface HeldContact extends Known {
  /** The node that announced it, if known. */
  readonly announcer?: ContactId | undefined;
  /** Whether it belongs to a set. */
  readonly isPart?: boolean;
}

/** A full store evicts this share at once, furthest keys first, because each eviction scans all entries. */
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
  // The parts of sets, by id.
  readonly #parts = new Map<ContactId, HeldParts>();
  #partCount = 0;
  #bytes = 0;
  /** The distance of the nearest key that the last eviction dropped. */
  #edge = Number.POSITIVE_INFINITY;

  /** `isOfSeveral`: whether a contact merges the contacts of several hosts. */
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

  /** The held contact. For a set, the merge of its parts, with the shortest of their lifetimes. */
  get(id: ContactId): Known | undefined {
    const held = this.#held.get(id);
    const now = this.#now();
    if (held !== undefined)
      return held.until <= now ? undefined : { contact: contactOf(held), ttlMs: held.until - now };
    const merged = this.#changeParts(id, (parts) => parts.merged(now));
    return merged && { contact: merged.contact, ttlMs: merged.until - now };
  }

  /** All live entries. Each part of a set is one entry. A merge is followed by each of its `sources`. */
  *entries(): Iterable<HeldContact> {
    const now = this.#now();
    for (const held of this.#held.values()) if (held.until > now) yield* entriesOf(held, now);
    for (const parts of this.#parts.values())
      for (const { contact, until, announcer } of parts.values())
        if (until > now) yield { contact, ttlMs: until - now, announcer, isPart: true };
  }

  /** Whether exactly this contact is held, alone or as a part of a set. */
  has(contact: EncodedContact): boolean {
    const now = this.#now();
    const held = this.#held.get(contact.id);
    if (held !== undefined) return held.until > now && isIn(held, contact);
    for (const part of this.#parts.get(contact.id)?.values() ?? [])
      if (part.until > now && part.contact.equals(contact)) return true;
    return false;
  }

  /** Whether the replica may be stale, because we have been outside the k closest since we received it. */
  hasLapsed(id: ContactId): boolean {
    for (const { lapse } of this.#parts.get(id)?.values() ?? []) if (lapse !== undefined) return true;
    return this.#held.get(id)?.lapse !== undefined;
  }

  /** Marks replicas whose key is too far as `away`. Returns up to `limit` that have become near again. */
  review(isTooFar: (distance: number) => boolean, limit: number): readonly Known[] {
    const now = this.#now();
    const returned: Known[] = [];
    this.#forEach((_, distance, copy) => {
      if (isTooFar(distance)) copy.lapse = 'away';
      else if (copy.lapse === 'away' && copy.until > now && returned.length < limit) {
        copy.lapse = 'returned';
        if ('contact' in copy) returned.push({ contact: copy.contact, ttlMs: copy.until - now });
        else returned.push(...entriesOf(copy, now));
      }
    });
    return returned;
  }

  announcerOf(id: ContactId): ContactId | undefined {
    return this.#held.get(id)?.announcer;
  }

  /**
   * Stores an announce. `before`: the held contact. `current`: the arbiter's result for `before` and
   * `announced`. `ttlMs`: default the lifetime of the contact.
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
    // A losing contact does not renew the held one, unless the held one is a merge of several hosts.
    if (isUnchanged && !held?.sources?.has(host) && !this.#isOfSeveral(current))
      return current.forgetParsed();
    const sources = new Map(held && (held.sources ?? [[hostOf(contactOf(held)), held]]));
    const { bytes, lifetimeSeconds } = announced;
    const until = this.#now() + (ttlMs ?? lifetimeMsOf(announced));
    sources.set(host, { bytes: keptCopyOf(bytes), lifetimeSeconds, until });
    // A merge lives as long as its longest-lived source.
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
    if (this.#wouldBeEvicted(contact)) return;
    const before = this.#held.get(contact.id);
    // A node that repeats a contact does not become its announcer, unless `replace` has left it without one.
    const announcer = (before && contactOf(before).equals(contact) ? before.announcer : undefined) ?? from;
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

  /** Replaces a held contact with one that a find returned. The expiry time stays. */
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

  partOf(id: ContactId, host: string): HeldPart | undefined {
    const part = this.#parts.get(id)?.get(host);
    return part !== undefined && part.until > this.#now() ? part : undefined;
  }

  /** Stores a host's part of a set, in place of its previous part. */
  keepPart(host: string, { contact, ttlMs, announcer }: HeldContact): void {
    const { id } = contact;
    if (this.#wouldBeEvicted(contact)) return;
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

  /** Ends the parts that `announcer` announced from `host`, because another node has that address now. */
  endHost(host: string, announcer: ContactId): void {
    for (const [id, parts] of this.#parts)
      if (parts.get(host)?.announcer === announcer) this.endPart(id, host);
  }

  /** Removes exactly this contact or part. Removing a source of a merge removes the whole merge. */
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

  /** Removes the contact and adds a tombstone. `by`: the node that withdrew it. */
  bury(withdrawn: EncodedContact, by?: ContactId): void {
    this.delete(withdrawn.id);
    this.tombstones.add(withdrawn, undefined, by);
  }

  dropExpired(): void {
    const now = this.#now();
    // `forEach` allocates nothing; an iterator makes an array for each of up to 50,000 entries.
    this.#held.forEach(({ until }, id) => {
      if (until <= now) this.delete(id);
    });
    for (const id of this.#parts.keys()) this.#changeParts(id, (parts) => parts.dropExpired(now));
    this.tombstones.dropExpired();
  }

  #makeRoom(): void {
    if (!this.#isFullerThan(1)) return;
    this.dropExpired();
    if (this.#isFullerThan(1)) this.#evictFurthest();
  }

  /** Whether the store is fuller than `share` (0 to 1) of its limits. */
  #isFullerThan(share: number): boolean {
    return this.size > share * limits.heldEntries || this.#bytes > share * limits.heldBytes;
  }

  /** Whether to skip a new contact: the store is almost full and has already evicted nearer keys. */
  #wouldBeEvicted(contact: EncodedContact): boolean {
    if (this.#distanceOf(contact) < this.#edge || !this.#isFullerThan(1 - 2 * EVICTED_SHARE)) return false;
    return !this.#held.has(contact.id) && !this.#parts.has(contact.id);
  }

  /** Evicts the keys furthest from ours, so that a flood of random keys cannot push out the nearest. */
  #evictFurthest(): void {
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

  /** Visits all replicas and parts. It is no iterator, since that would allocate an object for each step. */
  #forEach(look: (id: ContactId, distance: number, copy: Held | HeldPart) => void): void {
    this.#held.forEach((held, id) => {
      look(id, held.distance, held);
    });
    for (const [id, parts] of this.#parts)
      for (const part of parts.values()) look(id, this.#distanceOf(part.contact), part);
  }

  /** The first 31 bits of the XOR distance. V8 stores larger numbers as heap objects. */
  #distanceOf({ key }: EncodedContact): number {
    return (prefixOf(key) ^ this.#own) >>> 1;
  }
}

function isIn(held: Held, { bytes }: EncodedContact): boolean {
  return copiesOf(held).some((stored) => equalBytes(stored.bytes, bytes));
}

/** The held contact, then those merged into it. Of two with one address, a receiver confirms the later. */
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

/** How long a holder keeps a contact after an announce. */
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
