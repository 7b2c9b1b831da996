// The nodes that we know: the routing table, the replacement cache, the hints and the quarantine.
// `node-checks.ts` tests their liveness, `lost-nodes.ts` waits for their return, and `filler.ts` finds more.

import type { TransportInfo } from '../../base/contracts/transport.js';
import { equalBytes } from '../../base/id/bytes.js';
import { closestOf } from '../../base/id/closest-list.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { bucketIndex, compareDistance } from '../../base/id/distance.js';
import { type Key, keyOfId } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import type { Alarm } from '../../base/runtime/alarms.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import { jittered } from '../../base/runtime/random.js';
import { addressesOf, addressKey, haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { isWithin, type Reach } from '../../base/wire/reach.js';
import type { RoutingDeps } from './deps.js';
import { Filler } from './filler.js';
import { healthReport, type RoutingHealth } from './health-report.js';
import { Hints } from './hints.js';
import { LostNodes } from './lost-nodes.js';
import { networkSizeOf } from './network-size.js';
import { type CheckedTable, NodeChecks } from './node-checks.js';
import { Quarantine } from './quarantine.js';
import { RefreshState } from './refresh-state.js';
import { ReplacementCache } from './replacement-cache.js';
import { RoutingTable, type TableEntry } from './routing-table.js';
import { checkIntervalMs, nextToCheck, refreshIntervalMs, TICK_MS } from './schedule.js';

/** How many nodes a lookup asks first. `#hintsFor` uses it to decide which cached nodes are worth asking. */
const FIRST_ASKED = 3;
/** An entry is removed after this many consecutive failures. */
const MAX_FAILURES = 2;
/**
 * If a node dials us and its bucket is full, we verify it only if fewer nodes than this wait for room there.
 */
const REPLACEMENTS_WANTED = 2;
/**
 * A node that dials us is verified at once if its bucket has fewer entries than this. Otherwise it waits for
 * the maintenance that runs once a minute.
 */
const FEW_ENTRIES = 4;
/** A bucket with fewer entries than this counts as nearly empty. */
const NEARLY_EMPTY = 2;
/** A node that has answered within this time is not checked again. */
const FRESH_MS = 60_000;

/** For this long after a node fails, the network may be partitioned, so holders may disagree. */
const CALM_MS = 300_000;

export class Routing implements CheckedTable {
  readonly #deps: RoutingDeps;
  readonly #table: RoutingTable;
  readonly #replacements: ReplacementCache;
  readonly #hints: Hints;
  readonly #quarantine = new Quarantine(undefined, limits.nodeQuarantineMs);
  // The node that last responded at each `addressKey`. This detects a process that restarts with a new id.
  readonly #lastNodeAt = new LatestMap<string, { contact: EncodedContact; answeredAt: number }>(
    limits.residents,
  );
  readonly #checks: NodeChecks;
  readonly #lost: LostNodes;
  readonly #refreshState: RefreshState;
  readonly #filler: Filler;
  /** The cached value of `networkSize`. Reset when a table entry is added, removed, fails or recovers. */
  #networkSize: number | undefined;
  #tick: Alarm | undefined;
  #nextCheck: Alarm | undefined;
  #failedAt = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(deps: RoutingDeps) {
    this.#deps = deps;
    this.#table = new RoutingTable(deps);
    this.#replacements = new ReplacementCache(deps.own);
    this.#hints = new Hints(deps.hintBytes);
    this.#checks = new NodeChecks(deps, this);
    this.#lost = new LostNodes({
      ...deps,
      isWanted: (contact, isRecent) => this.#shouldProbeLost(contact, isRecent),
      probe: (contact) => this.#checks.add(contact),
      // A lost node is back, perhaps after a partition. Ask it for nodes that joined on its side meanwhile.
      onBack: (contact) => void this.#checks.askForNeighbours(contact),
    });
    this.#refreshState = new RefreshState(deps.own);
    this.#filler = new Filler({
      ...deps,
      table: this.#table,
      state: this.#refreshState,
      due: () => this.#dueBuckets(),
      isEligible: (contact) => this.#isCandidate(contact),
    });
  }

  get size(): number {
    return this.#table.size;
  }

  /** Whether the table is empty, and no node is about to enter it. */
  get knowsNobody(): boolean {
    return this.#table.size === 0 && !this.#checks.hasUnverified;
  }

  /** Whether no node has failed within CALM_MS. */
  get hasNoRecentFailure(): boolean {
    return this.#deps.runtime.now() - this.#failedAt >= CALM_MS;
  }

  get hasFullBucket(): boolean {
    return this.#table.hasFullBucket;
  }

  /** An estimate of the number of nodes in the network. */
  get networkSize(): number {
    const { own, k } = this.#deps;
    this.#networkSize ??= networkSizeOf(own, this.closest(own, k), k);
    return this.#networkSize;
  }

  /** Adds a node that has answered at these addresses, and forgets other nodes that were known there. */
  addAt(contact: EncodedContact, addresses: readonly TransportInfo[]): void {
    if (this.#isClosed || !this.#deps.isDialable(contact)) return;
    for (const address of addresses) this.#assignAddress(contact, address);
    this.add(contact);
  }

  /** Adds a node that has proved its id and answered at its address. `contact` comes from the node itself. */
  add(contact: EncodedContact): void {
    if (this.#isClosed || !this.#deps.isDialable(contact)) return;
    this.#quarantine.clear(contact.id);
    const outcome = this.#table.add(contact, this.#deps.runtime.now());
    this.#networkSize = undefined;
    this.#lost.recordResponse(contact);
    if (outcome.type === 'added') this.#deps.events.onAdded(contact);
    // A live entry is never evicted. The newcomer waits until a check finds a dead one.
    if (outcome.type === 'full') {
      this.#replacements.add(contact);
      this.#hints.addVerified(contact, this.#deps.runtime.now());
    } else {
      this.#replacements.remove(contact);
      this.#hints.forget(contact.key);
    }
    if (outcome.type === 'kept') void this.#checks.checkMovedNode(outcome.incumbent, contact);
    this.#tick ??= this.#scheduleTick();
    this.#nextCheck ??= this.#scheduleCheck();
  }

  /**
   * Checks the contact's address, and adds the node if it responds.
   * `isAtAsker`: the address is on the machine that dialled us, so the check is not rate-limited.
   */
  verify(contact: EncodedContact, isAtAsker = false): void {
    if (this.#isClosed || !this.#deps.isDialable(contact)) return;
    // Our check dials the node, which may then check us in turn. To end that cycle, skip an entry that has
    // responded recently, and a node that already waits for room in a full bucket.
    const isKnown = this.known(contact)?.equals(contact) && this.#isFresh(contact);
    const hasToWait = !this.#hasRoomFor(contact.key) && this.#replacements.has(contact);
    if (!isKnown && !hasToWait) this.#checks.addUnverified(contact, isAtAsker);
  }

  /**
   * Handles a node that has dialled us, and decides whether to verify its address now, later or not at all.
   * `isAtAsker`: as in `verify`. `isBeingAsked`: our own request to the node is in flight.
   */
  onDialledBy(contact: EncodedContact, isAtAsker: boolean, isBeingAsked = false): void {
    const bucket = bucketIndex(this.#deps.own, contact.key);
    if (this.#isClosed || bucket === undefined || !this.#deps.isDialable(contact)) return;
    const entry = this.#table.at(contact.key);
    const size = this.#table.sizeOf(bucket);
    const isFull = size >= this.#deps.k;
    // If its bucket has room, a new node usually waits in `#replacements` until the periodic maintenance checks
    // it. A joining node is busy now, and a short-lived one is gone by then.
    const canWait = size >= FEW_ENTRIES && !this.#lost.has(contact);
    if (entry === undefined && !isFull && (canWait || isBeingAsked)) return this.#replacements.add(contact);
    // Verify a new node if its bucket has room, or if too few nodes wait for room there. Verify a known node if it
    // failed its last request, or if its contact has changed.
    const isWanted =
      entry === undefined
        ? !isFull || this.#replacements.countAt(contact.key) < REPLACEMENTS_WANTED
        : entry.failures > 0 || !entry.contact.equals(contact);
    if (isWanted) this.verify(contact, isAtAsker);
  }

  /** Checks the contact's address even if the node is known; see `NodeChecks.addUnverified`. */
  checkAddress(contact: EncodedContact, isAtAsker: boolean): Promise<unknown> | undefined {
    return this.#isClosed ? undefined : this.#checks.addUnverified(contact, isAtAsker);
  }

  /** Resolves when the address checks that are pending now have ended. */
  awaitAddressChecks(): Promise<void> {
    return this.#checks.settled();
  }

  get(id: ContactId): EncodedContact | undefined {
    return this.#table.get(id)?.contact;
  }

  /** Like `get`, but faster, because the contact has its key already. */
  known({ key }: EncodedContact): EncodedContact | undefined {
    return this.#table.at(key)?.contact;
  }

  /** Whether the table lacks the node, and has room for it. */
  couldAdd(contact: EncodedContact): boolean {
    return this.known(contact) === undefined && this.#hasRoomFor(contact.key);
  }

  /** Whether the table has the node under another address. */
  hasOtherAddress(contact: EncodedContact): boolean {
    const known = this.known(contact);
    return known !== undefined && !haveSameAddresses(known, contact);
  }

  /** Caches the contacts that the node `referrer` has listed in a reply, as start nodes for later lookups. */
  addHints(contacts: readonly EncodedContact[], { key: referrer }: EncodedContact): void {
    const { own, runtime, hintBytes } = this.#deps;
    if (hintBytes === 0 || this.#isClosed) return;
    const now = runtime.now();
    for (const contact of contacts)
      if (!equalBytes(contact.key, own) && !this.#quarantine.hasContact(contact, now))
        this.#hints.addUnverified(contact, referrer, now);
  }

  /** Records a response, which resets the failure count of the node's table entry. */
  recordResponse(contact: EncodedContact): void {
    if (this.#table.at(contact.key)?.failures) this.#networkSize = undefined;
    if (!this.#isClosed) this.#table.touch(contact, this.#deps.runtime.now());
  }

  /**
   * Records that a node did not respond at the address in `asked`. MAX_FAILURES in a row remove its table
   * entry, unless the entry has another address. `askedAt` is when the request was sent: requests that were
   * in flight together are treated as one failure.
   */
  recordFailure(asked: EncodedContact, askedAt = this.#deps.runtime.now()): void {
    if (this.#isClosed) return;
    const now = this.#deps.runtime.now();
    this.#failedAt = now;
    this.#quarantine.recordFailure(asked.id, now, asked);
    this.#hints.forget(asked.key);
    const entry = this.#table.at(asked.key);
    if (entry === undefined || this.hasOtherAddress(asked)) return;
    const isAlreadyCounted = entry.failures > 0 && askedAt < entry.failedAt;
    if (isAlreadyCounted) return;
    entry.failedAt = now;
    entry.failures++;
    this.#networkSize = undefined;
    if (entry.failures < MAX_FAILURES) this.#checks.add(entry.contact);
    else {
      this.#lost.add(entry.contact);
      this.remove(asked.id);
      this.#checkOldest(entry);
    }
  }

  /**
   * Called when a dead entry has been removed. Its bucket may hold more dead entries, so if nodes are waiting for
   * room there, this checks the least recently seen entry.
   */
  #checkOldest({ key, bucket }: TableEntry): void {
    const [oldest] = this.#replacements.countAt(key) > 0 ? this.#table.entriesOf(bucket) : [];
    if (oldest !== undefined && !this.#isFresh(oldest.contact)) this.#checks.add(oldest.contact);
  }

  /** Removes a contact that this node is forbidden or unable to dial. The other node is not quarantined. */
  removeUndiallable(contact: EncodedContact): void {
    this.#hints.forget(contact.key);
    if (this.known(contact)?.equals(contact)) this.remove(contact.id);
  }

  /** Whether the node was the last to answer at the address, within the last hour. */
  hasAnsweredAt(address: TransportInfo, contact: EncodedContact): boolean {
    const owner = this.#lastNodeAt.get(addressKey(address));
    return (
      owner?.contact.id === contact.id && this.#deps.runtime.now() < owner.answeredAt + limits.registrationMs
    );
  }

  /** Removes the node from the table, and verifies a waiting node that could take its place. */
  remove(id: ContactId): void {
    const entry = this.#table.get(id);
    if (entry === undefined) return;
    this.#table.remove(entry.key);
    this.#networkSize = undefined;
    this.#deps.events.onRemoved(entry.contact);
    this.#checkReplacement(entry.key);
  }

  /** Removes a node that has said goodbye. An entry of the same id at another address stays. */
  onGoodbye(contact: EncodedContact): void {
    if (this.#isClosed) return;
    const { id, key } = contact;
    this.#checks.drop(contact);
    if (this.hasOtherAddress(contact)) return;
    // Requests that failed when the node hung up may have started a shorter quarantine than a goodbye does.
    this.#quarantine.clear(id);
    this.#quarantine.recordFailure(id, this.#deps.runtime.now(), contact, limits.goodbyeMs);
    this.#hints.forget(key);
    this.#filler.forget(contact);
    this.#lost.forget(contact);
    this.#replacements.remove(contact);
    this.remove(id);
    // If the table is nearly empty, check the remaining neighbours, because their replies list new nodes.
    if (this.size < FEW_ENTRIES)
      for (const entry of this.closest(this.#deps.own, FEW_ENTRIES)) this.#checks.add(entry);
    this.#deps.events.onReplaced(contact);
  }

  /** Queues a liveness check if the node is in the table. */
  checkLiveness(contact: EncodedContact): void {
    const known = this.known(contact);
    if (!this.#isClosed && known !== undefined) this.#checks.add(known);
  }

  /** Removes and quarantines a node that the application has reported as unreachable. */
  unreachable(id: ContactId): void {
    this.#hints.forget(keyOfId(id));
    this.#quarantine.recordFailure(id, this.#deps.runtime.now(), this.get(id));
    this.remove(id);
  }

  /**
   * Extends a failed node's quarantine to `ms` from now. The caller is already probing the node at the
   * addresses of `at`, so lookups need not retry it.
   */
  onProbed(id: ContactId, at: EncodedContact, ms: number): void {
    const now = this.#deps.runtime.now();
    this.#quarantine.prolong(id, at, now, now + ms);
  }

  /** Whether the node has failed or said goodbye at or after `time`. */
  isLostSince({ id }: EncodedContact, time: number): boolean {
    return this.#quarantine.beganSince(id, time);
  }

  /** Whether lookups skip the id. With `contact`, only a failure of exactly that contact counts. */
  isQuarantined(id: ContactId, contact?: EncodedContact): boolean {
    const now = this.#deps.runtime.now();
    return contact === undefined ? this.#quarantine.has(id, now) : this.#quarantine.hasContact(contact, now);
  }

  /**
   * Whether we are too far from the key to be one of its holders: at least `times` × `replicas` nodes are
   * closer to it than we are. With `reach`, only nodes that can be dialled with those transports count.
   */
  isTooFarToHold(key: Key, reach?: Reach, times = 1): boolean {
    const { own, k, replicas = k } = this.#deps;
    return this.#table.areCloser(times * replicas, key, own, reach);
  }

  /** Whether `key`, by default our own, would be among the `count` known nodes closest to the target. */
  isAmongClosest(target: Key, count: number, key = this.#deps.own): boolean {
    return !this.#table.areCloser(count, target, key);
  }

  /** The healthy entries closest to a key, closest first. Replies to other nodes use this list. */
  closest(target: Key, count: number, reach?: Reach): readonly EncodedContact[] {
    return this.#table.closest(target, count, { reach }).map(({ contact }) => contact);
  }

  /** Whether the table has a node that cannot be dialled with the transports in `reach`. */
  hasNodeOutside(reach: Reach): boolean {
    return this.#table.hasNodeOutside(reach);
  }

  /**
   * The nodes that a lookup starts from: the closest healthy entries, plus a few cached nodes from outside
   * the table. If no entry is healthy, entries that failed their last request are used instead.
   */
  start(target: Key, count: number, reach?: Reach): readonly EncodedContact[] {
    const verified = this.closest(target, count, reach);
    if (verified.length === 0)
      return this.#table.closest(target, count, { doubtful: true, reach }).map(({ contact }) => contact);
    const hints = this.#hintsFor(target, verified, reach);
    return hints.length === 0 ? verified : closestOf(target, [...hints, ...verified], count + hints.length);
  }

  /**
   * Cached nodes from outside the table (hints) that are worth asking. `verified` lists table entries, closest
   * first. A hint may be dead, so it is used only if it would rank among the first FIRST_ASKED of that list.
   */
  #hintsFor(target: Key, verified: readonly EncodedContact[], reach?: Reach): readonly EncodedContact[] {
    const now = this.#deps.runtime.now();
    const closerThan = verified[FIRST_ASKED - 1]?.key;
    return this.#hints
      .closest(target, limits.hintsAWalk, now, closerThan)
      .filter((contact) => !this.#quarantine.hasContact(contact, now))
      .filter((contact) => reach === undefined || isWithin(reach, contact));
  }

  /** Records a lookup of `target`, which postpones the next refresh of its bucket. */
  recordLookup(target: Key): void {
    this.#refreshState.recordLookup(target, this.#deps.runtime.now());
  }

  /** Starts to fill all buckets again. Called after this node has looked up its own key. */
  refill(): void {
    this.#refreshState.forgetFilled();
    this.refresh();
  }

  /** Starts to fill the buckets that have room and have seen no recent lookup. */
  refresh(): void {
    if (this.#deps.fillsBuckets && !this.#isClosed && this.#dueBuckets().length > 0) this.#filler.start();
  }

  health(): RoutingHealth {
    return healthReport(this.#table, this.#refreshState, this.#deps.runtime.now());
  }

  /** Whether the node is one of the k healthy entries closest to our own key. */
  isNeighbour({ id }: EncodedContact): boolean {
    return this.closest(this.#deps.own, this.#deps.k).some((other) => other.id === id);
  }

  /**
   * Selects from a reply the nodes that are new to us, can be asked, and would be among the k closest to us.
   */
  newNeighbours(named: readonly EncodedContact[]): readonly EncodedContact[] {
    const { own, k } = this.#deps;
    const furthest = this.closest(own, k)[k - 1];
    const isNear = ({ key }: EncodedContact) => !furthest || compareDistance(own, key, furthest.key) < 0;
    return named.filter((node) => isNear(node) && !equalBytes(node.key, own) && this.#isCandidate(node));
  }

  /** Whether a contact from a reply may be asked: it is dialable, not in the table and not quarantined. */
  #isCandidate(contact: EncodedContact): boolean {
    return (
      this.#table.at(contact.key) === undefined &&
      !this.isQuarantined(contact.id, contact) &&
      this.#deps.isDialable(contact)
    );
  }

  /**
   * Records a failed address check, and tries the next node that waits for the same bucket. `wasAsked`: the
   * request was really sent. `isReplaced`: a node with another id answered at the address.
   */
  addressCheckFailed(contact: EncodedContact, wasAsked: boolean, isReplaced: boolean): void {
    if (isReplaced) this.#lost.forget(contact);
    if (wasAsked) this.#quarantine.recordFailure(contact.id, this.#deps.runtime.now(), contact);
    this.#checkReplacement(contact.key);
  }

  sizes() {
    return {
      table: this.#table.size,
      replacements: this.#replacements.size,
      quarantine: this.#quarantine.size,
      verifications: this.#checks.size,
      lost: this.#lost.size,
      hints: this.#hints.size,
      residents: this.#lastNodeAt.size,
    };
  }

  /** The number of hints that fit into `hintBytes`. */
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
    this.#filler.close();
    this.#lost.close();
    this.#checks.close();
  }

  /** Records that the node responds at this address, and forgets any other node that was known there. */
  #assignAddress(contact: EncodedContact, address: TransportInfo): void {
    const key = addressKey(address);
    const former = this.#lastNodeAt.get(key)?.contact;
    this.#lastNodeAt.set(key, { contact, answeredAt: this.#deps.runtime.now() });
    if (former === undefined || former.id === contact.id) return;
    const entry = this.#table.at(former.key)?.contact ?? former;
    const hasFormerMoved = !addressesOf(entry).some((other) => addressKey(other) === key);
    if (hasFormerMoved) return;
    this.#hints.forget(former.key);
    this.#replacements.remove(former);
    this.#lost.forget(former);
    this.remove(former.id);
    this.#deps.events.onReplaced(former, contact);
  }

  /** The buckets to fill now, furthest first. */
  #dueBuckets(): readonly number[] {
    const { own, k, runtime } = this.#deps;
    const nearest = this.#table.bucketOfNearest(k);
    if (nearest === undefined) return [];
    return this.#refreshState.staleBuckets(nearest, runtime.now(), (bucket) =>
      refreshIntervalMs(own, bucket),
    );
  }

  /**
   * Whether we should probe a node that became unresponsive. If the loss is recent, we do if the node's bucket has
   * room. Later, only the node's closest neighbours keep probing. That is enough for lookups to find it again.
   */
  #shouldProbeLost({ key }: EncodedContact, isRecent: boolean): boolean {
    if (isRecent) return this.#hasRoomFor(key);
    // No lookup passes through a client-only node, so it keeps probing only if it knows nobody else.
    if (this.#deps.isClientOnly()) return this.size === 0;
    // The entries of that bucket are closer to the lost node than we are. With so few, we are a close neighbour.
    return this.#table.sizeOf(bucketIndex(this.#deps.own, key) as number) < NEARLY_EMPTY;
  }

  /** Whether the node has just answered. This saves repeated checks while many nodes join at once. */
  #isFresh({ key }: EncodedContact): boolean {
    const entry = this.#table.at(key);
    return entry !== undefined && entry.verifiedAt > this.#deps.runtime.now() - FRESH_MS;
  }

  /**
   * If the bucket of `key` has room, verifies the newest node that waits for it. If none waits, marks the
   * bucket for a refresh.
   */
  #checkReplacement(key: Key): void {
    const bucket = bucketIndex(this.#deps.own, key);
    if (this.#isClosed || bucket === undefined || !this.#hasRoomFor(key)) return;
    const replacement = this.#replacements.take(key);
    if (replacement === undefined) this.#refreshState.markUnfilled(bucket);
    else this.#checks.add(replacement);
  }

  #hasRoomFor(key: Key): boolean {
    const bucket = bucketIndex(this.#deps.own, key);
    return bucket !== undefined && this.#table.sizeOf(bucket) < this.#deps.k;
  }

  /** Once a minute, refreshes the buckets and verifies waiting nodes whose bucket has room. */
  #scheduleTick(): Alarm {
    return this.#deps.alarms.after(jittered(this.#deps.runtime, TICK_MS, 0.2), () => {
      this.#tick = this.#isClosed ? undefined : this.#scheduleTick();
      this.#deps.events.onTick();
      this.refresh();
      for (const key of this.#replacements.keys()) this.#checkReplacement(key);
    });
  }

  /** Checks the entries one by one, spread evenly over time. */
  #scheduleCheck(): Alarm {
    const { alarms, runtime } = this.#deps;
    return alarms.after(jittered(runtime, checkIntervalMs(this.size), 0.2), () => {
      this.#nextCheck = this.#isClosed ? undefined : this.#scheduleCheck();
      const entry = nextToCheck(this.#table.entries(), runtime.now());
      if (entry !== undefined) this.#checks.add(entry.contact);
    });
  }
}
