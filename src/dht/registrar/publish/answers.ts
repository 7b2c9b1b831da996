// What holders answer to an announce: which contact of the id they had before, and which they have now. Our registration meets both by the
// arbiter. The host of an older contact is told of ours.

import type { TransportInfo } from '../../../base/contracts/transport.js';
import { type FaultCode, Refusal } from '../../../base/errors.js';
import { addressesOf } from '../../../base/wire/addresses.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { Nodes } from '../../../base/wire/messages.js';
import type { Observed } from '../../contacts/contact-rules.js';
import type { AnnounceParts } from './announce.js';

/** Why a holder does not take a contact though nothing is wrong with it: it has something else of the id, or has had. */
export const KNOWS_BETTER: ReadonlySet<FaultCode> = new Set(['ID_KEY_MISMATCH', 'STALE_SEQ']);

type Parts = Pick<AnnounceParts, 'contacts' | 'onRefused' | 'onNotHeld'>;

export class Answers {
  readonly #parts: Parts;
  /** `host` has registered an older contact. It does not hear of ours by itself. */
  readonly #onOlder: (own: EncodedContact, host: TransportInfo) => void;

  constructor(parts: Parts, onOlder: (own: EncodedContact, host: TransportInfo) => void) {
    this.#parts = parts;
    this.#onOlder = onOlder;
  }

  /** A holder has answered a request for the id that announced our own. */
  hear(own: EncodedContact, nodes: Nodes, from: EncodedContact): void {
    for (const before of nodes.conflicts) {
      if (before.id !== own.id) continue;
      // A holder that has nothing after an announce remembers a newer contact that was withdrawn.
      if (nodes.exact === undefined) this.#check(this.#parts.contacts.buried(before, from), from);
      else this.stood(own, before, nodes.exact.ttlSeconds * 1_000, from);
    }
    const isOther = this.hearExact(own, nodes, from);
    // Its arbiter has kept the contact that it had.
    const kept = isOther ? nodes.conflicts.find((before) => nodes.exact?.contact.equals(before)) : undefined;
    // A set that has our members already is kept by our arbiter, too.
    if (kept && (kept.parse() instanceof Refusal || !this.#parts.contacts.isBuriedBy(kept, own)))
      this.#parts.onNotHeld(own, from, 'ARBITER_MISMATCH');
  }

  /** Whether the holder has another contact of the id than ours. */
  hearExact(own: EncodedContact, { exact }: Nodes, from: EncodedContact): boolean {
    const { contact, ttlSeconds = 0 } = exact ?? {};
    if (contact?.id !== own.id || contact.equals(own)) return false;
    this.#check(this.#parts.contacts.reported(contact, { ttlMs: ttlSeconds * 1_000, from }), from);
    return true;
  }

  /** A holder had another contact before ours came. `ttlMs`: for how long it keeps what it has now. */
  stood(own: EncodedContact, before: EncodedContact, ttlMs: number, from: EncodedContact): void {
    const { contacts } = this.#parts;
    this.#check(contacts.reported(before, { ttlMs, from, isFormer: true }), from);
    // Hosts that share an id stand beside each other.
    if (contacts.isShared(own) || contacts.known(own.id)?.equals(before)) return;
    const here = addressesOf(own).map((address) => JSON.stringify(address));
    for (const host of addressesOf(before))
      if (!here.includes(JSON.stringify(host))) this.#onOlder(own, host);
  }

  /** A holder is not at fault for having had a version before ours, or one of another owner. */
  #check(observed: Observed | Refusal, from: EncodedContact): void {
    const isFault = observed instanceof Refusal && !KNOWS_BETTER.has(observed.code);
    if (isFault) this.#parts.onRefused(from, observed);
  }
}
