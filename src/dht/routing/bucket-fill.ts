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

/** One of the equal parts of a bucket's key range. */
interface SubRange {
  readonly index: number;
  /** How many nodes the sub-range will have if all requests in flight succeed. */
  nodeCount: number;
  /** Up to MAX_CANDIDATES nodes that replies have listed, and that we have not asked yet. */
  candidates: EncodedContact[];
  /** How thoroughly we have searched the sub-range for nodes, in points towards FULL_SEARCH_SCORE. */
  searchScore: number;
}

/** One candidate to ask, and a spare in case the first does not answer. */
const MAX_CANDIDATES = 2;
/** A sub-range with this score is not searched again. One request that targets it earns the full score. */
const FULL_SEARCH_SCORE = 2;
/** A reply that only happens to cover a sub-range earns less, because its sender may be new and know few nodes. */
const COVERED_BY_REPLY_SCORE = 1;
/** The request budget: two per missing entry, plus a few. It ends the fill if most nodes are dead. */
const REQUESTS_PER_ENTRY = 2;
const SPARE_REQUESTS = 4;

export class BucketFill {
  readonly #options: BucketFillOptions;
  readonly #bucket: number;
  /** The equal parts of the bucket's key range, lowest keys first. */
  readonly #ranges: readonly SubRange[];
  /** The number of key bits that select a sub-range. */
  readonly #indexBits: number;
  // The nodes that we have asked, so that none is asked twice. Grows by at most one per request.
  readonly #askedIds = new Set<ContactId>();
  // Each request in flight, with the sub-range that its peer would fill.
  readonly #inFlight = new Map<FillRequest, SubRange | undefined>();
  /** How many nodes the bucket will have if all requests in flight succeed. */
  #nodeCount: number;
  #requestsLeft: number;

