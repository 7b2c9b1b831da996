// Failed nodes, which lookups skip for a while. The backoff doubles with each consecutive failure.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

interface Failed {
  readonly strikes: number;
  readonly at: number;
  readonly until: number;
  readonly contact: EncodedContact | undefined;
}

export class Quarantine {
  readonly #failed = new LatestMap<ContactId, Failed>(limits.quarantined);
  readonly #decayMs: number;
  readonly #maxMs: number;

  /** Each `decayMs` without a failure halves the next backoff. `maxMs`: the longest backoff. */
  constructor(decayMs = Number.POSITIVE_INFINITY, maxMs: number = limits.quarantineLastMs) {
    this.#maxMs = maxMs;
    this.#decayMs = decayMs;
  }

  /**
   * Quarantines the id after a failure: for `firstMs` at first, and twice as long after each further failure
   * in a row. `contact` is the contact that failed, if it is known.
   */
  recordFailure(
    id: ContactId,
    now: number,
    contact?: EncodedContact,
    firstMs: number = limits.quarantineFirstMs,
  ): void {
    const before = this.#failed.get(id);
    // Requests that were in flight together count as one failure.
    const isQuarantined = before !== undefined && now < before.until;
    if (isQuarantined && (contact === undefined || before.contact?.equals(contact))) return;
    // The backoff starts over if the last quarantine ended long ago, or was for another contact of the id.
    const isInARow =
      before !== undefined &&
      now < before.until + limits.quarantineLastMs &&
      (contact === undefined || before.contact === undefined || before.contact.equals(contact));
    const forgivenStrikes = isInARow ? Math.floor(Math.max(now - before.until, 0) / this.#decayMs) : 0;
    const strikes = isInARow ? Math.max(before.strikes - forgivenStrikes, 0) + 1 : 1;
    const ms = Math.min(firstMs * 2 ** (strikes - 1), Math.max(firstMs, this.#maxMs));
    this.#failed.set(id, { strikes, at: now, until: now + ms, contact });
  }

  /**
   * Extends a running quarantine to `until`, provided that the node failed at the addresses of the contact
   * `at`.
   */
  prolong(id: ContactId, at: EncodedContact, now: number, until: number): void {
    const failed = this.#failed.get(id);
    if (failed?.contact === undefined || now >= failed.until || until <= failed.until) return;
    if (haveSameAddresses(failed.contact, at)) this.#failed.set(id, { ...failed, until });
  }

  clear(id: ContactId): void {
    this.#failed.delete(id);
  }

  /** Whether the id is in quarantine. */
  has(id: ContactId, now: number): boolean {
    const failed = this.#failed.get(id);
    return failed !== undefined && now < failed.until;
  }

  /** Whether the id's last quarantine began at or after `time`. */
  beganSince(id: ContactId, time: number): boolean {
    return (this.#failed.get(id)?.at ?? Number.NEGATIVE_INFINITY) >= time;
  }

  /** Whether exactly this contact is quarantined. False if a different contact of the same id has failed. */
  hasContact(contact: EncodedContact, now: number): boolean {
    return this.has(contact.id, now) && this.#failed.get(contact.id)?.contact?.equals(contact) === true;
  }

  get size(): number {
    return this.#failed.size;
  }
}
