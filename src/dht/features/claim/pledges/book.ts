// A host's names with one lease, and from when the pledges let it own each. See `rules.ts`.
//
// A name is *wanted* from its ballot on, and *owned* once a quorum has pledged it. `leases.ts` renews the book, and ends the
// claims that have run out. All times here include sleeps of the machine.
//
// Invariant: an owned name's lease runs from the later of the book's `start` and the name's own, and each of these was a
// result of `leaseStartOf` for keepers that had the name. The shared one lets a renewal skip the single names.

import type { ContactId } from '../../../../base/id/contact-id.js';
import { keyOf } from '../../../../base/id/key.js';
import type { Alarm, Alarms } from '../../../../base/runtime/alarms.js';
import type { ElapsedClock } from '../../../../base/runtime/elapsed-clock.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { Pledged, Token } from '../../../../base/wire/messages.js';
import { NO_EDITION, TOKEN_BYTES, tokenOf } from '../../../../base/wire/pledge-parts.js';
import type { LeaseTerms } from '../owner/lease-terms.js';
import { BookRequests, type BookRequestsDeps } from './book-requests.js';
import type { Changes, Keeper } from './keeper.js';
import { Keepers, type KeepersDeps } from './keepers.js';
import type { Ledger } from './ledger.js';
import { leaseEndOf, leaseStartOf, NEVER, type Receipt, type Terms } from './rules.js';
import type { GroupTerms } from './terms.js';

export interface BookDeps extends KeepersDeps, BookRequestsDeps {
  readonly alarms: Alarms;
  readonly elapsed: ElapsedClock;
  readonly groupTerms: Pick<GroupTerms, 'current' | 'hasDifferingPeers'> | undefined;
  readonly ledger: Pick<Ledger, 'apply'> | undefined;
}

interface Owned {
  readonly id: ContactId;
  start: number;
}

/** While claims wait, all nodes are asked again after pauses that double between these two. */
const FIRST_PAUSE_MS = 25;
const LAST_PAUSE_MS = 800;
const REMOVAL_RETRY_MS = 2_000;
/** A claim begins only with this much of its lease left, so that it has the time to renew. */
const LEAST_FRACTION_LEFT = 0.25;
/** The shared start may lag by this fraction of the lease before single names are worth a look. */
const LAG_FRACTION = 0.1;

export class Book {
  readonly lease: LeaseTerms;
  /** No owned name's lease runs from before this time. */
  start = NEVER;
  /** Called after each receipt. */
  onReceipt: (() => void) | undefined;
  readonly #deps: BookDeps;
  readonly #keepers: Keepers;
  readonly #requests: BookRequests;
  // One entry for each claim, running or won.
  readonly #wanted = new Set<Token>();
  readonly #owned = new Map<Token, Owned>();
  readonly #waiters = new Map<Token, { isDone(): boolean; resolve(): void }>();
  #lastNumber = 0;
  #pauseMs = FIRST_PAUSE_MS;
  #retry: Alarm | undefined;
  #removalRetry: Alarm | undefined;
  #removalRetriesLeft = 0;
  #hasEnded = false;

  constructor(deps: BookDeps, lease: LeaseTerms) {
    this.#deps = deps;
    this.lease = lease;
    this.#requests = new BookRequests(deps);
    const secret = deps.options.runtime.randomBytes(TOKEN_BYTES);
    this.#keepers = new Keepers(deps, {
      now: () => deps.elapsed.now(),
      tokenAt: ({ key }) => tokenOf(keyOf(Uint8Array.of(...secret, ...key))),
      names: () => [...this.#wanted, ...this.#owned.keys()],
      isOwned: (name) => this.#owned.has(name),
      request: (node, changes) => this.#request(node, changes),
      onReceipt: () => {
        for (const { isDone, resolve } of this.#waiters.values()) if (isDone()) resolve();
        this.onReceipt?.();
      },
    });
  }

  get isEmpty(): boolean {
    return this.#wanted.size + this.#owned.size === 0;
  }

  get terms(): Terms {
    return this.#deps.groupTerms?.current as Terms;
  }

  // Claiming

