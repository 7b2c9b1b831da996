// The routing table of verified nodes. `k-bucket` keeps the buckets (Maymounkov, Mazières 2002, §2.2, §2.4).
// A flat list of the same entries answers queries for the closest nodes. `k-bucket` cannot do that exactly,
// because it computes distances as doubles.

import KBucket from 'k-bucket';
import { ClosestList } from '../../../base/id/closest-list.ts';
import type { ContactId } from '../../../base/id/contact-id.ts';
import { bucketIndex, compareDistance } from '../../../base/id/distance.ts';
import { type Key, keyOfId } from '../../../base/id/key.ts';
import { prefixOf } from '../../../base/id/prefix.ts';
import { haveSameAddresses } from '../../../base/wire/addresses.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import { isDialableWith, KindCounts, type Reach } from '../../../base/wire/reach.ts';

export interface TableEntry {
  readonly key: Key;
  /** `key` again, under the name that `k-bucket` requires. */
  readonly id: Key;
  /** The first 32 bits of the key, with a sign. V8 stores larger numbers as heap objects, which slows each scan. */
  readonly prefix: number;
  readonly bucket: number;
  /** The arbiter's result. */
  readonly contact: EncodedContact;
  /** The contact that the node itself has sent. It differs from `contact` if the arbiter has merged or changed it. */
  readonly sent: EncodedContact;
  /** When the node last answered. */
  verifiedAt: number;
  /** Consecutive unanswered requests. */
  failures: number;
  /** The time of the last failure. */
  failedAt: number;
}

export interface RoutingTableOptions {
  readonly own: Key;
  /** The size of a full bucket. */
  readonly k: number;
  /** Decides between the contact in the table and a newly verified one. */
  readonly arbitrate: (incumbent: TableEntry | undefined, candidate: EncodedContact) => EncodedContact;
  /** Whether the contact has an address that this node can dial. */
  readonly isDialable: (contact: EncodedContact) => boolean;
}

export interface ClosestOptions {
  /** Includes entries that did not answer their last request. Default false. */
  readonly doubtful?: boolean;
  /** Includes only entries that can be dialled with these transports. Default all. */
  readonly reach?: Reach | undefined;
}

export type AddOutcome =
  | { readonly type: 'added' | 'updated' }
  // The table already had exactly this contact.
  | { readonly type: 'touched' }
  // Not added, because it is our own node or its bucket is full.
  | { readonly type: 'own' | 'full' }
  // The arbiter preferred the contact that was already in the table.
  | { readonly type: 'kept'; readonly incumbent: EncodedContact };

/** The part of `k-bucket` that we use. Its own types require a vector clock, which our arbiter ignores. */
interface Buckets {
  add(entry: TableEntry): unknown;
  get(key: Key): TableEntry | null;
  remove(key: Key): unknown;
  toIterable(): Iterable<TableEntry>;
  on(event: 'added' | 'removed', listener: (entry: TableEntry) => void): unknown;
  on(event: 'updated', listener: (oldEntry: TableEntry, newEntry: TableEntry) => void): unknown;
  on(event: 'ping', listener: () => void): unknown;
}

/** An entry that answers again within this time is not moved to the end of its bucket. Moving is slow. */
const MIN_REORDER_INTERVAL_MS = 1_000;

/** Whether the arbiter has already seen or returned this contact for the entry. */
export function isEntryOf(entry: TableEntry | undefined, contact: EncodedContact): boolean {
  return entry !== undefined && (entry.contact.equals(contact) || entry.sent.equals(contact));
}

export class RoutingTable {
  readonly #options: RoutingTableOptions;
  /** Counts the entries by their set of transports. */
  readonly #transportCounts = new KindCounts();
  // At most k entries in each of 256 buckets, least recently seen first.
  readonly #buckets: Buckets;
  // The entries of all buckets, unordered.
  readonly #entries: TableEntry[] = [];
  /** `k-bucket` reports the result of an addition only through events. Their handlers store it here. */
  #lastAddOutcome: AddOutcome | undefined;

