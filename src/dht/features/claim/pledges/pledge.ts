// The pledges of one claim, from its first ballot until it no longer owns the name.

import type { ContactId } from '../../../../base/id/contact-id.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { Token } from '../../../../base/wire/messages.js';
import { tokenOf } from '../../../../base/wire/pledge-parts.js';
import type { Book } from './book.js';

export class Pledge {
  readonly book: Book;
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

  ask(): void {
    if (this.#state === 'none' && this.book.want(this.#name)) this.#state = 'wanted';
  }

  /** Resolves to whether a quorum pledges the name within the time. */
  async isGivenWithin(ms: number): Promise<boolean> {
    this.ask();
    if (this.#state === 'wanted') await this.book.askUntil(this.#name, () => this.isGiven, ms);
    return this.isGiven;
  }

  /** For how long other processes' pledges keep a quorum from giving this one. Infinite if that is not known. */
  get refusalMs(): number {
    return this.#state === 'wanted' ? this.book.refusalMsOf(this.#name) : Infinity;
  }

  /** Asks, and resolves to `refusalMs` when a quorum has responded, or after the time. */
  async refusalMsWithin(ms: number): Promise<number> {
    this.ask();
    const isKnown = () => this.refusalMs < Infinity;
    if (this.#state === 'wanted' && !isKnown()) await this.book.askUntil(this.#name, isKnown, ms);
    return this.refusalMs;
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