  /** Asks for pledges of the name. Returns false if the book has it already. */
  want(name: Token, atNodes: 'enough' | 'all'): boolean {
    if (this.#hasEnded || this.#wanted.has(name) || this.#owned.has(name)) return false;
    this.#wanted.add(name);
    this.#keepers.fill(this.terms.quorum, atNodes);
    for (const keeper of this.#keepers.all) keeper.add(name);
    return true;
  }

  isPledged(wantedName: Token): boolean {
    return this.#startOfNew(wantedName) > NEVER;
  }

  /** For how long no quorum is both old and free to pledge the wanted name. Infinite until that many nodes have responded. */
  refusalMsOf(name: Token): number {
    return this.#msUntilQuorum((keeper) => Math.max(keeper.freeAt(name), this.#oldAt(keeper)));
  }

  /** Whether a quorum may still pledge the wanted name now, if the nodes that have not responded yet do. */
  mayBePledged(name: Token): boolean {
    const now = this.#deps.elapsed.now();
    const mayPledge = (keeper: Keeper) =>
      keeper.freeAt(name) === Infinity
        ? !keeper.hasFailed
        : !keeper.lacks(name) && this.#oldAt(keeper) <= now;
    return this.#keepers.all.filter(mayPledge).length >= this.terms.quorum;
  }

  /** For how long fewer nodes than a quorum are old enough for a new claim. Infinite until that many have responded. */
  get youthMs(): number {
    return this.#msUntilQuorum((keeper) => this.#oldAt(keeper));
  }

  #oldAt({ receipt, hasFailed }: Keeper): number {
    return receipt && !hasFailed ? receipt.receivedAt + this.terms.maxLeaseMs - receipt.listenedMs : Infinity;
  }

  /** For how long a quorum has been old enough. Infinite unless it is known to be. */
  get maturityMs(): number {
    const ms = this.#deps.elapsed.now() - this.#timeOfQuorum((keeper) => this.#oldAt(keeper));
    return ms >= 0 ? ms : Infinity;
  }

  #msUntilQuorum(timeOf: (keeper: Keeper) => number): number {
    return Math.max(0, this.#timeOfQuorum(timeOf) - this.#deps.elapsed.now());
  }

  #timeOfQuorum(timeOf: (keeper: Keeper) => number): number {
    const times = this.#keepers.all.map(timeOf).sort((a, b) => (a < b ? -1 : 1));
    return times[this.terms.quorum - 1] ?? Infinity;
  }

