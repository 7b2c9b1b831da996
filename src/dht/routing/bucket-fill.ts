// How one bucket is filled, and spread over its range: which node to ask for what next. Pure.
//
// A walk to one place meets the neighbours of one place; a bucket that holds half of the key space would know a corner of it, and
// lookups would pay with a hop. So the bucket is cut into sub-ranges by the bits below its own, and what is emptiest is served
// first (Salah, Roos, Strufe 2014). A request does two things: the answering node is an entry, and its answer names the next.

import { equalBytes } from '../../base/id/bytes.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { bitAt, bucketIndex, keyInBucket } from '../../base/id/distance.js';
import { type Key, keyBytes } from '../../base/id/key.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

export interface BucketFillOptions {
  readonly own: Key;
  readonly bucket: number;
  /** Entries wanted. */
  readonly k: number;
  readonly entries: readonly EncodedContact[];
  /** Whether a contact that somebody has named may be asked: no entry yet, and nothing against it. */
  readonly isEligible: (contact: EncodedContact) => boolean;
  readonly randomBytes: (count: number) => Uint8Array;
}

/** `peer`: the node to ask; absent for the one of the table that is closest to the target. */
export interface FillRequest {
  readonly peer: EncodedContact | undefined;
  readonly target: Key;
}

interface SubRange {
  readonly index: number;
  /** Entries of the table, and those in flight that are to become one. */
  taken: number;
  /** Named by others, and not asked. At most HEARD of them. */
  candidates: EncodedContact[];
  /** How often a node was asked for this place, or would have named nodes there: at SOUGHT it is left alone. */
  searches: number;
}

/** Candidates kept for one sub-range: one is asked, another is for when that one does not answer. */
const MAX_CANDIDATES = 2;
/** A node that was asked for another place names nodes here in passing, and may be new itself: it takes two of them. */
const FULL_SEARCH = 2;
/** Requests for each entry that is missing, and beyond: what is dead or silent must not be asked without end. */
const REQUESTS_PER_ENTRY = 2;
const SPARE_REQUESTS = 4;

export class BucketFill {
  readonly #own: Key;
  readonly #bucket: number;
  readonly #k: number;
  readonly #isEligible: BucketFillOptions['isEligible'];
  readonly #randomBytes: BucketFillOptions['randomBytes'];
  /** By the bits below that of the bucket. */
  readonly #ranges: readonly SubRange[];
  /** Halvings from the bucket to a sub-range. */
  readonly #bits: number;
  // Nodes that are not asked again. Bounded by the requests.
  readonly #asked = new Set<ContactId>();
  // And where an entry is to come of it. Bounded by the requests in flight.
  readonly #inFlight = new Map<FillRequest, SubRange | undefined>();
  #taken: number;
  #requestsLeft: number;

