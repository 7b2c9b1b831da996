// A cache of nodes beyond the routing table, within a byte budget. A hint is verified (the node has answered,
// but its bucket is full) or unverified (it was in a reply). Hints serve only as start nodes of our lookups.
//
// The key space is split into cells of 4 to 8 hints. For a target in cell c, the ith closest cell is c XOR i.
// All data is in typed arrays, so 28,000 hints take only a dozen objects.

import { type Key, keyBytes } from '../../base/id/key.js';
import { prefixOf } from '../../base/id/prefix.js';
import { limits } from '../../base/limits.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { contactIn } from '../../base/wire/contact-interner.js';

const CONTACT_BYTES = limits.hintContactBytes;
/** The size of a hint: its contact, plus one element in each of four 32-bit and three 8-bit arrays. */
const HINT_BYTES = CONTACT_BYTES + 4 + 4 + 4 + 4 + 1 + 1 + 1;
const CELL_BYTES = 4;
const MIN_CELLS = 2;
/** A full cache has at least this many hints per cell, on average. */
const CELL_MEAN = 4;
/** The most hints in one cell. An attacker could otherwise choose keys that all fall into one cell. */
const MAX_CELL = 32;
const FIRST_CAPACITY = 16;
/** How many cells an eviction compares to find a crowded one. */
const CELLS_COMPARED = 4;
/**
 * Keeps one peer from flooding the cache. A referrer is the peer whose reply listed a hint. Referrers are
 * divided into this many groups by the last byte of their key, and each group has a quota of unverified
 * hints.
 */
const REFERRER_GROUPS = 256;
/** Each group of referrers can supply `maxSize` / QUOTA_DIVISOR unverified hints, but at least MIN_QUOTA. */
const QUOTA_DIVISOR = 16;
const MIN_QUOTA = 64;

/** How many leading bits of two keys `distance` compares. */
const DISTANCE_BITS = 53;

const NONE = -1;
/** Shared placeholders until the first hint arrives. Many nodes never get one. */
const NO_INT32 = new Int32Array(0);
const NO_UINT32 = new Uint32Array(0);
const NO_UINT8 = new Uint8Array(0);

export class Hints {
  /** The number of hints that fit into the budget. */
  readonly maxSize: number;
  // The number of slots in the arrays below, one for each hint. Grows up to `maxSize`.
  #capacity = 0;
  /** How many leading bits of a key select its cell. */
  #bits = 1;
  /** The first slot of each cell. The cell's other slots are linked through `#next`. */
  #cells = NO_INT32;
  #next = NO_INT32;
  /** The first 32 bits of each hint's key. `#low` has the next 32. */
  #high = NO_UINT32;
  #low = NO_UINT32;
  /** When each hint was added or last renewed, in seconds. */
  #seenAt = NO_UINT32;
  #isVerified = NO_UINT8;
  #referrerGroup = NO_UINT8;
  #length = NO_UINT8;
  #contacts = NO_UINT8;
  /** The number of unverified hints that each group of referrers has supplied. */
  #groupCounts = NO_UINT32;
  /** The head of the free list, which is linked through `#next`. */
  #free = NONE;
  #size = 0;
  #evictionCursor = 0;

  /** `bytes` is the total budget. If it is too small for one hint, none is kept. */
  constructor(bytes: number) {
    const forHints = bytes - Uint32Array.BYTES_PER_ELEMENT * REFERRER_GROUPS - MIN_CELLS * CELL_BYTES;
    this.maxSize = Math.max(0, Math.floor(forHints / (HINT_BYTES + CELL_BYTES / CELL_MEAN)));
  }

  get size(): number {
    return this.#size;
  }

  /** The current size of the arrays. */
  get bytes(): number {
    return this.#capacity * HINT_BYTES + this.#cells.byteLength + this.#groupCounts.byteLength;
  }

  /** Adds an unverified hint from a reply. It replaces an existing hint only if that one is stale. */
  addUnverified(contact: EncodedContact, referrer: Key, now: number): void {
    this.#put(contact, referrer, now);
  }

  /** Adds a verified hint. */
  addVerified(contact: EncodedContact, now: number): void {
    this.#put(contact, undefined, now);
  }

