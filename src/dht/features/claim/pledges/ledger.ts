// The books that hosts keep at this node: which name is pledged to which process, and until when. See `rules.ts`.
//
// Invariant: a name is in at most one book, and passes to another host only if its host has removed it, or if the book has
// expired. So a full ledger refuses, and never evicts. An expired book is discarded only when that is needed, or after a
// while. Until then its host may renew it, because nothing has been forgotten.

import type { Reporter } from '../../../../base/conditions.js';
import { DisgoverError } from '../../../../base/errors.js';
import type { ContactId } from '../../../../base/id/contact-id.js';
import type { Key } from '../../../../base/id/key.js';
import { limits } from '../../../../base/limits.js';
import type { Alarms } from '../../../../base/runtime/alarms.js';
import { randomFraction } from '../../../../base/runtime/random.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { BookChanges, Pledged, Token } from '../../../../base/wire/messages.js';
import { NO_EDITION, tokenOf } from '../../../../base/wire/pledge-parts.js';
import type { ResolvedOptions } from '../../../options.js';
import { times } from '../../../times.js';
import { countsSinceAfter, type Terms, verdictOnName, verdictOnRequest } from './rules.js';

export interface LedgerDeps {
  readonly options: Pick<ResolvedOptions, 'runtime' | 'heldBytes' | 'maxLeaseMs'>;
  readonly reports: Pick<Reporter, 'raise'>;
  readonly alarms: Pick<Alarms, 'after'>;
}

/** What the books of one node id take up. */
interface Usage {
  readonly peer: ContactId;
  books: number;
  names: number;
}

interface KeptBook {
  readonly usage: Usage;
  /** The host's node id, and the book's random token. */
  readonly host: string;
  readonly edition: number;
  readonly names: Set<Token>;
  number: number;
  expiresAt: number;
  countsSince: number;
  hasMore: boolean;
}

/** With the default `heldBytes`. A name takes about 130 bytes. */
const MAX_NAMES = 250_000;
const MAX_BOOKS = 10_000;
/** The parts of those limits that one peer may use, so that it leaves room for other owners. */
const PEER_SHARE = { names: 0.5, books: 0.05 };
/** A host that never finishes its book keeps a node young for at most this much longer. */
const MAX_FILLING_MS = 30_000;
/** While the ledger is full, it looks for expired books at most this often. */
const SWEEP_MS = 1_000;

export class Ledger {
  readonly #deps: LedgerDeps;
  readonly #terms: { readonly current: Terms };
  readonly #maxNames: number;
  readonly #listensSince: number;
  // At most MAX_BOOKS. A host's earlier editions stay until they expire, since its lease may rest on them.
  readonly #books = new Set<KeptBook>();
  readonly #latestByHost = new Map<string, KeptBook>();
  readonly #usageByPeer = new Map<ContactId, Usage>();
  // At most `#maxNames`.
  readonly #byName = new Map<Token, KeptBook>();
  #forgotAt: number;
  #sweptAt: number;
  /** Neither a later burst of claims nor a peer's larger `maxLeaseMs` takes a node's readiness away. */
  #hasComeOfAge = false;
  /** It starts at a random number, so that a restarted node repeats no edition. */
  #lastEdition: number;

  /** Must not be called before the node listens. */
  constructor(deps: LedgerDeps, terms: { readonly current: Terms }) {
    const { runtime, heldBytes } = deps.options;
    this.#deps = deps;
    this.#terms = terms;
    this.#maxNames = MAX_NAMES * Math.max(1, heldBytes / limits.heldBytes);
    this.#listensSince = this.#forgotAt = this.#sweptAt = runtime.now();
    this.#lastEdition = randomFraction(runtime) * 2 ** 47 + Math.floor(randomFraction(runtime) * 2 ** 15);
    const detail =
      'this node counts for new claims once it has listened for maxLeaseMs: stop no other node until then';
    deps.reports.raise({
      name: 'young',
      warning: new DisgoverError('NOT_READY', detail),
      level: 'info',
      lasts: () => this.isYoung,
    });
    // Comes of age even if nobody asks, before a peer can raise `maxLeaseMs`.
    deps.alarms.after(terms.current.maxLeaseMs + 1, () => this.isYoung);
  }