  constructor(options: RoutingTableOptions) {
    this.#options = options;
    const bucketOptions = {
      localNodeId: options.own,
      numberOfNodesPerKBucket: options.k,
      numberOfNodesToPing: 1,
    };
    const arbiter = (incumbent: TableEntry, candidate: TableEntry) => this.#chooseEntry(incumbent, candidate);
    this.#buckets = new KBucket({ ...bucketOptions, arbiter: arbiter as never }) as unknown as Buckets;
    this.#buckets.on('added', (entry) => this.#onEntryAdded(entry));
    this.#buckets.on('updated', (oldEntry, newEntry) => this.#onEntryUpdated(oldEntry, newEntry));
    this.#buckets.on('removed', (entry) => this.#onEntryRemoved(entry));
    // `k-bucket` emits `ping` when it rejects a new entry because the bucket is full.
    this.#buckets.on('ping', () => {
      this.#lastAddOutcome = { type: 'full' };
    });
  }

  get size(): number {
    return this.#entries.length;
  }

  /** Adds or updates the entry of a node that has just been verified. */
  add(contact: EncodedContact, now: number): AddOutcome {
    const { key } = contact;
    const bucket = bucketIndex(this.#options.own, key);
    if (bucket === undefined) return { type: 'own' };
    const incumbent = this.getByKey(key)?.contact;
    const contactToStore = incumbent === undefined ? this.#arbitrateNewNode(contact) : contact;
    // `k-bucket` reports the outcome of `add` through events, whose handlers set `#lastAddOutcome`.
    this.#lastAddOutcome = undefined;
    this.#buckets.add({
      key,
      id: key,
      prefix: prefixOf(key) | 0,
      bucket,
      contact: contactToStore,
      sent: contact,
      verifiedAt: now,
      failures: 0,
      failedAt: 0,
    });
    // `k-bucket` emits no event if the arbiter keeps the old entry.
    return this.#lastAddOutcome ?? { type: 'kept', incumbent: incumbent as EncodedContact };
  }

  /** Records a response from the node, if the table knows it by this contact. */
  recordResponse(contact: EncodedContact, now: number): void {
    const entry = this.getByKey(contact.key);
    if (entry === undefined || !isEntryOf(entry, contact)) return;
    const shouldMoveToEnd = now - entry.verifiedAt >= MIN_REORDER_INTERVAL_MS;
    entry.verifiedAt = now;
    entry.failures = 0;
    // Adding an entry again moves it to the end of its bucket, as the most recently seen.
    if (shouldMoveToEnd) this.#buckets.add(entry);
  }

  get(id: ContactId): TableEntry | undefined {
    return this.getByKey(keyOfId(id));
  }

  /** Faster than `get`, which must first hash the id into a key. */
  getByKey(key: Key): TableEntry | undefined {
    return this.#buckets.get(key) ?? undefined;
  }

  /** Returns whether the table had an entry for the key. */
  remove(key: Key): boolean {
    const oldSize = this.size;
    this.#buckets.remove(key);
    return this.size < oldSize;
  }

  /** The `count` entries closest to a key, closest first. */
  closest(
    target: Key,
    count: number,
    { doubtful: includesFailing, reach }: ClosestOptions = {},
  ): readonly TableEntry[] {
    const filter = this.#transportFilterFor(reach);
    const closest = new ClosestList<TableEntry>(target, count);
    for (const entry of this.#entries) {
      if (entry.failures > 0 && !includesFailing) continue;
      if (filter === undefined || isDialableWith(filter, entry.contact)) closest.add(entry, entry.prefix);
    }
    return closest.items;
  }

  /** Whether at least `count` healthy entries are closer to `target` than `reference` is. */
  hasCloserEntries(count: number, target: Key, reference: Key, reach?: Reach): boolean {
    if (this.size < count) return false;
    const filter = this.#transportFilterFor(reach);
    const targetPrefix = prefixOf(target);
    const referenceDistance = (prefixOf(reference) ^ targetPrefix) >>> 0;
    let closerCount = 0;
    for (const entry of this.#entries) {
      if (entry.failures > 0) continue;
      // For speed, compare the first 32 bits of the keys, and the rest only on a tie.
      const entryDistance = (entry.prefix ^ targetPrefix) >>> 0;
      if (entryDistance > referenceDistance) continue;
      if (entryDistance === referenceDistance && compareDistance(target, entry.key, reference) >= 0) continue;
      if (filter !== undefined && !isDialableWith(filter, entry.contact)) continue;
      closerCount++;
      if (closerCount === count) return true;
    }
    return false;
  }

  /** The transports to filter the entries by. `undefined` if all entries would pass, which saves testing each. */
  #transportFilterFor(reach: Reach | undefined): Reach | undefined {
    return reach === undefined || this.#transportCounts.areAllWithin(reach) ? undefined : reach;
  }

  /** Whether the table has a node that cannot be dialled with the transports in `reach`. */
  hasNodeOutside(reach: Reach): boolean {
    return !this.#transportCounts.areAllWithin(reach);
  }

  /**
   * The bucket of the furthest of the `count` entries that are closest to us. `undefined` if the table is empty.
   */
  bucketOfNearest(count: number): number | undefined {
    return this.closest(this.#options.own, count, { doubtful: true }).at(-1)?.bucket;
  }

  /** Whether any bucket is full. If so, the table may be missing nodes for lack of room. */
  get hasFullBucket(): boolean {
    const { k } = this.#options;
    return this.size >= k && this.#entries.some(({ bucket }) => this.sizeOf(bucket) >= k);
  }

  sizeOf(bucket: number): number {
    let size = 0;
    for (const entry of this.#entries) if (entry.bucket === bucket) size++;
    return size;
  }

  /** The entries of a bucket, least recently seen first. */
  entriesOf(bucket: number): readonly TableEntry[] {
    return [...this.#buckets.toIterable()].filter((entry) => entry.bucket === bucket);
  }

  /** All entries, unordered. The table must not change during the iteration. */
  entries(): Iterable<TableEntry> {
    return this.#entries.values();
  }

  /** The arbiter for `k-bucket`: chooses between an entry and a newly verified one of the same node. */
  #chooseEntry(incumbent: TableEntry, candidate: TableEntry): TableEntry {
    if (incumbent === candidate) return incumbent;
    const { contact, sent } = incumbent;
    if (isEntryOf(incumbent, candidate.sent)) return { ...candidate, contact, sent };
    const winner = this.#options.arbitrate(incumbent, candidate.sent);
    // A response at a new address does not verify the old one.
    if (winner === contact && !haveSameAddresses(sent, candidate.sent)) return incumbent;
    return { ...candidate, contact: this.#dialableOr(winner, candidate.sent) };
  }

  /** Returns `winner`, the arbiter's result, or `verifiedContact` if `winner` has no address that we can dial. */
  #dialableOr(winner: EncodedContact, verifiedContact: EncodedContact): EncodedContact {
    return this.#options.isDialable(winner) ? winner : verifiedContact;
  }

  /** Passes the contact of a new node through the arbiter, which may change it even without a conflict. */
  #arbitrateNewNode(contact: EncodedContact): EncodedContact {
    return this.#dialableOr(this.#options.arbitrate(undefined, contact), contact);
  }

  #onEntryAdded(entry: TableEntry): void {
    this.#lastAddOutcome = { type: 'added' };
    this.#entries.push(entry);
    this.#transportCounts.add(entry.contact);
  }

  #onEntryUpdated(oldEntry: TableEntry, newEntry: TableEntry): void {
    const hasSameContact = oldEntry.contact === newEntry.contact;
    this.#lastAddOutcome = { type: hasSameContact ? 'touched' : 'updated' };
    // The entry has only moved to the end of its bucket.
    if (oldEntry === newEntry) return;
    this.#entries[this.#entries.indexOf(oldEntry)] = newEntry;
    if (hasSameContact) return;
    this.#transportCounts.remove(oldEntry.contact);
    this.#transportCounts.add(newEntry.contact);
  }

  #onEntryRemoved(entry: TableEntry): void {
    // The list is unordered, so its last entry can fill the gap.
    const last = this.#entries.pop() as TableEntry;
    if (last !== entry) this.#entries[this.#entries.indexOf(entry)] = last;
    this.#transportCounts.remove(entry.contact);
  }
}
