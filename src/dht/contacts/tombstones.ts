// What was withdrawn, so that a late announce does not bring it back. Tombstones are numbered: a host
// that repeats a number shows that it speaks after these withdrawals, and needs no version or clock for that.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import { haveSameAddresses, isRelocated } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

interface Tombstone {
  readonly contact: EncodedContact;
  readonly until: number;
  readonly mark: number;
  /** The node that has withdrawn the contact, if it has told this node itself. */
  readonly by: ContactId | undefined;
}

export class Tombstones {
  readonly #now: () => number;
  // By id; those that bind one host or node alone, by id and host. In order of expiry, since all live equally long.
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

  /** Remembers what was withdrawn for as long as it could have lived. `host`: the only host, or node, that it binds. */
  add(withdrawn: EncodedContact, host?: string, by?: ContactId): void {
    const key = keyFor(withdrawn.id, host);
    withdrawn.forgetParsed();
    this.#mark = (this.#mark + 1) >>> 0;
    const until = this.#now() + limits.registrationMs;
    this.#tombstones.set(key, { contact: withdrawn, until, mark: this.#mark, by });
  }

  /** What was withdrawn of the id; with a `host`, also what binds that one alone. */
  of(id: ContactId, host?: string): EncodedContact | undefined {
    return (this.#at(id) ?? (host === undefined ? undefined : this.#at(keyFor(id, host))))?.contact;
  }

  /** As `of`, if the host of `contact` has withdrawn it itself. `from`: the node that announces `contact`. */
  ownOf(contact: EncodedContact, from: ContactId): EncodedContact | undefined {
    const tombstone = this.#at(contact.id) ?? this.#at(keyFor(contact.id, from));
    return tombstone && isOwn(tombstone, contact, from) ? tombstone.contact : undefined;
  }

  /** The host of `contact` has had it after `mark`: forgets its own withdrawals up to that number. */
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

/** A restarted host may have another id, another address, or both. Then only its contact identifies it. */
function isOwn({ contact: withdrawn, by }: Tombstone, contact: EncodedContact, from?: ContactId): boolean {
  return (
    (by !== undefined && by === from) ||
    haveSameAddresses(withdrawn, contact) ||
    isRelocated(withdrawn, contact)
  );
}

/** An id has no space in it. */
function keyFor(id: ContactId, host: string | undefined): string {
  return host === undefined ? id : `${id} ${host}`;
}
