// The replica store: for each id, one copy for each host, until it expires. A set without leases also has its
// merge, which keeps the members of hosts that have gone.

import { equalBytes } from '../../base/id/bytes.js';
import type { ContactId } from '../../base/id/contact-id.js';
import type { Key } from '../../base/id/key.js';
import { prefixOf } from '../../base/id/prefix.js';
import { limits } from '../../base/limits.js';
import { isSurelyAt } from '../../base/wire/addresses.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import { keptCopyOf } from '../../base/wire/slab.js';
import type { Copy } from './copy.js';
import { type HostCopy, isHostCopy, lifetimeMsOf } from './copy.js';
import { Tombstones } from './tombstones.js';

/** The compact form of a copy. An `EncodedContact` takes twice the memory, or twelve times once parsed. */
interface Held extends Pick<Copy, 'status' | 'stamp' | 'host' | 'leaseMs'> {
  until: number;
  seenAt: number | undefined;
  readonly bytes: Uint8Array;
  readonly lifetimeSeconds: number | undefined;
  readonly isMerge: boolean | undefined;
  /**
   * The first 31 bits of the XOR distance from the id's key to this node's key. Eviction starts with the largest.
   */
  readonly distance: number;
  /** The id's next copy. Most ids have one copy, and an array would cost each of them 50 more bytes. */
  readonly next: Held | undefined;
}

/** A full store evicts this fraction at once, furthest keys first, because each eviction scans all entries. */
const EVICTED_FRACTION = 0.05;

/** The time within which a host republishes an evicted copy: one interval, plus a 10% margin. */
const REPUBLISHED_WITHIN_MS = 1.1 * limits.republishMs;
const ALMOST_FULL = 1 - 2 * EVICTED_FRACTION;

const ignore = () => {};

export class HeldContacts {
  readonly tombstones: Tombstones;
  readonly maxSize: number;
  /** Called after the copies of an id were replaced or removed. */
  onChange: (id: ContactId) => void = ignore;
  readonly #maxBytes: number;
  /** The first bits of our own key. */
  readonly #ownPrefix: number;
  readonly #now: () => number;
  // Each id's copies, as a linked list. Holds at most `maxSize` copies and `#maxBytes` bytes.
  readonly #held = new Map<ContactId, Held>();
  // The parsed contacts of the merged set that was read last. One write to a set reads its copies many times.
  #parsed: { readonly id: ContactId; readonly contacts: WeakMap<Uint8Array, EncodedContact> } | undefined;
  #size = 0;
  #bytes = 0;
  /** The distance of the nearest key that the last eviction dropped. */
  #lastEvictionEdge = Number.POSITIVE_INFINITY;
  /**
   * Recent evictions may have dropped copies at a distance of `edge` or more. Their hosts will have republished
   * them by the time `until`.
   */
  #evicted = { edge: Number.POSITIVE_INFINITY, until: 0 };

  constructor(own: Key, now: () => number, maxBytes: number = limits.heldBytes) {
    this.maxSize = Math.floor((limits.heldEntries * maxBytes) / limits.heldBytes);
    this.#maxBytes = maxBytes;
    this.#ownPrefix = prefixOf(own);
    this.#now = now;
    this.tombstones = new Tombstones(now);
  }

  /** The number of copies, not counting merges. */
  get size(): number {
    return this.#size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  ids(): Iterable<ContactId> {
    return this.#held.keys();
  }