  /** Removes the hint of a node that has failed or has entered the table. */
  forget(key: Key): void {
    if (this.#size === 0) return;
    const at = this.#slotOf(prefixOf(key), lowOf(key));
    if (at !== NONE) this.#remove(at);
  }

  /**
   * The `count` hints closest to the target, closest first. Removes the stale hints that it comes across.
   * With `closerThan`, returns only hints that are closer to the target than that key is.
   */
  closest(target: Key, count: number, now: number, closerThan?: Key): readonly EncodedContact[] {
    if (this.#size === 0) return [];
    const high = prefixOf(target);
    const low = lowOf(target);
    const limit =
      closerThan === undefined
        ? Number.POSITIVE_INFINITY
        : distance(high, low, prefixOf(closerThan), lowOf(closerThan));
    const seconds = Math.floor(now / 1_000);
    const targetCell = this.#cellOf(high);
    const slots: number[] = [];
    const distances: number[] = [];
    // Visit the cells from the closest to the furthest. `rank` is a cell's XOR distance from the target's cell.
    for (let rank = 0; rank < this.#cells.length && slots.length < count; rank++) {
      // This cell and all later ones are entirely beyond the limit.
      if (rank * 2 ** (DISTANCE_BITS - this.#bits) >= limit) break;
      // The hints from earlier cells are all closer, so only those from `begin` on need sorting.
      const begin = slots.length;
      for (let at = this.#cells[targetCell ^ rank] as number, next = at; at !== NONE; at = next) {
        next = this.#next[at] as number;
        const toHint = distance(high, low, this.#high[at] as number, this.#low[at] as number);
        if (toHint >= limit) continue;
        if (this.#isStale(at, seconds)) {
          this.#remove(at);
          continue;
        }
        // Insert the hint in order of distance. If the result is full, its furthest hint drops out.
        let place = slots.length;
        if (place === count && toHint >= (distances[place - 1] as number)) continue;
        if (place === count) place--;
        for (; place > begin && (distances[place - 1] as number) > toHint; place--) {
          distances[place] = distances[place - 1] as number;
          slots[place] = slots[place - 1] as number;
        }
        distances[place] = toHint;
        slots[place] = at;
      }
    }
    return slots.map((at) => this.#contactAt(at));
  }

  /**
   * Stores or renews a hint, if the quota and the space allow. `referrer` is the key of the peer that listed
   * the contact, or `undefined` if the node itself has answered us.
   */
  #put(contact: EncodedContact, referrer: Key | undefined, now: number): void {
    const { bytes, key } = contact;
    if (bytes.length > CONTACT_BYTES || this.maxSize === 0) return;
    const high = prefixOf(key);
    const low = lowOf(key);
    const seconds = Math.floor(now / 1_000);
    const known = this.#size === 0 ? NONE : this.#slotOf(high, low);
    if (known !== NONE) {
      const replacesKnown = referrer === undefined || this.#isStale(known, seconds);
      if (!replacesKnown) {
        // A repeated mention renews an unverified hint. Only a response renews a verified one.
        if (this.#isVerified[known] === 0) this.#seenAt[known] = seconds;
        return;
      }
      this.#remove(known);
    }
    const referrerGroup = referrer === undefined ? 0 : (referrer[keyBytes - 1] as number);
    if (referrer !== undefined && (this.#groupCounts[referrerGroup] as number) >= this.#groupQuota) return;
    if (!this.#makeRoomFor(high, referrer !== undefined, seconds)) return;
    const at = this.#free;
    this.#free = this.#next[at] as number;
    this.#size++;
    this.#high[at] = high;
    this.#low[at] = low;
    this.#seenAt[at] = seconds;
    this.#isVerified[at] = referrer === undefined ? 1 : 0;
    this.#referrerGroup[at] = referrerGroup;
    if (referrer !== undefined)
      this.#groupCounts[referrerGroup] = (this.#groupCounts[referrerGroup] as number) + 1;
    this.#length[at] = bytes.length;
    this.#contacts.set(bytes, at * CONTACT_BYTES);
    this.#link(at);
  }

  get #groupQuota(): number {
    return Math.max(MIN_QUOTA, this.maxSize / QUOTA_DIVISOR);
  }

  /** Frees a slot by growing the arrays or by evicting a hint. Returns false if neither is possible. */
  #makeRoomFor(high: number, isUnverified: boolean, seconds: number): boolean {
    if (this.#free === NONE && this.#capacity < this.maxSize) this.#grow();
    const cell = this.#cellOf(high);
    if (this.#countIn(cell) >= MAX_CELL && !this.#evictFrom(cell, isUnverified, seconds)) return false;
    if (this.#free !== NONE) return true;
    return this.#evictFrom(this.#nextCrowdedCell(), isUnverified, seconds);
  }

  /** The fullest of the next few cells. Evicting there keeps the hints spread over the key space. */
  #nextCrowdedCell(): number {
    const cells = this.#cells.length;
    let fullest = this.#evictionCursor;
    for (let i = 0; i < CELLS_COMPARED; i++) {
      this.#evictionCursor = (this.#evictionCursor + 1) % cells;
      if (this.#countIn(this.#evictionCursor) > this.#countIn(fullest)) fullest = this.#evictionCursor;
    }
    return fullest;
  }

  /**
   * Evicts the cell's oldest hint, unverified ones first, and returns whether there was one to evict. If the
   * room is for an unverified hint (`isUnverified`), fresh verified hints are spared.
   */
  #evictFrom(cell: number, isUnverified: boolean, seconds: number): boolean {
    let victim = NONE;
    for (let at = this.#cells[cell] as number; at !== NONE; at = this.#next[at] as number) {
      const isSpared = isUnverified && this.#isVerified[at] === 1 && !this.#isStale(at, seconds);
      if (!isSpared && (victim === NONE || this.#isEvictedBefore(at, victim))) victim = at;
    }
    if (victim !== NONE) this.#remove(victim);
    return victim !== NONE;
  }

  #isEvictedBefore(a: number, b: number): boolean {
    const verifiedA = this.#isVerified[a] as number;
    const verifiedB = this.#isVerified[b] as number;
    if (verifiedA !== verifiedB) return verifiedA < verifiedB;
    return (this.#seenAt[a] as number) < (this.#seenAt[b] as number);
  }

  #isStale(at: number, seconds: number): boolean {
    const ms = this.#isVerified[at] === 1 ? limits.hintAnsweredMs : limits.hintHeardMs;
    return (seconds - (this.#seenAt[at] as number)) * 1_000 > ms;
  }

  /** The slot of the hint whose key starts with these 64 bits, or NONE. */
  #slotOf(high: number, low: number): number {
    let at = this.#cells[this.#cellOf(high)] as number;
    while (at !== NONE && (this.#high[at] !== high || this.#low[at] !== low)) at = this.#next[at] as number;
    return at;
  }

  #countIn(cell: number): number {
    let count = 0;
    for (let at = this.#cells[cell] as number; at !== NONE; at = this.#next[at] as number) count++;
    return count;
  }

  /** Puts the slot at the head of its cell's list. */
  #link(at: number): void {
    const cell = this.#cellOf(this.#high[at] as number);
    this.#next[at] = this.#cells[cell] as number;
    this.#cells[cell] = at;
  }

  /** Moves the slot to the free list. An unverified hint stops counting against its quota (REFERRER_GROUPS). */
  #remove(at: number): void {
    const cell = this.#cellOf(this.#high[at] as number);
    const next = this.#next[at] as number;
    if (this.#cells[cell] === at) this.#cells[cell] = next;
    else {
      let before = this.#cells[cell] as number;
      while (this.#next[before] !== at) before = this.#next[before] as number;
      this.#next[before] = next;
    }
    const referrerGroup = this.#referrerGroup[at] as number;
    if (this.#isVerified[at] === 0)
      this.#groupCounts[referrerGroup] = (this.#groupCounts[referrerGroup] as number) - 1;
    this.#next[at] = this.#free;
    this.#free = at;
    this.#size--;
  }

  /** The first `#bits` bits of the key. */
  #cellOf(high: number): number {
    return high >>> (32 - this.#bits);
  }

  /** Doubles the capacity and redistributes the hints over the cells. */
  #grow(): void {
    const before = this.#capacity;
    this.#capacity = Math.min(this.maxSize, Math.max(FIRST_CAPACITY, 2 * before));
    this.#high = copyInto(this.#high, new Uint32Array(this.#capacity));
    this.#low = copyInto(this.#low, new Uint32Array(this.#capacity));
    this.#seenAt = copyInto(this.#seenAt, new Uint32Array(this.#capacity));
    this.#isVerified = copyInto(this.#isVerified, new Uint8Array(this.#capacity));
    this.#referrerGroup = copyInto(this.#referrerGroup, new Uint8Array(this.#capacity));
    this.#length = copyInto(this.#length, new Uint8Array(this.#capacity));
    this.#contacts = copyInto(this.#contacts, new Uint8Array(this.#capacity * CONTACT_BYTES));
    if (before === 0) this.#groupCounts = new Uint32Array(REFERRER_GROUPS);
    this.#next = new Int32Array(this.#capacity);
    this.#bits = Math.max(1, Math.floor(Math.log2(this.#capacity / CELL_MEAN)));
    this.#cells = new Int32Array(2 ** this.#bits).fill(NONE);
    this.#evictionCursor = 0;
    for (let at = 0; at < before; at++) this.#link(at);
    for (let at = this.#capacity - 1; at >= before; at--) {
      this.#next[at] = this.#free;
      this.#free = at;
    }
  }

  #contactAt(at: number): EncodedContact {
    const begin = at * CONTACT_BYTES;
    return contactIn(this.#contacts, begin, begin + (this.#length[at] as number));
  }
}

/**
 * The XOR distance between the first 53 bits of two keys: all 32 of `high`, and the top 21 of `low`. A double
 * holds 53 bits exactly, and they are enough to tell hints apart.
 */
function distance(highA: number, lowA: number, highB: number, lowB: number): number {
  return ((highA ^ highB) >>> 0) * 2 ** 21 + ((lowA ^ lowB) >>> 11);
}

function copyInto<Of extends Uint8Array | Uint32Array>(from: Of, to: Of): Of {
  to.set(from);
  return to;
}

/** The 32 bits of the key that follow its prefix. */
function lowOf(key: Key): number {
  const first = ((key[4] as number) << 24) | ((key[5] as number) << 16);
  return (first | ((key[6] as number) << 8) | (key[7] as number)) >>> 0;
}
