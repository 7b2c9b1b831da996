// Failed nodes, which lookups skip for a while. The backoff doubles with each consecutive failure.

import type { ContactId } from '../../../base/id/contact-id.js';
import { limits } from '../../../base/limits.js';
import { backoffMs } from '../../../base/runtime/backoff.js';
import { LatestMap } from '../../../base/runtime/latest-map.js';
import { haveSameAddresses } from '../../../base/wire/addresses.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';

interface QuarantineEntry {
  readonly failureCount: number;
  readonly since: number;
  readonly until: number;
  readonly contact: EncodedContact | undefined;
}

export class Quarantine {
  readonly #entries = new LatestMap<ContactId, QuarantineEntry>(limits.quarantined);
  readonly #decayMs: number;
  readonly #maxBackoffMs: number;

  /**
   * @param decayMs After a node's quarantine ends, one of its failures is forgiven every `decayMs`. Default
   * never.
   */
  constructor(decayMs = Number.POSITIVE_INFINITY, maxBackoffMs: number = limits.quarantineLastMs) {
    this.#maxBackoffMs = maxBackoffMs;
    this.#decayMs = decayMs;
  }

  /**
   * Quarantines the id after a failure. The time doubles with each further failure in a row.
   * @param contact The contact that failed, if it is known.
   */
  recordFailure(
    id: ContactId,
    now: number,
    contact?: EncodedContact,
    firstBackoffMs: number = limits.quarantineFirstMs,
  ): void {
    const previous = this.#entries.get(id);
    if (previous !== undefined && isAlreadyCounted(previous, now, contact)) return;
    const earlierFailures = this.#countEarlierFailures(previous, now, contact);
    const maxMs = Math.max(firstBackoffMs, this.#maxBackoffMs);
    const until = now + backoffMs(firstBackoffMs, earlierFailures, maxMs);
    this.#entries.set(id, { failureCount: earlierFailures + 1, since: now, until, contact });
  }

  /** How many of a node's earlier failures still lengthen its next quarantine. */
  #countEarlierFailures(
    previous: QuarantineEntry | undefined,
    now: number,
    contact: EncodedContact | undefined,
  ): number {
    if (previous === undefined) return 0;
    const endedLongAgo = now >= previous.until + limits.quarantineLastMs;
    if (endedLongAgo) return 0;
    const hasContactChanged =
      contact !== undefined && previous.contact !== undefined && !previous.contact.equals(contact);
    if (hasContactChanged) return 0;
    const msSinceQuarantine = Math.max(now - previous.until, 0);
    const forgivenFailures = Math.floor(msSinceQuarantine / this.#decayMs);
    return Math.max(previous.failureCount - forgivenFailures, 0);
  }

  /** Extends a running quarantine to `until`, provided that the node failed at the contact's addresses. */
  prolong(id: ContactId, contact: EncodedContact, now: number, until: number): void {
    const entry = this.#entries.get(id);
    if (entry?.contact === undefined || now >= entry.until || until <= entry.until) return;
    if (haveSameAddresses(entry.contact, contact)) this.#entries.set(id, { ...entry, until });
  }

  clear(id: ContactId): void {
    this.#entries.delete(id);
  }

  has(id: ContactId, now: number): boolean {
    const entry = this.#entries.get(id);
    return entry !== undefined && now < entry.until;
  }

  /** Whether the id's last quarantine began at or after `time`. */
  beganSince(id: ContactId, time: number): boolean {
    const entry = this.#entries.get(id);
    return (entry?.since ?? Number.NEGATIVE_INFINITY) >= time;
  }

  /** Whether exactly this contact is quarantined. False if a different contact of the same id has failed. */
  hasContact(contact: EncodedContact, now: number): boolean {
    return this.has(contact.id, now) && this.#entries.get(contact.id)?.contact?.equals(contact) === true;
  }

  contacts(now: number): EncodedContact[] {
    return [...this.#entries.values()].flatMap(({ contact, until }) =>
      contact && now < until ? contact : [],
    );
  }

  get size(): number {
    return this.#entries.size;
  }
}

/**
 * Whether the contact is still quarantined for an earlier failure. A new failure is then ignored, so that requests
 * that were in flight together count as one.
 */
function isAlreadyCounted(
  previous: QuarantineEntry,
  now: number,
  contact: EncodedContact | undefined,
): boolean {
  if (now >= previous.until) return false;
  return contact === undefined || previous.contact?.equals(contact) === true;
}