  /** The id's unexpired copies. A merge is returned only while some host's copy remains. */
  copiesOf(id: ContactId): readonly Copy[] {
    const now = this.#now();
    const copies: Copy[] = [];
    const first = this.#held.get(id);
    // A merged set is read many times in a row. Reuse its contact objects, so that each is parsed only once.
    if (first?.isMerge && this.#parsed?.id !== id) this.#parsed = { id, contacts: new WeakMap() };
    const parsed = first?.isMerge ? this.#parsed?.contacts : undefined;
    for (let held = first; held !== undefined; held = held.next) {
      if (held.until <= now) continue;
      const contact = parsed?.get(held.bytes) ?? EncodedContact.ofBytes(held.bytes);
      parsed?.set(held.bytes, contact);
      copies.push(copyOf(held, contact, now));
    }
    return copies.some(isHostCopy) ? copies : [];
  }

  has(contact: EncodedContact): boolean {
    return this.copiesOf(contact.id).some((copy) => equalBytes(copy.contact.bytes, contact.bytes));
  }

  /** Whether the contact was turned away because the store is full, or because its id has too many hosts. */
  isDeclined(contact: EncodedContact): boolean {
    const hasSeveralCopies = this.#held.get(contact.id)?.next !== undefined;
    if (!hasSeveralCopies) return this.#wouldBeEvicted(contact);
    return this.copiesOf(contact.id).length >= limits.partsOfContact && !this.has(contact);
  }

  /** Whether a copy with this key may have been evicted, without its host knowing. */
  mayHaveEvicted(key: Key): boolean {
    return this.#distanceOf({ key }) >= this.#evicted.edge && this.#now() < this.#evicted.until;
  }

  /** Replaces the copies of the id. A merge is dropped when no host's copy remains. */
  set(id: ContactId, copies: readonly Copy[]): void {
    const hosted = copies.find(isHostCopy);
    if (hosted === undefined) return this.delete(id);
    if (this.#wouldBeEvicted(hosted.contact)) return;
    const first = this.#held.get(id);
    const distance = first?.distance ?? this.#distanceOf(hosted.contact);
    const storedBytes: Uint8Array[] = [];
    for (let held = first; held !== undefined; held = held.next) storedBytes.push(held.bytes);
    this.#updateTotals(first, -1);
    // Build the linked list from its end, reusing the byte arrays that are already stored.
    let next: Held | undefined;
    for (const { contact, until, status, seenAt, stamp, host, leaseMs, isMerge } of copies.toReversed()) {
      const bytes = storedBytes.includes(contact.bytes) ? contact.bytes : keptCopyOf(contact.bytes);
      const { lifetimeSeconds } = contact;
      next = { bytes, lifetimeSeconds, until, status, seenAt, stamp, host, leaseMs, isMerge, distance, next };
    }
    this.#held.set(id, next as Held);
    this.#updateTotals(next, 1);
    this.onChange(id);
    this.#makeRoom();
  }

  /**
   * Handles a republish by extending the stored copy's lifetime. Returns false, and changes nothing, unless the
   * id has exactly one copy, which is confirmed and identical to what `host` has announced.
   */
  renew(contact: EncodedContact, host: EncodedContact): boolean {
    const { id, bytes, stamp, leaseMs, lifetimeSeconds } = contact;
    const held = this.#held.get(id);
    const now = this.#now();
    if (held?.status !== 'confirmed' || held.next !== undefined || held.until <= now) return false;
    const hasSameTerms = held.leaseMs === leaseMs && held.lifetimeSeconds === lifetimeSeconds;
    if (held.host !== host.id || held.stamp !== stamp || !hasSameTerms || !equalBytes(held.bytes, bytes))
      return false;
    if (!isSurelyAt(contact, host)) return false;
    held.seenAt = now;
    held.until = now + lifetimeMsOf(contact);
    return true;
  }

  delete(id: ContactId): void {
    this.#updateTotals(this.#held.get(id), -1);
    if (this.#held.delete(id)) this.onChange(id);
  }

  /** Removes and returns the copies that match `hasEnded`. `mayHaveEnded` is a cheap filter that runs first. */
  dropWhere(
    mayHaveEnded: (copy: Pick<Copy, 'until' | 'host'>) => boolean,
    hasEnded: (copy: Copy) => boolean = mayHaveEnded,
  ): readonly Copy[] {
    const ended: Copy[] = [];
    // `forEach` allocates nothing; an iterator makes an array for each entry.
    this.#held.forEach((first, id) => {
      let held: Held | undefined = first;
      while (held !== undefined && !mayHaveEnded(held)) held = held.next;
      if (held === undefined) return;
      const others: Copy[] = [];
      for (const copy of this.copiesOf(id)) (hasEnded(copy) ? ended : others).push(copy);
      this.set(id, others);
    });
    return ended;
  }

  dropExpired(): void {
    const now = this.#now();
    this.dropWhere(({ until }) => until <= now);
    this.tombstones.dropExpired();
  }

  /** Adds (1) or subtracts (-1) one id's list of copies in the totals `#size` and `#bytes`. */
  #updateTotals(first: Held | undefined, sign: 1 | -1): void {
    // If an id has several copies, `Values` may cache their merge. Count their bytes twice to allow for that.
    const times = first?.next === undefined ? 1 : 2;
    for (let held = first; held !== undefined; held = held.next) {
      if (!held.isMerge) this.#size += sign;
      this.#bytes += sign * (times * held.bytes.length + limits.heldEntryOverheadBytes);
    }
  }

  #makeRoom(): void {
    if (!this.#isFullerThan(1)) return;
    this.dropExpired();
    if (this.#isFullerThan(1)) this.#evictFurthest();
  }

  /** Whether the number of copies or their bytes exceed `fraction` (0 to 1) of the limit. */
  #isFullerThan(fraction: number): boolean {
    return this.#size > fraction * this.maxSize || this.#bytes > fraction * this.#maxBytes;
  }

  /**
   * Whether to skip a new id because it would soon be evicted. An almost full store accepts a new id only if its
   * key is closer to ours than all the keys that the last eviction dropped.
   */
  #wouldBeEvicted(contact: EncodedContact): boolean {
    if (!this.#isFullerThan(ALMOST_FULL) || this.#held.has(contact.id)) return false;
    return this.#distanceOf(contact) >= this.#lastEvictionEdge;
  }

  /** Evicts the keys furthest from ours, so that a flood of random keys cannot push out the nearest. */
  #evictFurthest(): void {
    const distances = Int32Array.from(this.#held.values(), ({ distance }) => distance);
    const edge = distances.sort()[Math.floor(distances.length * (1 - EVICTED_FRACTION))] as number;
    this.#held.forEach(({ distance }, id) => {
      if (distance >= edge) this.delete(id);
    });
    this.#lastEvictionEdge = edge;
    const now = this.#now();
    const before = now < this.#evicted.until ? this.#evicted.edge : edge;
    this.#evicted = { edge: Math.min(edge, before), until: now + REPUBLISHED_WITHIN_MS };
  }

  /** The first 31 bits of the XOR distance. V8 stores larger numbers as heap objects. */
  #distanceOf({ key }: { readonly key: Key }): number {
    return (prefixOf(key) ^ this.#ownPrefix) >>> 1;
  }
}

/** Expands a stored copy. A merge has no host that could confirm it, so it always counts as just confirmed. */
function copyOf(
  { lifetimeSeconds, until, status, seenAt, stamp, host, leaseMs, isMerge }: Held,
  contact: EncodedContact,
  now: number,
): Copy {
  contact.lifetimeSeconds = lifetimeSeconds;
  if (isMerge) return { contact, until, status: 'confirmed', seenAt: now, stamp, isMerge };
  return { contact, until, status, seenAt, stamp, host, leaseMs } as HostCopy;
}
