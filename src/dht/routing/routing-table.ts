// The nodes that this one knows, each proved by a session. `k-bucket` keeps the buckets (Maymounkov, Mazières 2002, §2.2 and 2.4): at most k
// nodes that share the same number of first bits with the own key. A flat list beside it answers which nodes are closest to a key, exactly:
// the distances of `k-bucket` are doubles, in which two keys can be equally far.

import KBucket from 'k-bucket';
import { ClosestList } from '../../base/id/closest-list.js';
import { bytesOfContactId, type ContactId } from '../../base/id/contact-id.js';
import { bucketIndex, compareDistance } from '../../base/id/distance.js';
import { type Key, keyOf } from '../../base/id/key.js';
import { prefixOf } from '../../base/id/prefix.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { isWithin, KindCounts, type Reach } from './reach.js';

export interface TableEntry {
  readonly key: Key;
  /** The key again, by the name that `k-bucket` wants. */
  readonly id: Key;
  /** Of the key. */
  readonly prefix: number;
  /** The index of its bucket. */
  readonly bucket: number;
  readonly contact: EncodedContact;
  /** When the node last answered. */
  verifiedAt: number;
  /** Requests in a row that it has not answered. */
  failures: number;
  /** When the last of them was noticed. */
  failedAt: number;
}

export interface RoutingTableOptions {
  readonly own: Key;
  /** Entries in a bucket. */
  readonly k: number;
  /** Decides between the contact in the table and one that has just been proved. */
  readonly arbitrate: (incumbent: EncodedContact | undefined, candidate: EncodedContact) => EncodedContact;
  /** Whether the contact has an address that this node can dial: only such are of use here. */
  readonly isDialable: (contact: EncodedContact) => boolean;
}

export interface ClosestOptions {
  /** Also those that left a request unanswered. Default false. */
  readonly doubtful?: boolean;
  /** Only those that a node with this reach can dial. Default all. */
  readonly reach?: Reach | undefined;
}

/** `kept`: the arbiter preferred the contact in the table. `full`: the bucket has no place. */
export type AddOutcome =
  | { readonly type: 'added' | 'updated' | 'touched' | 'own' | 'full' }
  | { readonly type: 'kept'; readonly incumbent: EncodedContact };

/** What is used of `k-bucket`. Its published types want a clock in each entry, which only its own arbiter reads. */
interface Buckets {
  add(entry: TableEntry): unknown;
  get(key: Key): TableEntry | null;
  remove(key: Key): unknown;
  toIterable(): Iterable<TableEntry>;
  on(event: 'added' | 'removed', listener: (entry: TableEntry) => void): unknown;
  on(event: 'updated', listener: (before: TableEntry, after: TableEntry) => void): unknown;
  on(event: 'ping', listener: () => void): unknown;
}

/** An entry that answers again within this time keeps its place in the order of its bucket: to move it costs more than all else. */
const REORDER_MS = 1_000;

export class RoutingTable {
  readonly #own: Key;
  readonly #arbitrate: RoutingTableOptions['arbitrate'];
  readonly #isDialable: RoutingTableOptions['isDialable'];
  readonly #kinds = new KindCounts();
  // Bounded: k entries in each of at most 256 buckets, the one that answered longest ago first.
  readonly #buckets: Buckets;
  // The entries of all buckets, in no order.
  readonly #entries: TableEntry[] = [];
  #outcome: AddOutcome | undefined;

