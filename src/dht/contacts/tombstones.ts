// Withdrawn contacts. A tombstone exposes a delayed announce, gives the next registration a version to
// supersede, and keeps a signed id bound to its owner.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

export class Tombstones {
  readonly #now: () => number;
  // By id, or by id and sender. In order of expiry, since all live equally long.
  readonly #tombstones = new LatestMap<string, { contact: EncodedContact; until: number }>(limits.tombstones);

  constructor(now: () => number) {
    this.#now = now;
  }

  get size(): number {
    return this.#tombstones.size;
  }

  /** Adds a tombstone for the longest lifetime of a contact. With `sender`, it applies only to that node. */
  add(contact: EncodedContact, sender?: ContactId): void {
    contact.forgetParsed();
    this.#tombstones.set(keyFor(contact.id, sender), { contact, until: this.#now() + limits.registrationMs });
  }

  /** The withdrawn contact of the id. With `sender`, also one that applies only to that node. */
  of(id: ContactId, sender?: ContactId): EncodedContact | undefined {
    if (this.size === 0) return undefined;
    const tombstone = this.#tombstones.get(keyFor(id, sender)) ?? this.#tombstones.get(id);
    return tombstone !== undefined && tombstone.until > this.#now() ? tombstone.contact : undefined;
  }

  forget(id: ContactId, sender?: ContactId): void {
    if (this.size === 0) return;
    this.#tombstones.delete(id);
    this.#tombstones.delete(keyFor(id, sender));
  }

  dropExpired(): void {
    const now = this.#now();
    for (const [key, { until }] of this.#tombstones) {
      if (until > now) break;
      this.#tombstones.delete(key);
    }
  }
}

/** Ids contain no spaces, so keys cannot collide. */
function keyFor(id: ContactId, sender: ContactId | undefined): string {
  return sender === undefined ? id : `${id} ${sender}`;
}
