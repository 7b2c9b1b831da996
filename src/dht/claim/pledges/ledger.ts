// The books that hosts keep at this node: which name is pledged to which process, and until when. See `rules.ts`.
//
// Invariant: a name is in at most one book, and passes to another host only if its host has removed it, or if the book has
// expired. So a full ledger refuses, and never evicts. An expired book is discarded only when that is needed, or after a
// while. Until then its host may renew it, because nothing has been forgotten.

import type { Reporter } from '../../../base/conditions.js';
import { DisgoverError } from '../../../base/errors.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import type { Key } from '../../../base/id/key.js';
import { limits } from '../../../base/limits.js';
import { randomFraction } from '../../../base/runtime/random.js';
import type { BookChanges, Pledged, Token } from '../../../base/wire/messages.js';
import { NO_EDITION, tokenOf } from '../../../base/wire/pledge-parts.js';
import type { ResolvedOptions } from '../../options.js';
import { countsSinceAfter, type Terms, verdictOnName, verdictOnRequest } from './rules.js';

export interface LedgerDeps {
  readonly options: Pick<ResolvedOptions, 'runtime' | 'heldBytes'>;
  readonly reports: Pick<Reporter, 'raise'>;
}

interface KeptBook {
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
  // At most `#maxNames`.
  readonly #byName = new Map<Token, KeptBook>();
  #forgotAt: number;
  #sweptAt: number;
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
      lasts: () => this.#isYoung,
    });
  }

  get #now(): number {
    return this.#deps.options.runtime.now();
  }

  get #isYoung(): boolean {
    const now = this.#now;
    const oldAt = this.#listensSince + this.#terms.current.maxLeaseMs;
    const isFilling = ({ hasMore, expiresAt }: KeptBook) => hasMore && now < expiresAt;
    return now < oldAt || (now < oldAt + MAX_FILLING_MS && [...this.#latestByHost.values()].some(isFilling));
  }

  isPledged(key: Key): boolean {
    const book = this.#byName.get(tokenOf(key));
    return book !== undefined && this.#now < book.expiresAt;
  }

  apply(changes: BookChanges, from: ContactId): Pledged {
    const now = this.#now;
    if (this.#isFull && now >= this.#sweptAt + SWEEP_MS) this.#discardExpiredBy(now);
    const book = this.#bookFor(changes, `${from} ${changes.book}`);
    if (book === undefined) return this.#responseOf(undefined, [], 0);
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
    return this.#responseOf(book, refused, Number.isFinite(freeAt) ? Math.ceil(freeAt - now) : 0);
  }

  /** Frees the memory of books that have expired too long ago for that to matter to any lease. */
  dropExpired(): void {
    this.#discardExpiredBy(this.#now - this.#terms.current.maxLeaseMs);
  }

  /** `undefined` if the request is to be ignored. */
  #bookFor(changes: BookChanges, host: string): KeptBook | undefined {
    if (changes.leaseMs > this.#terms.current.maxLeaseMs) return undefined;
    const latest = this.#latestByHost.get(host);
    const verdict = verdictOnRequest(latest, changes);
    // A host that closes cannot wait to learn the latest edition.
    if (verdict === 'continue' || (verdict === 'begin' && changes.ends && latest)) return latest;
    if (verdict === 'overtaken' || this.#books.size >= MAX_BOOKS) return undefined;
    const book: KeptBook = {
      host,
      edition: ++this.#lastEdition,
      names: new Set(),
      number: 0,
      expiresAt: latest?.expiresAt ?? this.#now,
      countsSince: this.#listensSince,
      hasMore: false,
    };
    this.#books.add(book);
    this.#latestByHost.set(host, book);
    return book;
  }

  #pledge(name: Token, book: KeptBook, now: number): boolean {
    const other = this.#byName.get(name);
    const verdict = verdictOnName(other, book.host, now);
    if (verdict === 'refuse' || (other === undefined && this.#byName.size >= this.#maxNames)) return false;
    if (verdict === 'discard') this.#discard(other as KeptBook);
    other?.names.delete(name);
    book.names.add(name);
    this.#byName.set(name, book);
    return true;
  }

  #remove(name: Token, host: string): void {
    const book = this.#byName.get(name);
    if (book?.host !== host) return;
    book.names.delete(name);
    this.#byName.delete(name);
  }

  #discardExpiredBy(time: number): void {
    this.#sweptAt = this.#now;
    for (const book of this.#books) if (book.expiresAt <= time) this.#discard(book);
  }

  #discard(book: KeptBook): void {
    this.#forgotAt = Math.max(this.#forgotAt, book.expiresAt);
    for (const name of book.names) this.#byName.delete(name);
    this.#books.delete(book);
    if (this.#latestByHost.get(book.host) === book) this.#latestByHost.delete(book.host);
  }

  get #isFull(): boolean {
    return this.#byName.size >= this.#maxNames || this.#books.size >= MAX_BOOKS;
  }

  #responseOf(book: KeptBook | undefined, refused: readonly number[], refusedMs: number): Pledged {
    const now = this.#now;
    const isFull = this.#isFull;
    if (isFull) this.#reportFull();
    return {
      edition: book?.edition ?? NO_EDITION,
      listenedMs: Math.floor(now - this.#listensSince),
      countedMs: Math.floor(now - (book?.countsSince ?? now)),
      isFull,
      refusedMs,
      refused,
    };
  }

  #reportFull(): void {
    const detail =
      this.#books.size >= MAX_BOOKS
        ? `this node pledges names to ${MAX_BOOKS} hosts, and refuses further ones: each leaseMs of a process counts as one`
        : `this node has pledged ${this.#byName.size} names, and refuses further claims: raise heldBytes`;
    this.#deps.reports.raise({
      name: 'pledgesFull',
      warning: new DisgoverError('TOO_MANY_CONTACTS', detail),
      isLoud: true,
    });
  }
}