  constructor(options: BucketFillOptions) {
    const { bucket, k, entries } = options;
    this.#options = options;
    this.#bucket = bucket;
    this.#indexBits = Math.min(bucket, Math.ceil(Math.log2(k)));
    const length = 2 ** this.#indexBits;
    this.#ranges = Array.from({ length }, (_, index) => ({
      index,
      nodeCount: 0,
      candidates: [],
      searchScore: 0,
    }));
    for (const { key } of entries) this.#rangeOf(key).nodeCount++;
    this.#nodeCount = entries.length;
    this.#requestsLeft = REQUESTS_PER_ENTRY * (k - entries.length) + SPARE_REQUESTS;
  }

  get isDone(): boolean {
    return this.#inFlight.size === 0 && !this.#hasMoreToAsk;
  }

  /** Chooses the next request, and records it as in flight. Returns `undefined` if there is none at present. */
  next(): FillRequest | undefined {
    if (!this.#hasMoreToAsk) return undefined;
    const rangeToFill = this.#chooseRangeToFill();
    const peer = this.#takeCandidate(rangeToFill);
    let rangeToSearch = rangeToFill;
    // A candidate enters the table just by answering, so we can ask it about another sub-range.
    if (peer !== undefined) rangeToSearch = this.#chooseRangeToSearch() ?? rangeToFill;
    rangeToSearch.searchScore += FULL_SEARCH_SCORE;
    const request = { peer, target: this.#randomKeyInRange(rangeToSearch.index) };
    this.#requestsLeft--;
    this.#inFlight.set(request, peer === undefined ? undefined : rangeToFill);
    return request;
  }

  /** Prefers a sub-range that is empty, and then one in which we already know a node to ask. */
  #chooseRangeToFill(): SubRange {
    const emptyRange = this.#emptiestRange(isEmptyWithCandidate) ?? this.#emptiestRange(isEmptyAndUnsearched);
    if (emptyRange !== undefined) return emptyRange;
    return this.#emptiestRange(hasCandidate) ?? (this.#emptiestRange(isUnsearched) as SubRange);
  }

  #chooseRangeToSearch(): SubRange | undefined {
    return this.#emptiestRange(isEmptyAndUnsearched) ?? this.#emptiestRange(isUnsearched);
  }

  /** Takes the next node to ask in a sub-range, and counts it as if it had already entered the bucket. */
  #takeCandidate(range: SubRange): EncodedContact | undefined {
    const candidate = range.candidates.shift();
    if (candidate === undefined) return undefined;
    this.#askedIds.add(candidate.id);
    range.nodeCount++;
    this.#nodeCount++;
    return candidate;
  }

  /** Takes candidates from a reply, and records which parts of the bucket the reply covers. */
  recordResponse(request: FillRequest, senderKey: Key, contacts: readonly EncodedContact[]): void {
    if (!this.#inFlight.delete(request)) return;
    for (const contact of contacts) this.addCandidate(contact);
    // A node knows its own neighbours best, so only a sender inside the bucket lists its nodes without gaps.
    if (this.#isInBucket(senderKey)) this.#scoreCoveredRanges(request.target, contacts.at(-1));
  }

  /** Takes back a failed request: its peer no longer counts as added, nor its target as searched. */
  recordFailure(request: FillRequest): void {
    const range = this.#inFlight.get(request);
    if (!this.#inFlight.delete(request)) return;
    if (range !== undefined) {
      range.nodeCount--;
      this.#nodeCount--;
    }
    this.#rangeOf(request.target).searchScore -= FULL_SEARCH_SCORE;
  }

  /** Remembers a node from a reply as one to ask, if it belongs in this bucket and is still needed. */
  addCandidate(contact: EncodedContact): void {
    if (!this.#isInBucket(contact.key)) return;
    const { candidates } = this.#rangeOf(contact.key);
    if (candidates.length >= MAX_CANDIDATES) return;
    for (const candidate of candidates) if (equalBytes(candidate.key, contact.key)) return;
    if (!this.#askedIds.has(contact.id) && this.#options.isEligible(contact)) candidates.push(contact);
  }

  /** Removes a candidate that has left the network. */
  forget({ id, key }: EncodedContact): void {
    if (!this.#isInBucket(key)) return;
    const range = this.#rangeOf(key);
    range.candidates = range.candidates.filter((contact) => contact.id !== id);
  }

  get #hasMoreToAsk(): boolean {
    return this.#nodeCount < this.#options.k && this.#requestsLeft > 0 && this.#ranges.some(isWorthARequest);
  }

  /** Finds a matching sub-range by descending into the emptier half each time. Ties are broken at random. */
  #emptiestRange(matches: (range: SubRange) => boolean): SubRange | undefined {
    if (!this.#ranges.some(matches)) return undefined;
    const randomBits = this.#options.randomBytes(1)[0] as number;
    let begin = 0;
    let length = this.#ranges.length;
    for (let level = 0; length > 1; level++) {
      length /= 2;
      const middle = begin + length;
      // Stay in the lower half if the upper half has nothing to offer.
      if (!this.#hasMatch(matches, middle, length)) continue;
      const lowerCount = this.#countNodesIn(begin, length);
      const upperCount = this.#countNodesIn(middle, length);
      const lowerWinsTie = ((randomBits >> level) & 1) === 1;
      const isLowerEmptier = lowerCount === upperCount ? lowerWinsTie : lowerCount < upperCount;
      if (!isLowerEmptier || !this.#hasMatch(matches, begin, length)) begin = middle;
    }
    return this.#ranges[begin];
  }

  #countNodesIn(begin: number, length: number): number {
    let nodeCount = 0;
    for (let index = begin; index < begin + length; index++)
      nodeCount += (this.#ranges[index] as SubRange).nodeCount;
    return nodeCount;
  }

  #hasMatch(matches: (range: SubRange) => boolean, begin: number, length: number): boolean {
    for (let index = begin; index < begin + length; index++)
      if (matches(this.#ranges[index] as SubRange)) return true;
    return false;
  }

  #isInBucket(key: Key): boolean {
    return bucketIndex(this.#options.own, key) === this.#bucket;
  }

  #rangeOf(key: Key): SubRange {
    return this.#ranges[this.#rangeIndexOf(key)] as SubRange;
  }

  /** Reads the index of a key's sub-range from the bits that follow the prefix that all keys of the bucket share. */
  #rangeIndexOf(key: Key): number {
    let index = 0;
    for (let bit = 1; bit <= this.#indexBits; bit++) index = 2 * index + bitAt(key, this.#bucket - bit);
    return index;
  }

  /** Draws a random key in the bucket, and overwrites the bits that select a sub-range with `index`. */
  #randomKeyInRange(index: number): Key {
    const target = keyInBucket(this.#options.own, this.#bucket, this.#options.randomBytes(keyBytes));
    for (let bit = 1; bit <= this.#indexBits; bit++) {
      const position = this.#bucket - bit;
      const wantedBit = (index >> (this.#indexBits - bit)) & 1;
      if (bitAt(target, position) !== wantedBit) flipBit(target, position);
    }
    return target;
  }

  /** Raises the search score of the sub-ranges between a request's target and the furthest node in its reply. */
  #scoreCoveredRanges(target: Key, furthestNode: EncodedContact | undefined): void {
    const coversWholeBucket = furthestNode === undefined || !this.#isInBucket(furthestNode.key);
    if (coversWholeBucket) {
      for (const range of this.#ranges) range.searchScore += COVERED_BY_REPLY_SCORE;
      return;
    }
    const targetIndex = this.#rangeIndexOf(target);
    const coveredDistance = this.#rangeIndexOf(furthestNode.key) ^ targetIndex;
    for (const range of this.#ranges) {
      const distance = range.index ^ targetIndex;
      if (distance < coveredDistance) range.searchScore += COVERED_BY_REPLY_SCORE;
    }
  }
}

/** Inverts one bit of the key in place. Position 0 is the least significant bit. */
function flipBit(key: Key, position: number): void {
  const byteIndex = keyBytes - 1 - (position >> 3);
  key[byteIndex] = (key[byteIndex] as number) ^ (1 << (position & 7));
}

const hasCandidate = ({ candidates }: SubRange) => candidates.length > 0;
const isUnsearched = (range: SubRange) => !hasCandidate(range) && range.searchScore < FULL_SEARCH_SCORE;
const isEmptyWithCandidate = (range: SubRange) => range.nodeCount === 0 && hasCandidate(range);
const isEmptyAndUnsearched = (range: SubRange) => range.nodeCount === 0 && isUnsearched(range);
const isWorthARequest = (range: SubRange) => hasCandidate(range) || isUnsearched(range);
