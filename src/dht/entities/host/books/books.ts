// The open books of a host. A receiver is a holder, a relay, or a host whose contact has lost to ours. Its book exists only
// while something is under way or left to send.

import type { TransportInfo } from '../../../../base/contracts/transport.ts';
import type { ContactId } from '../../../../base/id/contact-id.ts';
import { limits } from '../../../../base/limits.ts';
import type { Alarms } from '../../../../base/runtime/alarms.ts';
import { LazyMap } from '../../../../base/runtime/lazy-map.ts';
import type { Patience } from '../../../../base/runtime/patience.ts';
import { addressesOf } from '../../../../base/wire/addresses.ts';
import type { EncodedContact } from '../../../../base/wire/contact-codec.ts';
import type { Nodes } from '../../../../base/wire/messages.ts';
import { times } from '../../../times.ts';
import { hostKeyOf } from '../../contacts/copy.ts';
import { Book, CHANGES, type Contacts, type Request } from './book.ts';
import type { Change } from './receipt.ts';

export interface BooksDeps {
  readonly now: () => number;
  readonly alarms: Alarms;
  /** How long `tellLosers` waits for the responses. */
  readonly waitMs: () => number;
  readonly registrationOf: (id: ContactId) => EncodedContact | undefined;
  readonly toHolder: (holder: EncodedContact) => Request;
  readonly toRelay: (relay: EncodedContact) => Request;
  readonly toLoser: (addresses: readonly TransportInfo[]) => Request;
}

type Role = 'holder' | 'relay' | 'loser';

interface Draining {
  /** The contacts that are to outlast this node, and that most holders lack. */
  readonly lacking: ReadonlyMap<EncodedContact, unknown>;
  readonly onStored: (book: Book, contacts: Contacts) => void;
}

export class Books {
  readonly #deps: BooksDeps;
  // At most limits.backlogs have a backlog. The others are bounded by the running sends.
  readonly #books: Record<Role, LazyMap<string, Book>> = {
    holder: new LazyMap(),
    relay: new LazyMap(),
    loser: new LazyMap(),
  };
  readonly #untoldLosers = new LazyMap<Book, true>();
  #draining: Draining | undefined;

  constructor(deps: BooksDeps) {
    this.#deps = deps;
  }

  /** The number of books with a backlog. */
  get size(): number {
    return Object.values(this.#books)
      .flatMap((books) => [...books.values()])
      .filter(({ hasBacklog }) => hasBacklog).length;
  }

  get isDraining(): boolean {
    return this.#draining !== undefined;
  }

  /** The caller must use the book at once, like those of the other receivers. */
  ofHolder(holder: EncodedContact): Book {
    return this.#open('holder', holder.id, this.#deps.toHolder(holder));
  }

  /** A relay that is no holder of the ids only needs them as routes, so its responses count for no write. */
  ofRelay(relay: EncodedContact): Book {
    return this.#open('relay', relay.id, this.#deps.toRelay(relay));
  }

  /**
   * Keeps our contact for the host of `loser`, which needs it to refer others to us. Retries last for one republish period,
   * because that host must learn that it has lost before it republishes.
   */
  addForHostOf(loser: EncodedContact): void {
    const addresses = addressesOf(loser);
    if (addresses.length === 0) return;
    const book = this.#open('loser', hostKeyOf(loser), this.#deps.toLoser(addresses));
    if (!book.hasBacklog) this.#untoldLosers.set(book, true);
    book.keep('announced', [loser]);
  }

  /** Makes the first attempt for each newly added host. Waits only briefly, since a former host may have vanished. */
  tellLosers(): Promise<unknown> | undefined {
    if (this.#untoldLosers.size === 0) return undefined;
    const attempts = Array.from(this.#untoldLosers.keys(), (book) => book.hurry());
    this.#untoldLosers.clear();
    return Promise.race([Promise.all(attempts), this.#deps.alarms.sleep(this.#deps.waitMs())]);
  }

  /** The node has responded to something else, so it need not wait for the next retry. */
  onBack({ id }: EncodedContact): void {
    void this.#books.holder.get(id)?.hurry();
  }

  /**
   * The last attempts of a closing node, which must call this while its contacts are still registered. One receipt is enough
   * for a write only because its host goes on sending it. So what outlasts the host must now reach half of its holders.
   * @returns the contacts that most holders still lack, or `undefined` if none did. Never rejects.
   */
  drain(
    outlastsHost: (contact: EncodedContact) => boolean,
    holderCount: number,
    patience: Patience,
  ): Promise<EncodedContact[]> | undefined {
    const lacking = new Map<EncodedContact, Set<Book>>();
    for (const book of this.#books.holder.values())
      for (const contact of CHANGES.flatMap((change) => [...book.lacking(change)]).filter(outlastsHost))
        lacking.set(contact, (lacking.get(contact) ?? new Set()).add(book));
    for (const [contact, books] of lacking) if (books.size <= holderCount / 2) lacking.delete(contact);
    if (lacking.size === 0) return undefined;

    const { promise: areAllSafe, resolve } = Promise.withResolvers<void>();
    const onStored = (book: Book, contacts: Contacts) => {
      for (const contact of contacts) {
        const books = lacking.get(contact);
        if (books?.delete(book) && books.size <= holderCount / 2) lacking.delete(contact);
      }
      patience.onProgress();
      if (lacking.size === 0) resolve();
    };
    this.#draining = { lacking, onStored };
    for (const book of this.#books.holder.values()) void book.hurry();
    return patience.waitFor(areAllSafe).then(() => [...lacking.keys()]);
  }

  #open(role: Role, key: string, request: Request): Book {
    const books = this.#books[role];
    const book: Book =
      books.get(key) ??
      new Book(request, {
        now: this.#deps.now,
        alarms: this.#deps.alarms,
        retryForMs: role === 'loser' ? limits.republishMs : times.retryWindowMs,
        latestOf: this.latestOf,
        hasRoom: () => this.size < limits.backlogs,
        onStored: (frame, response) => this.#draining?.onStored(book, withoutDeclined(frame, response)),
        onSettled: () => books.delete(key),
      });
    // The receiver may have moved.
    book.request = request;
    books.set(key, book);
    return book;
  }

  /** What has to be sent by now in place of this contact or withdrawal, if anything. */
  readonly latestOf = (change: Change, contact: EncodedContact): EncodedContact | undefined => {
    const registration = this.#deps.registrationOf(contact.id);
    if (change === 'withdrawn') return registration === undefined ? contact : undefined;
    return this.#draining?.lacking.has(contact) ? contact : registration;
  };
}

function withoutDeclined(contacts: Contacts, { declined = [], notHeld = [], setFull = [] }: Nodes): Contacts {
  const indexes = new Set([...declined, ...notHeld, ...setFull]);
  return contacts.filter((_, index) => !indexes.has(index));
}