  constructor({ own, k, arbitrate, isDialable }: RoutingTableOptions) {
    this.#own = own;
    this.#arbitrate = arbitrate;
    this.#isDialable = isDialable;
    const options = { localNodeId: own, numberOfNodesPerKBucket: k, numberOfNodesToPing: 1 };
    const arbiter = (incumbent: TableEntry, candidate: TableEntry) => this.#decide(incumbent, candidate);
    this.#buckets = new KBucket({ ...options, arbiter: arbiter as never }) as unknown as Buckets;
    this.#buckets.on('added', (entry) => this.#added(entry));
    this.#buckets.on('updated', (before, after) => this.#updated(before, after));
    this.#buckets.on('removed', (entry) => this.#removed(entry));
    this.#buckets.on('ping', () => {
      this.#outcome = { type: 'full' };
    });
  }

  get size(): number {
    return this.#entries.length;
  }

  /** Adds, updates or freshens the entry of a node that has just proved itself. */
  add(contact: EncodedContact, now: number): AddOutcome {
    const { key } = contact;
    const bucket = bucketIndex(this.#own, key);
    if (bucket === undefined) return { type: 'own' };
    const incumbent = this.at(key)?.contact;
    const accepted =
      incumbent === undefined ? this.#dialable(this.#arbitrate(undefined, contact), contact) : contact;
    this.#outcome = undefined;
    this.#buckets.add({
      key,
      id: key,
      prefix: prefixOf(key),
      bucket,
      contact: accepted,
      verifiedAt: now,
      failures: 0,
      failedAt: 0,
    });
    // Without an event the arbiter has kept the entry.
    return this.#outcome ?? { type: 'kept', incumbent: incumbent as EncodedContact };
  }

  /** The node has answered: its entry is fresh. */
  touch(contact: EncodedContact, now: number): void {
    const entry = this.at(contact.key);
    if (!entry?.contact.equals(contact)) return;
    const isMoved = now - entry.verifiedAt >= REORDER_MS;
    entry.verifiedAt = now;
    entry.failures = 0;
    if (isMoved) this.#buckets.add(entry);
  }

  get(id: ContactId): TableEntry | undefined {
    return this.at(keyOf(bytesOfContactId(id)));
  }

  /** The same by the key, which costs no digest. */
  at(key: Key): TableEntry | undefined {
    return this.#buckets.get(key) ?? undefined;
  }

  remove(key: Key): boolean {
    const { size } = this;
    this.#buckets.remove(key);
    return this.size < size;
  }

  /** The `count` entries closest to a key, closest first. */
  closest(
    target: Key,
    count: number,
    { doubtful = false, reach }: ClosestOptions = {},
  ): readonly TableEntry[] {
    const filter = this.#filterOf(reach);
    const closest = new ClosestList<TableEntry>(target, count);
    for (const entry of this.#entries) {
      if (entry.failures > 0 && !doubtful) continue;
      if (filter === undefined || isWithin(filter, entry.contact)) closest.add(entry, entry.prefix);
    }
    return closest.items;
  }

  /** Whether so many entries are closer to a key than another one is. */
  areCloser(count: number, target: Key, than: Key, reach?: Reach): boolean {
    if (this.size < count) return false;
    const filter = this.#filterOf(reach);
    const prefix = prefixOf(target);
    const distance = (prefixOf(than) ^ prefix) >>> 0;
    let closer = 0;
    for (const entry of this.#entries) {
      const toEntry = (entry.prefix ^ prefix) >>> 0;
      if (toEntry > distance || entry.failures > 0) continue;
      if (toEntry === distance && compareDistance(target, entry.key, than) >= 0) continue;
      if (filter !== undefined && !isWithin(filter, entry.contact)) continue;
      if (++closer === count) return true;
    }
    return false;
  }

  /** `undefined` where all entries are within the reach. */
  #filterOf(reach: Reach | undefined): Reach | undefined {
    return reach === undefined || this.#kinds.areAllWithin(reach) ? undefined : reach;
  }

  /** Whether there are entries outside a reach. */
  isBeyond(reach: Reach): boolean {
    return !this.#kinds.areAllWithin(reach);
  }

  /** The bucket of the last of the `count` entries closest to our own key, or of the furthest entry. */
  bucketOfNearest(count: number): number | undefined {
    return this.closest(this.#own, count, { doubtful: true }).at(-1)?.bucket;
  }

  /** Entries in a bucket. */
  sizeOf(bucket: number): number {
    let size = 0;
    for (const entry of this.#entries) if (entry.bucket === bucket) size++;
    return size;
  }

  /** The entries of a bucket, the one that answered longest ago first. */
  entriesOf(bucket: number): readonly TableEntry[] {
    return [...this.#buckets.toIterable()].filter((entry) => entry.bucket === bucket);
  }

  /** In no order. Not a copy: the table must not change meanwhile. */
  entries(): Iterable<TableEntry> {
    return this.#entries.values();
  }

  /** The entry that stands, of one in the table and one with the contact that the node has just proved. */
  #decide(incumbent: TableEntry, candidate: TableEntry): TableEntry {
    if (incumbent === candidate) return incumbent;
    const [stored, latest] = [incumbent.contact, candidate.contact];
    if (stored.equals(latest)) return { ...candidate, contact: stored };
    // At one address the node speaks for itself, and its latest word stands. Of two addresses the arbiter chooses.
    const winner = haveSameAddresses(stored, latest) ? latest : this.#arbitrate(stored, latest);
    return winner === stored ? incumbent : { ...candidate, contact: this.#dialable(winner, latest) };
  }

  /** A merged contact that cannot be dialled is good data about a set, and no node: the one that has proved itself stays. */
  #dialable(winner: EncodedContact, proved: EncodedContact): EncodedContact {
    return this.#isDialable(winner) ? winner : proved;
  }

  #added(entry: TableEntry): void {
    this.#outcome = { type: 'added' };
    this.#entries.push(entry);
    this.#kinds.add(entry.contact);
  }

  #updated(before: TableEntry, after: TableEntry): void {
    const isSame = before.contact === after.contact;
    this.#outcome = { type: isSame ? 'touched' : 'updated' };
    if (before === after) return;
    this.#entries[this.#entries.indexOf(before)] = after;
    if (isSame) return;
    this.#kinds.remove(before.contact);
    this.#kinds.add(after.contact);
  }

  #removed(entry: TableEntry): void {
    const last = this.#entries.pop() as TableEntry;
    if (last !== entry) this.#entries[this.#entries.indexOf(entry)] = last;
    this.#kinds.remove(entry.contact);
  }
}
