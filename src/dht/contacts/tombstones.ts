// Tombstones keep a late announce from restoring a withdrawn contact. Each has a sequence number, its mark. A
// host that sends a mark back proves that its announce is newer than that tombstone, without a clock.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import { haveSameAddresses, isRelocated } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

interface Tombstone {
  readonly contact: EncodedContact;
  readonly until: number;
  readonly mark: number;
  /** The node that withdrew the contact, if it sent the withdrawal here itself. */
  readonly by: ContactId | undefined;
}

export class Tombstones {
  readonly #now: () => number;
  // By id, or by id and host if it applies to one host. In order of expiry, since all live equally long.
  readonly #tombstones = new LatestMap<string, Tombstone>(limits.tombstones);
  #mark = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  get size(): number {
    return this.#tombstones.size;
  }

  /** The number of the last tombstone. It wraps at 32 bits. */
  get mark(): number {
    return this.#mark;
  }

  /** Adds a tombstone for the longest lifetime of a contact. With `host`, it applies only to that host. */
  add(withdrawn: EncodedContact, host?: string, by?: ContactId): void {
    const key = keyFor(withdrawn.id, host);
    withdrawn.forgetParsed();
    this.#mark = (this.#mark + 1) >>> 0;
    const until = this.#now() + limits.registrationMs;
    this.#tombstones.set(key, { contact: withdrawn, until, mark: this.#mark, by });
  }

  /** The withdrawn contact of the id. With `host`, also one that applies only to that host. */
  of(id: ContactId, host?: string): EncodedContact | undefined {
    return (this.#at(id) ?? (host === undefined ? undefined : this.#at(keyFor(id, host))))?.contact;
  }

  /** The withdrawn contact of the id, if the host of `contact` withdrew it. `from`: the announcing node. */
  ownOf(contact: EncodedContact, from: ContactId): EncodedContact | undefined {
    const tombstone = this.#at(contact.id) ?? this.#at(keyFor(contact.id, from));
    return tombstone && isOwn(tombstone, contact, from) ? tombstone.contact : undefined;
  }

  /** Removes the tombstones up to `mark` that the host of `contact` made, since it has announced again. */
  lift(contact: EncodedContact, mark: number, from?: ContactId): void {
    for (const key of [contact.id, keyFor(contact.id, from)]) {
      const tombstone = this.#at(key);
      const isEarlier = tombstone !== undefined && ((mark - tombstone.mark) | 0) >= 0;
      if (isEarlier && isOwn(tombstone, contact, from)) this.#tombstones.delete(key);
    }
  }

  forget(id: ContactId, host?: string): void {
    this.#tombstones.delete(keyFor(id, host));
  }

  dropExpired(): void {
    const now = this.#now();
    for (const [key, { until }] of this.#tombstones) {
      if (until > now) break;
      this.#tombstones.delete(key);
    }
  }

  #at(key: string): Tombstone | undefined {
    const tombstone = this.#tombstones.get(key);
    if (tombstone === undefined || tombstone.until > this.#now()) return tombstone;
    this.#tombstones.delete(key);
    return undefined;
  }
}

/** Whether the contact's host made the tombstone, even if it has restarted with another id or address. */
function isOwn({ contact: withdrawn, by }: Tombstone, contact: EncodedContact, from?: ContactId): boolean {
  if (by !== undefined && by === from) return true;
  return haveSameAddresses(withdrawn, contact) || isRelocated(withdrawn, contact);
}

/** The key of a tombstone. Ids contain no spaces, so keys cannot collide. */
function keyFor(id: ContactId, host: string | undefined): string {
  return host === undefined ? id : `${id} ${host}`;
}