  get #now(): number {
    return this.#deps.options.runtime.now();
  }

  get isYoung(): boolean {
    if (this.#hasComeOfAge) return false;
    const now = this.#now;
    const oldAt = this.#listensSince + this.#terms.current.maxLeaseMs;
    const isFilling = ({ hasMore, expiresAt }: KeptBook) => hasMore && now < expiresAt;
    if (now < oldAt || (now < oldAt + MAX_FILLING_MS && [...this.#latestByHost.values()].some(isFilling)))
      return true;
    this.#hasComeOfAge = true;
    return false;
  }

  whyYoung(): string | undefined {
    if (!this.isYoung) return undefined;
    const { maxLeaseMs } = this.#terms.current;
    const origin = maxLeaseMs === this.#deps.options.maxLeaseMs ? '' : ' (raised by a peer)';
    const until =
      this.#now < this.#listensSince + maxLeaseMs
        ? `it has listened for maxLeaseMs: ${maxLeaseMs}${origin}`
        : 'the owners have sent it their names';
    return `this node is young until ${until}: stop no other node until then`;
  }

  /** Called when a node without `maxLeaseMs` asks for a vote. It must not get a name that is pledged. */
  refusesUnprovedClaim(key: Key, claimant: EncodedContact | undefined): boolean {
    // `terms.ts` reports the nodes that listen. A client needs the option only if it claims.
    if (claimant?.addresses.length === 0) {
      const detail =
        'a client-only node claims names without maxLeaseMs, so claims are not proved: give it the option';
      const warning = new DisgoverError('QUORUM_MISMATCH', detail);
      this.#deps.reports.raise({
        name: 'unproved',
        key: 'client',
        warning,
        fields: { peer: claimant.id },
        isLoud: true,
      });
    }
    const book = this.#byName.get(tokenOf(key));
    return book !== undefined && this.#now < book.expiresAt;
  }

  apply(changes: BookChanges, from: ContactId): Pledged {
    const now = this.#now;
    const usage = this.#usageByPeer.get(from) ?? { peer: from, books: 0, names: 0 };
    if (this.#whyFull(usage) && now >= this.#sweptAt + SWEEP_MS) this.#discardExpiredBy(now);
    const book = this.#bookFor(changes, usage);
    if (book === undefined) return this.#responseOf(usage, undefined, [], 0);
    book.number = changes.number;
    book.hasMore = changes.hasMore;
    book.expiresAt = Math.max(book.expiresAt, now + changes.leaseMs);
    for (const name of changes.ends ? book.names : changes.removed) this.#remove(name, book.host);
    const refused: number[] = [];
    let freeAt = Number.POSITIVE_INFINITY;
    for (const [i, name] of changes.added.entries()) {
      if (this.#pledge(name, book, now)) continue;
      refused.push(i);
      freeAt = Math.min(freeAt, this.#byName.get(name)?.expiresAt ?? freeAt);
    }
    book.countsSince = countsSinceAfter(
      book.countsSince,
      this.#forgotAt,
      refused.length < changes.added.length,
    );
    return this.#responseOf(usage, book, refused, Number.isFinite(freeAt) ? Math.ceil(freeAt - now) : 0);
  }

  /** Frees the memory of books that have expired too long ago for that to matter to any lease, even a paused host's. */
  dropExpired(): void {
    this.#discardExpiredBy(this.#now - Math.max(this.#terms.current.maxLeaseMs, times.longestPauseMs));
  }

  /** `undefined` if the request is to be ignored. */
  #bookFor(changes: BookChanges, usage: Usage): KeptBook | undefined {
    const host = `${usage.peer} ${changes.book}`;
    if (changes.leaseMs > this.#terms.current.maxLeaseMs) return undefined;
    const latest = this.#latestByHost.get(host);
    const verdict = verdictOnRequest(latest, changes);
    // A host that closes cannot wait to learn the latest edition.
    if (verdict === 'continue' || (verdict === 'begin' && changes.ends && latest)) return latest;
    if (verdict === 'overtaken' || !this.#hasRoomForBook(usage)) return undefined;
    const book: KeptBook = {
      usage,
      host,
      edition: ++this.#lastEdition,
      names: new Set(),
      number: 0,
      expiresAt: latest?.expiresAt ?? this.#now,
      countsSince: this.#listensSince,
      hasMore: false,
    };
    usage.books++;
    this.#usageByPeer.set(usage.peer, usage);
    this.#books.add(book);
    this.#latestByHost.set(host, book);
    return book;
  }

  #pledge(name: Token, book: KeptBook, now: number): boolean {
    const other = this.#byName.get(name);
    const verdict = verdictOnName(other, book.host, now);
    if (verdict === 'refuse') return false;
    if (verdict === 'discard') this.#discard(other as KeptBook);
    if (other?.host !== book.host) {
      if (!this.#hasRoomForName(book.usage)) return false;
      book.usage.names++;
    }
    other?.names.delete(name);
    book.names.add(name);
    this.#byName.set(name, book);
    return true;
  }

  #remove(name: Token, host: string): void {
    const book = this.#byName.get(name);
    if (book?.host !== host) return;
    book.names.delete(name);
    book.usage.names--;
    this.#byName.delete(name);
  }

  #discardExpiredBy(time: number): void {
    this.#sweptAt = this.#now;
    for (const book of this.#books) if (book.expiresAt <= time) this.#discard(book);
  }

  #discard(book: KeptBook): void {
    this.#forgotAt = Math.max(this.#forgotAt, book.expiresAt);
    for (const name of book.names) this.#byName.delete(name);
    book.usage.names -= book.names.size;
    if (--book.usage.books === 0) this.#usageByPeer.delete(book.usage.peer);
    this.#books.delete(book);
    if (this.#latestByHost.get(book.host) === book) this.#latestByHost.delete(book.host);
  }

  #hasRoomForBook({ books }: Usage): boolean {
    return this.#books.size < MAX_BOOKS && books < PEER_SHARE.books * MAX_BOOKS;
  }

  #hasRoomForName({ names }: Usage): boolean {
    return this.#byName.size < this.#maxNames && names < PEER_SHARE.names * this.#maxNames;
  }

  #whyFull(usage: Usage): string | undefined {
    if (!this.#hasRoomForBook(usage))
      return `this node keeps ${this.#books.size} leases, ${usage.books} of them for this peer, and refuses further ones: use fewer different values of leaseMs`;
    if (!this.#hasRoomForName(usage))
      return `this node has pledged ${this.#byName.size} names, ${usage.names} of them to this peer, and refuses further ones: raise heldBytes`;
    return undefined;
  }

  #responseOf(
    usage: Usage,
    book: KeptBook | undefined,
    refused: readonly number[],
    refusedMs: number,
  ): Pledged {
    const now = this.#now;
    const whyFull = this.#whyFull(usage);
    if (whyFull !== undefined) this.#reportFull(whyFull, usage);
    return {
      edition: book?.edition ?? NO_EDITION,
      listenedMs: Math.floor(now - this.#listensSince),
      countedMs: Math.floor(now - (book?.countsSince ?? now)),
      isFull: whyFull !== undefined,
      refusedMs,
      refused,
    };
  }

  #reportFull(detail: string, { peer }: Usage): void {
    this.#deps.reports.raise({
      name: 'pledgesFull',
      warning: new DisgoverError('TOO_MANY_CONTACTS', detail),
      fields: { peer },
      isLoud: true,
    });
  }
}
