// Chooses the requests that fill one bucket evenly over its range. It does no I/O.
//
// A single lookup finds only the nodes around one key. A large bucket would then cover a small part of its
// range, which costs later lookups a hop. So the bucket is split into sub-ranges, and the emptiest is served
// first (Salah, Roos, Strufe 2014). Each request adds the answering node and yields the next candidates.

import { equalBytes } from '../../base/id/bytes.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { bitAt, bucketIndex, keyInBucket } from '../../base/id/distance.js';
import { type Key, keyBytes } from '../../base/id/key.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

export interface BucketFillOptions {
  readonly own: Key;
  readonly bucket: number;
  /** The size of a full bucket. */
  readonly k: number;
  readonly entries: readonly EncodedContact[];
  /** Whether a contact from a reply may be asked. */
  readonly isEligible: (contact: EncodedContact) => boolean;
  readonly randomBytes: (count: number) => Uint8Array;
}

/** A request for the nodes near `target`. Without `peer`, it goes to the table entry closest to `target`. */
export interface FillRequest {
  readonly peer: EncodedContact | undefined;
  readonly target: Key;
}

interface SubRange {
  readonly index: number;
  /** The table entries in the sub-range, plus its candidates that are being asked. */
  taken: number;
  /** Up to MAX_CANDIDATES nodes that replies have listed, and that we have not asked yet. */
  candidates: EncodedContact[];
  /** How thoroughly the sub-range has been searched. At FULL_SEARCH it is not searched again. */
  searches: number;
}

/** One candidate to ask, and a spare in case the first does not answer. */
const MAX_CANDIDATES = 2;
/**
 * The score in `searches` at which a sub-range is fully searched. A request that targets the sub-range scores
 * 2. A reply that merely covers it scores 1, because the sender may be new and know few nodes.
 */
const FULL_SEARCH = 2;
/** The request budget: two per missing entry, plus a few. It ends the fill if most nodes are dead. */
const REQUESTS_PER_ENTRY = 2;
const SPARE_REQUESTS = 4;

export class BucketFill {
  readonly #options: BucketFillOptions;
  readonly #bucket: number;
  /** The equal parts of the bucket's key range, in the order of `#indexOf`. */
  readonly #ranges: readonly SubRange[];
  /** The number of key bits that select a sub-range. */
  readonly #bits: number;
  // The nodes that we have asked, so that none is asked twice. Grows by at most one per request.
  readonly #asked = new Set<ContactId>();
  // Each request in flight, with the sub-range that its peer would fill.
  readonly #inFlight = new Map<FillRequest, SubRange | undefined>();
  /** The entries of the bucket, plus the candidates that are being asked. */
  #taken: number;
  #requestsLeft: number;

  constructor(options: BucketFillOptions) {
    const { bucket, k, entries } = options;
    this.#options = options;
    this.#bucket = bucket;
    this.#bits = Math.min(bucket, Math.ceil(Math.log2(k)));
    const length = 2 ** this.#bits;
    this.#ranges = Array.from({ length }, (_, index) => ({ index, taken: 0, candidates: [], searches: 0 }));
    for (const { key } of entries) this.#rangeOf(key).taken++;
    this.#taken = entries.length;
    this.#requestsLeft = REQUESTS_PER_ENTRY * (k - entries.length) + SPARE_REQUESTS;
  }

  get isDone(): boolean {
    return this.#inFlight.size === 0 && !this.#hasMore;
  }

