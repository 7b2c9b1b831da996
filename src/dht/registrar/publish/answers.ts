// Handles the holders' answers to an announce. An answer names the holder's previous contact of the id and
// its current one. The arbiter compares both with our registration.

import type { TransportInfo } from '../../../base/contracts/transport.js';
import { type FaultCode, Refusal } from '../../../base/errors.js';
import { addressesOf } from '../../../base/wire/addresses.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { Nodes } from '../../../base/wire/messages.js';
import type { Observed } from '../../contacts/contact-rules.js';
import type { Contacts } from '../../contacts/contacts.js';

/** Refusals of a valid contact, because the holder has or had a rival contact of the id. */
export const CONFLICT_CODES: ReadonlySet<FaultCode> = new Set(['ID_KEY_MISMATCH', 'STALE_SEQ']);

export interface AnswersParts {
  readonly contacts: Contacts;
  /** A holder has answered with an invalid contact. */
  readonly onBadAnswer: (from: EncodedContact, refusal: Refusal) => void;
  /** A live holder refuses to store our contact. */
  readonly onNotHeld: (own: EncodedContact, holder: EncodedContact, code: FaultCode) => void;
}

export class Answers {
  readonly #parts: AnswersParts;
  /** Called for the host of a contact that ours has replaced. That host has to be notified. */
  readonly #onFormerHost: (own: EncodedContact, host: TransportInfo) => void;

  constructor(parts: AnswersParts, onFormerHost: (own: EncodedContact, host: TransportInfo) => void) {
    this.#parts = parts;
    this.#onFormerHost = onFormerHost;
  }

  /** Handles one holder's answer to the announce of `own`. */
  handle(own: EncodedContact, nodes: Nodes, from: EncodedContact): void {
    for (const before of nodes.conflicts) {
      if (before.id !== own.id) continue;
      // If the holder has no contact after our announce, `before` is a tombstone that has blocked ours.
      if (nodes.exact === undefined) this.#check(this.#parts.contacts.buried(before, from), from);
      else this.handlePrevious(own, before, nodes.exact.ttlSeconds * 1_000, from);
    }
    const isOther = this.handleExact(own, nodes, from);
    // The holder's arbiter has kept its previous contact.
    const kept = isOther ? nodes.conflicts.find((before) => nodes.exact?.contact.equals(before)) : undefined;
    // The arbiters differ unless ours would keep it too, as it does a set that already has our members.
    if (kept && (kept.parse() instanceof Refusal || !this.#parts.contacts.isBuriedBy(kept, own)))
      this.#parts.onNotHeld(own, from, 'ARBITER_MISMATCH');
  }

  /** Records the holder's current contact if it differs from ours. Returns whether it does. */
  handleExact(own: EncodedContact, { exact }: Nodes, from: EncodedContact): boolean {
    const { contact, ttlSeconds = 0 } = exact ?? {};
    if (contact?.id !== own.id || contact.equals(own)) return false;
    this.#check(this.#parts.contacts.reported(contact, { ttlMs: ttlSeconds * 1_000, from }), from);
    return true;
  }

  /** Records the contact that a holder had before ours. `ttlMs`: the remaining lifetime of its replica. */
  handlePrevious(own: EncodedContact, before: EncodedContact, ttlMs: number, from: EncodedContact): void {
    const { contacts } = this.#parts;
    this.#check(contacts.reported(before, { ttlMs, from, isFormer: true }), from);
    // Hosts that share an id do not replace each other.
    if (contacts.isShared(own) || contacts.known(own.id)?.equals(before)) return;
    const here = addressesOf(own).map((address) => JSON.stringify(address));
    for (const host of addressesOf(before))
      if (!here.includes(JSON.stringify(host))) this.#onFormerHost(own, host);
  }

  /** Reports an invalid contact, unless it is only an older version or has another owner. */
  #check(observed: Observed | Refusal, from: EncodedContact): void {
    const isInvalid = observed instanceof Refusal && !CONFLICT_CODES.has(observed.code);
    if (isInvalid) this.#parts.onBadAnswer(from, observed);
  }
}