  constructor({ own, bucket, k, entries, isEligible, randomBytes }: BucketFillOptions) {
    this.#own = own;
    this.#bucket = bucket;
    this.#k = k;
    this.#isEligible = isEligible;
    this.#randomBytes = randomBytes;
    this.#bits = Math.min(bucket, Math.ceil(Math.log2(k)));
    this.#ranges = Array.from({ length: 2 ** this.#bits }, (_, index) => ({
      index,
      taken: 0,
      candidates: [],
      searches: 0,
    }));
    for (const { key } of entries) this.#rangeOf(key).taken++;
    this.#taken = entries.length;
    this.#requestsLeft = REQUESTS_PER_ENTRY * (k - entries.length) + SPARE_REQUESTS;
  }

  /** Whether there is nothing left to ask, and nothing to wait for. */
  get isDone(): boolean {
    return this.#inFlight.size === 0 && !this.#hasMore;
  }

  /** The node to ask now, and for what; it counts as asked. Absent: none, before an answer or at all. */
  next(): FillRequest | undefined {
    if (!this.#hasMore) return undefined;
    // A candidate for an empty place is best: it becomes an entry. Then somebody for an empty place is looked for.
    const needed = this.#emptiest(isEmptyWithCandidate) ?? this.#emptiest(isEmptyAndUnsearched);
    const range = (needed ?? this.#emptiest(hasCandidate) ?? this.#emptiest(isUnsearched)) as SubRange;
    const peer = range.candidates.shift();
    let searched = range;
    if (peer !== undefined) {
      this.#asked.add(peer.id);
      range.taken++;
      this.#taken++;
      searched = this.#emptiest(isEmptyAndUnsearched) ?? this.#emptiest(isUnsearched) ?? range;
    }
    searched.searches += FULL_SEARCH;
    const request = { peer, target: this.#targetIn(searched.index) };
    this.#requestsLeft--;
    this.#inFlight.set(request, peer === undefined ? undefined : range);
    return request;
  }

  /** `by` answered the request, and named these. */
  answered(request: FillRequest, by: Key, contacts: readonly EncodedContact[]): void {
    if (!this.#inFlight.delete(request)) return;
    for (const contact of contacts) this.hear(contact);
    if (bucketIndex(this.#own, by) !== this.#bucket) return;
    // A node of this range knows its neighbours: no other is closer to the target than the last that it named.
    const furthest = contacts.at(-1);
    if (furthest === undefined || bucketIndex(this.#own, furthest.key) !== this.#bucket)
      for (const range of this.#ranges) range.searches++;
    else this.#markSearched(this.#indexOf(request.target), this.#indexOf(furthest.key));
  }

  /** It was not answered. */
  failed(request: FillRequest): void {
    const range = this.#inFlight.get(request);
    if (!this.#inFlight.delete(request)) return;
    if (range !== undefined) {
      range.taken--;
      this.#taken--;
    }
    this.#rangeOf(request.target).searches -= FULL_SEARCH;
  }

  /** Somebody has named the contact. */
  hear(contact: EncodedContact): void {
    if (bucketIndex(this.#own, contact.key) !== this.#bucket) return;
    const { candidates } = this.#rangeOf(contact.key);
    if (candidates.length >= MAX_CANDIDATES) return;
    for (const { key } of candidates) if (equalBytes(key, contact.key)) return;
    if (!this.#asked.has(contact.id) && this.#isEligible(contact)) candidates.push(contact);
  }

  /** The node has left: it is not asked, though it was named. */
  forget({ id, key }: EncodedContact): void {
    if (bucketIndex(this.#own, key) !== this.#bucket) return;
    const range = this.#rangeOf(key);
    range.candidates = range.candidates.filter((contact) => contact.id !== id);
  }

  get #hasMore(): boolean {
    return this.#taken < this.#k && this.#requestsLeft > 0 && this.#ranges.some(isOpen);
  }

  /** The sub-range that is found by going into the emptier half each time, of those that fit. */
  #emptiest(isFit: (range: SubRange) => boolean): SubRange | undefined {
    if (!this.#ranges.some(isFit)) return undefined;
    const chance = this.#randomBytes(1)[0] as number;
    let begin = 0;
    let length = this.#ranges.length;
    for (let level = 0; length > 1; level++) {
      length /= 2;
      const middle = begin + length;
      const isLowEmptier =
        this.#takenIn(begin, length) - this.#takenIn(middle, length) < ((chance >> level) & 1);
      const isLow =
        !this.#hasFit(isFit, middle, length) || (isLowEmptier && this.#hasFit(isFit, begin, length));
      if (!isLow) begin = middle;
    }
    return this.#ranges[begin];
  }

  #takenIn(begin: number, length: number): number {
    let taken = 0;
    for (let index = begin; index < begin + length; index++) taken += (this.#ranges[index] as SubRange).taken;
    return taken;
  }

  #hasFit(isFit: (range: SubRange) => boolean, begin: number, length: number): boolean {
    for (let index = begin; index < begin + length; index++)
      if (isFit(this.#ranges[index] as SubRange)) return true;
    return false;
  }

  #rangeOf(key: Key): SubRange {
    return this.#ranges[this.#indexOf(key)] as SubRange;
  }

  #indexOf(key: Key): number {
    let index = 0;
    for (let bit = 1; bit <= this.#bits; bit++) index = 2 * index + bitAt(key, this.#bucket - bit);
    return index;
  }

  #targetIn(index: number): Key {
    const target = keyInBucket(this.#own, this.#bucket, this.#randomBytes(keyBytes));
    for (let bit = 1; bit <= this.#bits; bit++) {
      const position = this.#bucket - bit;
      const byte = keyBytes - 1 - (position >> 3);
      if (bitAt(target, position) !== ((index >> (this.#bits - bit)) & 1))
        target[byte] = (target[byte] as number) ^ (1 << (position & 7));
    }
    return target;
  }

  /** Of the sub-ranges all of which is closer to the one at `from` than the one at `to` is. */
  #markSearched(from: number, to: number): void {
    for (const range of this.#ranges) if ((range.index ^ from) < (to ^ from)) range.searches++;
  }
}

/** Somebody is named for it. */
function hasCandidate({ candidates }: SubRange): boolean {
  return candidates.length > 0;
}

/** Nobody has been asked enough whether anybody is there. */
function isUnsearched({ candidates, searches }: SubRange): boolean {
  return candidates.length === 0 && searches < FULL_SEARCH;
}

/** The same two, of those without an entry. */
function isEmptyWithCandidate(range: SubRange): boolean {
  return range.taken === 0 && hasCandidate(range);
}

function isEmptyAndUnsearched(range: SubRange): boolean {
  return range.taken === 0 && isUnsearched(range);
}

function isOpen(range: SubRange): boolean {
  return hasCandidate(range) || isUnsearched(range);
}