  /** The next request, which then counts as sent. `undefined` if there is none at present. */
  next(): FillRequest | undefined {
    if (!this.#hasMore) return undefined;
    // Empty sub-ranges come first, then the others. In both groups, prefer a sub-range that has a candidate to
    // ask. Without a candidate, the request only searches the sub-range for some.
    const needed = this.#emptiest(isEmptyWithCandidate) ?? this.#emptiest(isEmptyAndUnsearched);
    const range = (needed ?? this.#emptiest(hasCandidate) ?? this.#emptiest(isUnsearched)) as SubRange;
    const peer = range.candidates.shift();
    let searched = range;
    if (peer !== undefined) {
      this.#asked.add(peer.id);
      range.taken++;
      this.#taken++;
      // The peer fills its own sub-range just by answering, so ask it about a sub-range that lacks
      // candidates.
      searched = this.#emptiest(isEmptyAndUnsearched) ?? this.#emptiest(isUnsearched) ?? range;
    }
    searched.searches += FULL_SEARCH;
    const request = { peer, target: this.#targetIn(searched.index) };
    this.#requestsLeft--;
    this.#inFlight.set(request, peer === undefined ? undefined : range);
    return request;
  }

  /** Takes candidates from a reply, and records which sub-ranges it covers. `by`: the key of its sender. */
  recordResponse(request: FillRequest, by: Key, contacts: readonly EncodedContact[]): void {
    if (!this.#inFlight.delete(request)) return;
    for (const contact of contacts) this.addCandidate(contact);
    if (!this.#contains(by)) return;
    // The sender is in this bucket and knows its neighbours, so its reply covers all keys from the target to the
    // furthest contact. If the reply is empty or reaches beyond the bucket, it covers every sub-range.
    const furthest = contacts.at(-1);
    if (furthest === undefined || !this.#contains(furthest.key))
      for (const range of this.#ranges) range.searches++;
    else this.#markSearched(this.#indexOf(request.target), this.#indexOf(furthest.key));
  }

  /** Called when a request has failed. Undoes what `next` added to `taken` and `searches` for it. */
  recordFailure(request: FillRequest): void {
    const range = this.#inFlight.get(request);
    if (!this.#inFlight.delete(request)) return;
    if (range !== undefined) {
      range.taken--;
      this.#taken--;
    }
    this.#rangeOf(request.target).searches -= FULL_SEARCH;
  }

  /** Offers a contact from a reply as a candidate. */
  addCandidate(contact: EncodedContact): void {
    if (!this.#contains(contact.key)) return;
    const { candidates } = this.#rangeOf(contact.key);
    if (candidates.length >= MAX_CANDIDATES) return;
    for (const { key } of candidates) if (equalBytes(key, contact.key)) return;
    if (!this.#asked.has(contact.id) && this.#options.isEligible(contact)) candidates.push(contact);
  }

  /** Removes a candidate that has left the network. */
  forget({ id, key }: EncodedContact): void {
    if (!this.#contains(key)) return;
    const range = this.#rangeOf(key);
    range.candidates = range.candidates.filter((contact) => contact.id !== id);
  }

  get #hasMore(): boolean {
    return this.#taken < this.#options.k && this.#requestsLeft > 0 && this.#ranges.some(isWorthARequest);
  }

  /** Finds a matching sub-range by descending into the emptier half each time. Ties are broken at random. */
  #emptiest(matches: (range: SubRange) => boolean): SubRange | undefined {
    if (!this.#ranges.some(matches)) return undefined;
    const randomBits = this.#options.randomBytes(1)[0] as number;
    let begin = 0;
    let length = this.#ranges.length;
    for (let level = 0; length > 1; level++) {
      length /= 2;
      const middle = begin + length;
      const takenInLow = this.#takenIn(begin, length);
      const takenInHigh = this.#takenIn(middle, length);
      const lowWinsTie = ((randomBits >> level) & 1) === 1;
      const isLowEmptier = takenInLow === takenInHigh ? lowWinsTie : takenInLow < takenInHigh;
      const isLow =
        !this.#hasMatch(matches, middle, length) || (isLowEmptier && this.#hasMatch(matches, begin, length));
      if (!isLow) begin = middle;
    }
    return this.#ranges[begin];
  }

  #takenIn(begin: number, length: number): number {
    let taken = 0;
    for (let index = begin; index < begin + length; index++) taken += (this.#ranges[index] as SubRange).taken;
    return taken;
  }

  #hasMatch(matches: (range: SubRange) => boolean, begin: number, length: number): boolean {
    for (let index = begin; index < begin + length; index++)
      if (matches(this.#ranges[index] as SubRange)) return true;
    return false;
  }

  #contains(key: Key): boolean {
    return bucketIndex(this.#options.own, key) === this.#bucket;
  }

  #rangeOf(key: Key): SubRange {
    return this.#ranges[this.#indexOf(key)] as SubRange;
  }

  /**
   * The index of the key's sub-range: the `#bits` bits after the first bit in which the key differs from
   * ours.
   */
  #indexOf(key: Key): number {
    let index = 0;
    for (let bit = 1; bit <= this.#bits; bit++) index = 2 * index + bitAt(key, this.#bucket - bit);
    return index;
  }

  /** A random key in a sub-range. Takes a key in the bucket, and writes `index` into the bits `#indexOf` reads. */
  #targetIn(index: number): Key {
    const target = keyInBucket(this.#options.own, this.#bucket, this.#options.randomBytes(keyBytes));
    for (let bit = 1; bit <= this.#bits; bit++) {
      const position = this.#bucket - bit;
      const byte = keyBytes - 1 - (position >> 3);
      const wantedBit = (index >> (this.#bits - bit)) & 1;
      if (bitAt(target, position) !== wantedBit)
        target[byte] = (target[byte] as number) ^ (1 << (position & 7));
    }
    return target;
  }

  /**
   * Adds 1 to `searches` of each sub-range that a reply covers. The reply reaches from its target to its furthest
   * contact, so it covers the sub-ranges at a smaller XOR distance from the target.
   */
  #markSearched(targetIndex: number, furthestIndex: number): void {
    for (const range of this.#ranges)
      if ((range.index ^ targetIndex) < (furthestIndex ^ targetIndex)) range.searches++;
  }
}

const hasCandidate = ({ candidates }: SubRange) => candidates.length > 0;
const isUnsearched = (range: SubRange) => !hasCandidate(range) && range.searches < FULL_SEARCH;
const isEmptyWithCandidate = (range: SubRange) => range.taken === 0 && hasCandidate(range);
const isEmptyAndUnsearched = (range: SubRange) => range.taken === 0 && isUnsearched(range);
const isWorthARequest = (range: SubRange) => hasCandidate(range) || isUnsearched(range);
