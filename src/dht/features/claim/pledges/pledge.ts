// The pledges of one claim, from its first ballot until it no longer owns the name.

import type { ContactId } from '../../../../base/id/contact-id.js';
import { type Abortable, abortable } from '../../../../base/runtime/abort.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { Token } from '../../../../base/wire/messages.js';
import { tokenOf } from '../../../../base/wire/pledge-parts.js';
import type { Book } from './book.js';

export class Pledge {
  readonly book: Book;
  hasAsked = false;
  readonly #name: Token;
  readonly #id: ContactId;
  /** A name has one entry in its book, which only the claim that has added it may use or remove. */
  #state: 'none' | 'wanted' | 'owned' = 'none';

  constructor(book: Book, { id, key }: EncodedContact) {
    this.book = book;
    this.#name = tokenOf(key);
    this.#id = id;
  }

  get isHeld(): boolean {
    return this.#state === 'owned' && this.book.holds(this.#name);
  }

  get isGiven(): boolean {
    return this.#state === 'wanted' && this.book.isPledged(this.#name);
  }

  get whyNotGiven(): string {
    return this.book.whyNotPledged(this.#name);
  }

  /** A claim that has to ask again has rivals. It then asks all nodes, so that it is likelier that one of them gets a quorum. */
  ask(): void {
    if (this.#state !== 'none' || !this.book.want(this.#name, this.hasAsked ? 'all' : 'enough')) return;
    this.#state = 'wanted';
    this.hasAsked = true;
  }

  /** Asks, and resolves when `isDone` holds, or after the time. */
  async askUntil(isDone: () => boolean, ms: number, signal: Abortable): Promise<void> {
    this.ask();
    if (this.#state === 'wanted' && !isDone())
      await abortable(this.book.askUntil(this.#name, isDone, ms), signal);
  }

  /** For how long other processes' pledges, or the youth of nodes, keep a quorum from giving this one. Infinite if that is not known. */
  get refusalMs(): number {
    return this.#state === 'wanted' ? this.book.refusalMsOf(this.#name) : Infinity;
  }

  /** Whether the responses so far settle whether a quorum pledges the name. */
  get isSettled(): boolean {
    return this.refusalMs === 0 || !this.book.mayBePledged(this.#name);
  }

  /** Starts the lease, if a quorum pledges the name. */
  take(): boolean {
    const isTaken = this.#state === 'wanted' && this.book.own(this.#name, this.#id);
    if (isTaken) this.#state = 'owned';
    return isTaken;
  }

  /** Lets other claimants have the name, unless it is owned. */
  stopAsking(): void {
    if (this.#state === 'wanted') this.release();
  }

  release(): void {
    if (this.#state !== 'none') this.book.remove(this.#name);
    this.#state = 'none';
  }
}
