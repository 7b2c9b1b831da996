// The nodes that this one knows: the table, the nodes that wait for a place in it, hints beyond it, and nodes that have failed. `node-checks.ts`
// asks whether they are there, `bucket-bucketRefresh.ts` looks for more.

import type { TransportInfo } from '../../base/contracts/transport.js';
import { equalBytes } from '../../base/id/bytes.js';
import { closestOf } from '../../base/id/closest-list.js';
import { bytesOfContactId, type ContactId } from '../../base/id/contact-id.js';
import { bucketIndex } from '../../base/id/distance.js';
import { type Key, keyOf } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import type { Alarm } from '../../base/runtime/alarms.js';
import { jittered } from '../../base/runtime/random.js';
import { addressesOf, addressKey, haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { AddressOwners } from './address-owners.js';
import { BucketRefresh } from './bucket-refresh.js';
import type { RoutingHealth } from './health-report.js';
import { Hints } from './hints.js';
import { NetworkSize } from './network-size.js';
import { type CheckedTable, NodeChecks } from './node-checks.js';
import type { RoutingParts } from './parts.js';
import { Quarantine } from './quarantine.js';
import { isWithin, type Reach } from './reach.js';
import { ReplacementCache } from './replacement-cache.js';
import { RoutingTable, type TableEntry } from './routing-table.js';
import { checkIntervalMs, nextToCheck, TICK_MS } from './schedule.js';

/** How many nodes a walk asks first. A hint must be closer than the last of them. */
const FIRST_ASKED = 3;
/** Failures in a row that cost an entry its place. */
const MAX_FAILURES = 2;
/** How many newcomers should wait at a full bucket. */
const REPLACEMENTS_WANTED = 2;
/** A bucket with fewer entries gets new ones at once. Others can wait. */
const FEW_ENTRIES = 4;
/** A node that answered within this time is not asked again. */
const FRESH_MS = 60_000;

/** How long after the failure of a node holders may be cut off from each other, and have different contacts. */
const CALM_MS = 300_000;

export class Routing implements CheckedTable {
  readonly #parts: RoutingParts;
  readonly #table: RoutingTable;
  readonly #replacements: ReplacementCache;
  readonly #hints: Hints;
  readonly #quarantine = new Quarantine();
  readonly #owners = new AddressOwners();
  readonly #checks: NodeChecks;
  readonly #bucketRefresh: BucketRefresh;
  readonly #networkSize: NetworkSize;
  #tick: Alarm | undefined;
  #nextCheck: Alarm | undefined;
  #failedAt = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(parts: RoutingParts) {
    this.#parts = parts;
    this.#table = new RoutingTable(parts);
    this.#replacements = new ReplacementCache(parts.own);
    this.#hints = new Hints(parts.hintBytes);
    this.#networkSize = new NetworkSize({
      ...parts,
      now: () => parts.runtime.now(),
      closest: () => this.closest(parts.own, parts.k).map(({ key }) => key),
    });
    this.#checks = new NodeChecks(parts, this);
    this.#bucketRefresh = new BucketRefresh({
      ...parts,
      table: this.#table,
      isEligible: (contact) => this.isCandidate(contact),
      isQuarantined: (contact) => this.isQuarantined(contact.id, contact),
    });
  }

  get size(): number {
    return this.#table.size;
  }

  /** Whether no node has failed for some minutes. */
  get isCalm(): boolean {
    return this.#parts.runtime.now() - this.#failedAt >= CALM_MS;
  }

  /** An estimate of the number of nodes in the network. */
  get networkSize(): number {
    return this.#networkSize.size;
  }

  /** A node has answered at these addresses of its contact. Other nodes that were known there are forgotten. */
  addAt(contact: EncodedContact, addresses: readonly TransportInfo[]): void {
    if (this.#isClosed || !this.#parts.isDialable(contact)) return;
    for (const address of addresses) this.#claimAddress(contact, address);
    this.add(contact);
  }

  /** The node has proved its id, and has answered at an address of its contact. `contact`: as the node itself gives it. */
  add(contact: EncodedContact): void {
    if (this.#isClosed || !this.#parts.isDialable(contact)) return;
    this.#quarantine.clear(contact.id);
    const outcome = this.#table.add(contact, this.#parts.runtime.now());
    if (outcome.type === 'added') this.#parts.events.onAdded(contact);
    // An entry that lives is never evicted: the newcomer waits until the upkeep finds one dead.
    if (outcome.type === 'full') {
      this.#replacements.add(contact);
      this.#hints.answered(contact, this.#parts.runtime.now());
    } else {
      this.#replacements.remove(contact);
      this.#hints.forget(contact.key);
    }
    if (outcome.type === 'kept') void this.#checks.contest(outcome.incumbent, contact);
    this.#tick ??= this.#scheduleTick();
    this.#nextCheck ??= this.#scheduleCheck();
  }

  /**
   * A contact was named by its own node or by the application. Asks the node at that address before it enters the table. Nodes that answered a
   * moment ago, or wait for a place, are not asked: they may dial this node to verify it, and two nodes would dial each other without end.
   * `isAtAsker`: the contact names the host that has dialled this node.
   */
  verify(contact: EncodedContact, isAtAsker = false): void {
    if (this.#isClosed || !this.#parts.isDialable(contact)) return;
    const isKnown = this.known(contact)?.equals(contact) && this.#isFresh(contact);
    const hasToWait = !this.#hasRoomFor(contact.key) && this.#replacements.has(contact);
    // While it is being asked, it may dial this node for the same reason.
    if (!isKnown && !hasToWait && !this.#checks.isClaimPending(contact))
      this.#checks.addClaim(contact, isAtAsker);
  }

  /**
   * A node has dialled this one. Asks it at its address if it could be of use in the table: it is no healthy entry yet, and its bucket has room
   * or too few nodes that wait. If the bucket has room but some entries already, the node is asked at a later tick: joining nodes are busy,
   * and visitors are gone by then. `isAtAsker`: as for `verify`. `isBeingAsked`: this node already waits for its answer.
   */
  called(contact: EncodedContact, isAtAsker: boolean, isBeingAsked = false): void {
    const bucket = bucketIndex(this.#parts.own, contact.key);
    if (this.#isClosed || bucket === undefined || !this.#parts.isDialable(contact)) return;
    const entry = this.#table.at(contact.key);
    const size = this.#table.sizeOf(bucket);
    const isFull = size >= this.#parts.k;
    if (entry === undefined && !isFull && (size >= FEW_ENTRIES || isBeingAsked))
      return this.#replacements.add(contact);
    const isWanted =
      entry === undefined
        ? !isFull || this.#replacements.countAt(contact.key) < REPLACEMENTS_WANTED
        : entry.failures > 0 || !entry.contact.equals(contact);
    if (isWanted) this.verify(contact, isAtAsker);
  }

  /**
   * Asks a node at its address, whether it is known or not. Resolves to the fault where it does not answer there. `undefined` when there
   * is too much to do. `isAtAsker`: as for `verify`.
   */
  askAtAddress(contact: EncodedContact, isAtAsker: boolean): Promise<unknown> | undefined {
    return this.#isClosed ? undefined : this.#checks.addClaim(contact, isAtAsker);
  }

  /** Resolves once the nodes that are being verified now have answered, or have not. */
  settled(): Promise<void> {
    return this.#checks.settled();
  }

  get(id: ContactId): EncodedContact | undefined {
    return this.#table.get(id)?.contact;
  }

  /** The entry of the contact's node. Faster than `get`, since the contact remembers its key. */
  known({ key }: EncodedContact): EncodedContact | undefined {
    return this.#table.at(key)?.contact;
  }

  /** Whether the table has the node under another address. */
  isElsewhere(contact: EncodedContact): boolean {
    const known = this.known(contact);
    return known !== undefined && !haveSameAddresses(known, contact);
  }

  /** An asked node has named these contacts. They become hints, from which later walks may start. */
  heard(contacts: readonly EncodedContact[], { key: referrer }: EncodedContact): void {
    const { own, runtime, hintBytes } = this.#parts;
    if (hintBytes === 0 || this.#isClosed) return;
    const now = runtime.now();
    for (const contact of contacts)
      if (!equalBytes(contact.key, own) && !this.#quarantine.holdsContact(contact, now))
        this.#hints.heard(contact, referrer, now);
  }

  /** A node has answered a request. */
  answered(contact: EncodedContact): void {
    if (!this.#isClosed) this.#table.touch(contact, this.#parts.runtime.now());
  }

  /**
   * A node did not answer. `asked`: the contact that was dialled. The entry counts the failure only if it has the same address. `askedAt`:
   * requests that were in flight together count as one failure.
   */
  failed(
    id: ContactId,
    asked: EncodedContact | undefined = this.get(id),
    askedAt = this.#parts.runtime.now(),
  ): void {
    if (this.#isClosed) return;
    const now = this.#parts.runtime.now();
    this.#failedAt = now;
    this.#quarantine.strike(id, now, asked);
    if (asked !== undefined) this.#hints.forget(asked.key);
    const entry = asked === undefined ? undefined : this.#table.at(asked.key);
    if (entry === undefined || asked === undefined || this.isElsewhere(asked)) return;
    if (entry.failures > 0 && askedAt < entry.failedAt) return;
    entry.failedAt = now;
    entry.failures++;
    if (entry.failures < MAX_FAILURES) this.#checks.add(entry.contact);
    else {
      this.remove(id);
      this.#checkOldest(entry);
    }
  }

  /** After a dead entry, checks the oldest one of the same bucket if nodes wait for a place there. */
  #checkOldest({ key, bucket }: TableEntry): void {
    const [oldest] = this.#replacements.countAt(key) > 0 ? this.#table.entriesOf(bucket) : [];
    if (oldest !== undefined && !this.#isFresh(oldest.contact)) this.#checks.add(oldest.contact);
  }

  /** This node may not, or cannot, dial the contact. It is not named to others, and does not count as failed. */
  denied(contact: EncodedContact): void {
    this.#hints.forget(contact.key);
    if (this.known(contact)?.equals(contact)) this.remove(contact.id);
  }

  /** Whether the node was the last to answer at the address, an hour ago or less. */
  hasAnsweredAt(address: TransportInfo, contact: EncodedContact): boolean {
    return this.#owners.isAt(addressKey(address), contact, this.#parts.runtime.now());
  }

  /** Removes the node from the table. A node that waits for the place is asked next. */
  remove(id: ContactId): void {
    const entry = this.#table.get(id);
    if (entry === undefined) return;
    this.#table.remove(entry.key);
    this.#parts.events.onRemoved(entry.contact);
    this.#promote(entry.key);
  }

  /** The node has said goodbye. It is no longer named to others; an entry of the same id at another address stays. */
  left(contact: EncodedContact): void {
    if (this.#isClosed) return;
    const { id, key } = contact;
    this.#checks.drop(contact);
    if (this.isElsewhere(contact)) return;
    // Requests that ended with the session have counted as a failure, whose quarantine is shorter.
    this.#quarantine.clear(id);
    this.#quarantine.strike(id, this.#parts.runtime.now(), contact, limits.goodbyeMs);
    this.#hints.forget(key);
    this.#bucketRefresh.forget(contact);
    this.#replacements.remove(contact);
    this.remove(id);
    // With so few left, the next to go could be the last. Checks of neighbours bring others.
    if (this.size < FEW_ENTRIES)
      for (const entry of this.closest(this.#parts.own, FEW_ENTRIES)) this.#checks.add(entry);
    this.#parts.events.onReplaced(contact);
  }

  /** Asks an entry whether it is still there. */
  doubt(contact: EncodedContact): void {
    const known = this.known(contact);
    if (!this.#isClosed && known !== undefined) this.#checks.add(known);
  }

  /** The application says that the contact does not work. */
  unreachable(id: ContactId): void {
    this.#hints.forget(keyOf(bytesOfContactId(id)));
    this.#quarantine.strike(id, this.#parts.runtime.now(), this.get(id));
    this.remove(id);
  }

  /** Whether a node failed a short while ago. `contact`: only failures at its address; the node may answer at another one. */
  isQuarantined(id: ContactId, contact?: EncodedContact): boolean {
    const now = this.#parts.runtime.now();
    return contact === undefined
      ? this.#quarantine.holds(id, now)
      : this.#quarantine.holdsContact(contact, now);
  }

  /**
   * Whether k nodes are known that are closer to the key than this one, and will hold its contacts. `reach`: counts only nodes that the
   * announcing node can dial.
   */
  isTooFarToHold(key: Key, reach?: Reach): boolean {
    const { own, k } = this.#parts;
    return this.#table.areCloser(k, key, own, reach);
  }

  /** The verified nodes closest to a key, closest first, as other nodes are told them. `reach`: only nodes within it. */
  closest(target: Key, count: number, reach?: Reach): readonly EncodedContact[] {
    return this.#table.closest(target, count, { reach }).map(({ contact }) => contact);
  }

  /** Whether nodes are known that a node with the reach cannot dial. */
  isBeyond(reach: Reach): boolean {
    return this.#table.isBeyond(reach);
  }

  /** The nodes from which a walk starts: `closest` and a few hints. Entries that have failed, if there are no others. */
  start(target: Key, count: number, reach?: Reach): readonly EncodedContact[] {
    const verified = this.closest(target, count, reach);
    if (verified.length === 0)
      return this.#table.closest(target, count, { doubtful: true, reach }).map(({ contact }) => contact);
    const hints = this.#hintsFor(target, verified, reach);
    return hints.length === 0 ? verified : closestOf(target, [...hints, ...verified], count + hints.length);
  }

  /** Only hints closer than the nodes that a walk asks first anyway: those nodes have answered, and a hint may be wrong. */
  #hintsFor(target: Key, verified: readonly EncodedContact[], reach?: Reach): readonly EncodedContact[] {
    const now = this.#parts.runtime.now();
    const bar = verified[FIRST_ASKED - 1]?.key;
    return this.#hints
      .closest(target, limits.hintsAWalk, now, bar)
      .filter((contact) => !this.#quarantine.holdsContact(contact, now))
      .filter((contact) => reach === undefined || isWithin(reach, contact));
  }

  /** A lookup has walked towards `target`: its bucket is fresh. */
  lookedUp(target: Key): void {
    this.#bucketRefresh.lookedUp(target);
  }

  /** This node reaches the network again: walks home and fills its buckets anew. */
  joined(): Promise<void> {
    return this.#bucketRefresh.joined(this.#quarantine.lastUntil(this.#parts.runtime.now()));
  }

  /** Walks home and fills buckets, as far as that is due. */
  refresh(): Promise<void> {
    return this.#bucketRefresh.refresh();
  }

  health(): RoutingHealth {
    return this.#bucketRefresh.health();
  }

  /** Whether a contact that another node has named may be asked: it is no entry, and did not fail lately. */
  isCandidate(contact: EncodedContact): boolean {
    return (
      this.#table.at(contact.key) === undefined &&
      !this.isQuarantined(contact.id, contact) &&
      this.#parts.isDialable(contact)
    );
  }

  /** A node did not answer at the address that was named for it. `wasAsked`: false where this node did not get to ask. */
  claimFailed(contact: EncodedContact, wasAsked: boolean): void {
    if (wasAsked) this.#quarantine.strike(contact.id, this.#parts.runtime.now(), contact);
    this.#promote(contact.key);
  }

  /** How much each collection holds. */
  sizes() {
    return {
      table: this.#table.size,
      replacements: this.#replacements.size,
      quarantine: this.#quarantine.size,
      verifications: this.#checks.size,
      hints: this.#hints.size,
      residents: this.#owners.size,
    };
  }

  /** The most hints that `hintBytes` has room for. */
  get maxHints(): number {
    return this.#hints.maxSize;
  }

  *contacts(): Iterable<EncodedContact> {
    for (const { contact } of this.#table.entries()) yield contact;
  }

  close(): void {
    this.#isClosed = true;
    this.#tick?.cancel();
    this.#nextCheck?.cancel();
    this.#bucketRefresh.close();
    this.#checks.close();
  }

  #claimAddress(contact: EncodedContact, address: TransportInfo): void {
    const key = addressKey(address);
    const former = this.#owners.answered(key, contact, this.#parts.runtime.now());
    if (former === undefined) return;
    const entry = this.#table.at(former.key)?.contact ?? former;
    // The former node has moved, and the table has its new address.
    if (!addressesOf(entry).some((other) => addressKey(other) === key)) return;
    this.#hints.forget(former.key);
    this.#replacements.remove(former);
    this.remove(former.id);
    this.#parts.events.onReplaced(former, contact);
  }

  /** Whether the node answered a moment ago. Without this, a crowd that joins through this node would have it asked without end. */
  #isFresh({ key }: EncodedContact): boolean {
    const entry = this.#table.at(key);
    return entry !== undefined && entry.verifiedAt > this.#parts.runtime.now() - FRESH_MS;
  }

  /** If the bucket of `key` has room, checks the newest node that waits for it. */
  #promote(key: Key): void {
    const bucket = bucketIndex(this.#parts.own, key);
    if (this.#isClosed || bucket === undefined || !this.#hasRoomFor(key)) return;
    const replacement = this.#replacements.take(key);
    if (replacement === undefined) this.#bucketRefresh.lost(bucket);
    else this.#checks.add(replacement);
  }

  #hasRoomFor(key: Key): boolean {
    const bucket = bucketIndex(this.#parts.own, key);
    return bucket !== undefined && this.#table.sizeOf(bucket) < this.#parts.k;
  }

  /** Once a minute: refreshes the buckets, and checks waiting nodes for which there is room. */
  #scheduleTick(): Alarm {
    return this.#parts.alarms.after(jittered(this.#parts.runtime, TICK_MS, 0.2), () => {
      this.#tick = this.#isClosed ? undefined : this.#scheduleTick();
      this.#parts.events.onTick();
      void this.refresh();
      for (const key of this.#replacements.keys()) this.#promote(key);
    });
  }

  /** Checks the entries one after the other, spread evenly over time. */
  #scheduleCheck(): Alarm {
    const { alarms, runtime } = this.#parts;
    return alarms.after(jittered(runtime, checkIntervalMs(this.size), 0.2), () => {
      this.#nextCheck = this.#isClosed ? undefined : this.#scheduleCheck();
      const entry = nextToCheck(this.#table.entries(), runtime.now());
      if (entry !== undefined) this.#checks.add(entry.contact);
    });
  }
}
