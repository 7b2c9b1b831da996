// What was withdrawn, so that a late announce does not bring it back.

import type { ContactId } from '../id/contact-id.js';
import { limits } from '../limits.js';
import { LatestMap } from '../runtime/latest-map.js';
import type { EncodedContact } from '../wire/contact-codec.js';

interface Tombstone {
  readonly contact: EncodedContact;
  readonly until: number;
}

export class Tombstones {
  readonly #now: () => number;
  // By id; those that bind one host or node alone, by id and host. In order of expiry, since all live equally long.
  readonly #tombstones = new LatestMap<string, Tombstone>(limits.tombstones);

  constructor(now: () => number) {
    this.#now = now;
  }

  get size(): number {
    return this.#tombstones.size;
  }

  /** Remembers what was withdrawn for as long as it could have lived. `host`: the only host, or node, that it binds. */
  add(withdrawn: EncodedContact, host?: string): void {
    const key = keyFor(withdrawn.id, host);
    withdrawn.forgetParsed();
    this.#tombstones.set(key, { contact: withdrawn, until: this.#now() + limits.registrationMs });
  }

  /** What was withdrawn of the id; with a `host`, also what binds that one alone. */
  of(id: ContactId, host?: string): EncodedContact | undefined {
    return this.#at(id) ?? (host === undefined ? undefined : this.#at(keyFor(id, host)));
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

  #at(key: string): EncodedContact | undefined {
    const tombstone = this.#tombstones.get(key);
    if (tombstone === undefined || tombstone.until > this.#now()) return tombstone?.contact;
    this.#tombstones.delete(key);
    return undefined;
  }
}

/** An id has no space in it. */
function keyFor(id: ContactId, host: string | undefined): string {
  return host === undefined ? id : `${id} ${host}`;
}
