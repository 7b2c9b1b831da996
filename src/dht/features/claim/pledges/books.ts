// A host's books, one for each lease. A book is needed from a claim's first ballot on, and is kept for the next claims.

import type { ClaimOptions } from '../../../../base/call-options.js';
import { DisgoverError } from '../../../../base/errors.js';
import { limits } from '../../../../base/limits.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import { keyOfTerms, type LeaseTerms } from '../owner/lease-terms.js';
import { Book, type BookDeps } from './book.js';
import { Pledge } from './pledge.js';
import { NEVER } from './rules.js';

export class Books {
  readonly #deps: BookDeps;
  // One entry for each lease of the claims since the last `dropEmpty`.
  readonly #byTerms = new Map<number, Book>();
  /** It stays empty. Its receipts tell the age of the nodes. */
  #ageBook: Book | undefined;
  #hasSeenOldQuorum = false;
  readonly #startedAt: number;

  constructor(deps: BookDeps) {
    this.#deps = deps;
    this.#startedAt = deps.options.runtime.now();
  }

  /** Whether this process has run for less than its `maxLeaseMs`, and so may be in a crash loop. */
  get isNewProcess(): boolean {
    const { runtime, maxLeaseMs = 0 } = this.#deps.options;
    return runtime.now() < this.#startedAt + maxLeaseMs;
  }

  /** Gives a claim its lease. @throws `ERR_BAD_OPTION` if it has a longer one than `maxLeaseMs`. */
  withLease(options: ClaimOptions): ClaimOptions {
    const maxLeaseMs = this.#deps.options.maxLeaseMs as number;
    const { ttlMs = limits.registrationMs, leaseMs = Math.min(maxLeaseMs, Math.floor(ttlMs / 3)) } = options;
    if (leaseMs > maxLeaseMs)
      throw new DisgoverError(
        'BAD_OPTION',
        `leaseMs must be at most the node's maxLeaseMs of ${maxLeaseMs}, got ${leaseMs}`,
      );
    return { ...options, leaseMs };
  }

  of(terms: LeaseTerms): Book {
    const key = keyOfTerms(terms);
    const book = this.#byTerms.get(key) ?? new Book(this.#deps, terms);
    this.#byTerms.set(key, book);
    return book;
  }

  pledgeFor(contact: EncodedContact, terms: LeaseTerms): Pledge {
    return new Pledge(this.of(terms), contact);
  }

  /**
   * For the readiness of a client-only host: says that it cannot win a claim yet, until it has once seen a quorum of old
   * nodes. Later it stays ready, because young nodes renew its leases.
   */
  whyGroupIsYoung(): string | undefined {
    const ownsNames = () => [...this.#byTerms.values()].some(({ start }) => start > NEVER);
    this.#hasSeenOldQuorum ||= this.#ageBook?.youthMs === 0 || ownsNames();
    if (this.#hasSeenOldQuorum) {
      this.#ageBook = undefined;
      return undefined;
    }
    this.#ageBook ??= new Book(this.#deps, { leaseMs: limits.claimLeaseLeastMs, isResumable: false });
    // A client-only node may have to meet the others first.
    void Promise.resolve(this.#deps.groupSize.reachesQuorum()).then(() => this.#ageBook?.renew('all'));
    const { quorum, maxLeaseMs } = this.#ageBook.terms;
    return `no claim can win until quorum: ${quorum} nodes have listened for maxLeaseMs: ${maxLeaseMs}, and have said so`;
  }

  /** Must not be called while a claim is running, which may be about to use an empty book. */
  dropEmpty(): void {
    for (const [key, book] of this.#byTerms) if (book.isEmpty) this.#byTerms.delete(key);
  }

  /** Frees all names. The host must no longer own any. */
  close(): void {
    for (const book of this.#byTerms.values()) book.end();
  }
}