  /** How long ago another book has expired, as far as the nodes have said when they discarded it. */
  get msSinceExpiry(): number {
    const now = this.#deps.elapsed.now();
    const times = this.#keepers.all.flatMap(({ receipt }) =>
      receipt && receipt.countedMs < receipt.listenedMs ? now - receipt.receivedAt + receipt.countedMs : [],
    );
    return Math.min(...times);
  }

  /** Keeps asking for the wanted name, until `isDone` holds after a receipt, or for this long. */
  async askUntil(name: Token, isDone: () => boolean, ms: number): Promise<void> {
    let alarm: Alarm | undefined;
    await new Promise<void>((resolve) => {
      this.#waiters.set(name, { isDone, resolve });
      alarm = this.#deps.alarms.after(ms, resolve);
      this.#retry ??= this.#retryLater();
    });
    alarm?.cancel();
    this.#waiters.delete(name);
    if (this.#waiters.size === 0) this.#stopRetrying();
  }

  /** Starts the lease of a wanted name, if a quorum pledges it. */
  own(name: Token, id: ContactId): boolean {
    const start = this.#startOfNew(name);
    if (start === NEVER) return false;
    if (this.#owned.size === 0) this.start = start;
    this.#wanted.delete(name);
    this.#owned.set(name, { id, start });
    return true;
  }

  /** Gives up a wanted or owned name. */
  remove(name: Token): void {
    if (!this.#wanted.delete(name) && !this.#owned.delete(name)) return;
    this.#waiters.get(name)?.resolve();
    for (const keeper of this.#keepers.all) keeper.remove(name);
    this.#removalRetriesLeft = Math.ceil(this.lease.leaseMs / REMOVAL_RETRY_MS);
    this.#retryRemovalsLater();
  }

  /** Until a node has heard of a removal, it keeps the next owner waiting. An empty book has no renewal to carry it. */
  #retryRemovalsLater(): void {
    this.#removalRetry ??= this.#deps.alarms.after(REMOVAL_RETRY_MS, () => {
      this.#removalRetry = undefined;
      const behind = this.#keepers.all.filter(({ hasRemovals }) => hasRemovals);
      for (const keeper of behind) if (keeper.hasFailed) keeper.renew();
      if (behind.length > 0 && --this.#removalRetriesLeft > 0) this.#retryRemovalsLater();
    });
  }

  /** Whether so many nodes refuse this book's lease, or have no room, that no new name can get a quorum. */
  get isTurnedAway(): boolean {
    const keepers = this.#keepers.all;
    // A node also ignores a request that was overtaken. It refuses the lease only if its `maxLeaseMs` differs.
    const mayRefuseLease = this.#deps.groupTerms?.hasDifferingPeers;
    const refusing = keepers.filter(
      ({ response }) => response?.isFull || (mayRefuseLease && response?.edition === NO_EDITION),
    );
    return refusing.length > 0 && keepers.length - refusing.length < this.terms.quorum;
  }

  whyNotPledged(name: Token): string {
    const { quorum, maxLeaseMs } = this.terms;
    const keepers = this.#keepers.all;
    if (keepers.some((keeper) => keeper.response?.isFull && keeper.lacks(name)))
      return 'nodes have no room for its pledge: raise their heldBytes';
    if (keepers.some((keeper) => keeper.hasRefused(name))) return 'it is still pledged to another process';
    if (this.isTurnedAway)
      return `nodes refuse a lease of ${this.lease.leaseMs} ms: raise their maxLeaseMs first`;
    if (keepers.filter(({ hasFailed, receipt }) => receipt && !hasFailed).length < quorum)
      return `fewer nodes respond than quorum: ${quorum}`;
    const origin = maxLeaseMs === this.#deps.options.maxLeaseMs ? '' : ' (raised by a peer)';
    return `fewer nodes than quorum: ${quorum} have listened for maxLeaseMs: ${maxLeaseMs}${origin}`;
  }

  /** NEVER unless the wanted name could be owned now. */
  #startOfNew(name: Token): number {
    if (!this.#wanted.has(name)) return NEVER;
    const start = this.#startAt((keeper) => !keeper.lacks(name), NEVER);
    // The book's start will apply to this name too, so its pledges must reach that far.
    const isBehindBook = this.#owned.size > 0 && start < this.start;
    const leftMs = leaseEndOf(start, this.lease.leaseMs) - this.#deps.elapsed.now();
    return isBehindBook || leftMs < LEAST_FRACTION_LEFT * this.lease.leaseMs ? NEVER : start;
  }

  /** Asks again when a refusal ends or a node comes of age. A rival may give up sooner, hence the growing pauses. */
  #retryLater(): Alarm {
    const now = this.#deps.elapsed.now();
    const changesInMs = this.#keepers.all.flatMap(({ response, receipt }) => {
      if (response === undefined || receipt === undefined) return [];
      const waitMs = Math.max(response.refusedMs, this.terms.maxLeaseMs - response.listenedMs);
      return waitMs > 0 && receipt.receivedAt + waitMs > now ? receipt.receivedAt + waitMs - now : [];
    });
    const changeMs = Math.min(...changesInMs) + FIRST_PAUSE_MS;
    const ms = Math.min(changeMs, this.#pauseMs);
    this.#pauseMs = ms === changeMs ? FIRST_PAUSE_MS : Math.min(2 * this.#pauseMs, LAST_PAUSE_MS);
    return this.#deps.alarms.after(ms, () => {
      this.renew('all');
      this.#retry = this.#retryLater();
    });
  }

  #stopRetrying(): void {
    this.#retry?.cancel();
    this.#retry = undefined;
    this.#pauseMs = FIRST_PAUSE_MS;
  }

  // Owning

  /** Whether the name's lease is running. */
  holds(name: Token): boolean {
    const owned = this.#owned.get(name);
    return owned !== undefined && this.#deps.elapsed.now() < this.#endOf(owned);
  }

  renew(which: 'enough' | 'all'): void {
    const { quorum } = this.terms;
    if (which === 'enough' && this.#waiters.size === 0) this.#keepers.trim(quorum, this.#owned);
    this.#keepers.fill(quorum, which);
    this.#keepers.seekSpares(quorum);
    this.#requests.repeatStuck();
    for (const keeper of this.#keepers.all) keeper.renew();
  }

  /** Whether a quorum may still have pledges that have had no break since the book's lease ran. */
  get mayResume(): boolean {
    const runsUntil = leaseEndOf(this.start, this.lease.leaseMs);
    const unbroken = this.#keepers.all.filter(({ receipt }) => receipt && receipt.unbrokenSince < runsUntil);
    return unbroken.length >= this.terms.quorum;
  }

  /** Extends the leases by the latest receipts. */
  advance(): void {
    const runsUntil = leaseEndOf(this.start, this.lease.leaseMs);
    const incomplete = this.#keepers.all.filter((keeper) => keeper.lacksAnyOf(this.#owned));
    this.start = Math.max(
      this.start,
      this.#startAt((keeper) => !incomplete.includes(keeper), runsUntil),
    );
    const latest = incomplete.length > 0 ? this.#startAt(() => true, runsUntil) : NEVER;
    if (latest > this.start + LAG_FRACTION * this.lease.leaseMs) this.#advanceEach(incomplete, runsUntil);
  }

  /** For when no quorum has all the names, but each name may still have its own. */
  #advanceEach(incomplete: readonly Keeper[], runsUntil: number): void {
    const startsByPattern = new Map<string, number>();
    for (const [name, owned] of this.#owned) {
      const pattern = incomplete.reduce((text, keeper) => text + Number(keeper.lacks(name)), '');
      const start = startsByPattern.get(pattern) ?? this.#startAt((keeper) => !keeper.lacks(name), runsUntil);
      startsByPattern.set(pattern, start);
      owned.start = Math.max(owned.start, start);
    }
    this.#raiseToEarliest();
  }

  /** Calls `onExpired`, which must remove the name, for each lease that has run out. */
  expire(now: number, onExpired: (id: ContactId) => void): void {
    for (const owned of this.#owned.values()) if (now >= this.#endOf(owned)) onExpired(owned.id);
    this.#raiseToEarliest();
  }

  /** Frees all names, for a node that closes. */
  end(): void {
    this.#hasEnded = true;
    this.#wanted.clear();
    this.#owned.clear();
    this.#stopRetrying();
    for (const keeper of this.#keepers.all) keeper.end();
  }

  #raiseToEarliest(): void {
    let earliest = Number.POSITIVE_INFINITY;
    for (const { start } of this.#owned.values()) earliest = Math.min(earliest, start);
    if (this.#owned.size > 0) this.start = Math.max(this.start, earliest);
  }

  #endOf({ start }: Owned): number {
    return leaseEndOf(Math.max(start, this.start), this.lease.leaseMs);
  }

  #startAt(counts: (keeper: Keeper) => boolean, runsUntil: number): number {
    const receipts: Receipt[] = [];
    for (const keeper of this.#keepers.all)
      if (keeper.receipt && counts(keeper)) receipts.push(keeper.receipt);
    return leaseStartOf(receipts, this.terms, runsUntil);
  }

  #request(
    node: EncodedContact,
    { book, edition, hasMore, ends, added, removed }: Changes,
  ): Promise<Pledged | undefined> {
    const { self, ledger } = this.#deps;
    const number = ++this.#lastNumber;
    const changes = {
      book,
      edition,
      number,
      leaseMs: Math.ceil(this.lease.leaseMs),
      hasMore,
      ends,
      added,
      removed,
    };
    const isLocal = ledger !== undefined && node.id === self.contact.id;
    return isLocal ? Promise.resolve(ledger.apply(changes, node.id)) : this.#requests.send(node, changes);
  }
}
