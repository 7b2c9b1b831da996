// Reports to the application that a holder refuses a registration, once per registration and error code.
//
// A holder that cannot dial us back drops our contacts, but only after it has answered the announce. To
// detect that our address is wrong, we later ask one holder whether it has our first registration.

import type { FaultCode } from '../../../base/errors.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { RegistrarParts } from '../parts.js';
import type { AckLevel } from './acks.js';

/** The delays before we ask the holder. By then its dial has failed, and our session is still open. */
const CHECKS_MS = [10_000, 30_000];

export class Refusals {
  readonly #parts: RegistrarParts;
  readonly #reported = new WeakMap<EncodedContact, Set<FaultCode>>();
  #checks = 0;

  constructor(parts: RegistrarParts) {
    this.#parts = parts;
  }

  report(own: EncodedContact, holder: EncodedContact, code: FaultCode): void {
    // A rate-limited announce is repeated soon.
    if (code === 'RATE_LIMITED' || !this.#isCurrent(own)) return;
    const reported = this.#reported.get(own) ?? new Set();
    if (reported.has(code)) return;
    this.#reported.set(own, reported.add(code));
    this.#parts.reports.registrationRefused({ id: own.id, holder: holder.id, code });
  }

  /** Starts the check of this node's address after the first acknowledged announce. */
  onAnnounced(id: ContactId | undefined, ackLevel: AckLevel): void {
    const isFirst = this.#checks === 0 && ackLevel !== 'none' && !this.#parts.self.isDialOnly;
    if (isFirst && id !== undefined) this.#checkLater(id);
  }

  /** False if the registration was replaced on this node, or displaced by another node's contact. */
  #isCurrent(own: EncodedContact): boolean {
    const { contacts, arbitration } = this.#parts;
    const current = contacts.hosted(own.id);
    if (current === undefined || contacts.registrations.own(own.id) !== own) return false;
    return current.equals(own) || arbitration.isMerged(own, current);
  }

  #checkLater(id: ContactId): void {
    const ms = CHECKS_MS[this.#checks++];
    if (ms !== undefined) this.#parts.alarms.after(ms, () => void this.#check(id));
  }

  async #check(id: ContactId): Promise<void> {
    const { client, contacts, routing } = this.#parts;
    const own = contacts.registrations.own(id);
    const [holder] = own === undefined ? [] : routing.closest(own.key, 1);
    if (own === undefined || holder === undefined) return;
    try {
      const nodes = await client.findNode(holder, { target: { id: own.idBytes }, exactWillDo: true });
      if (nodes.unreached) this.report(own, holder, 'DIAL_FAILED');
      else if (nodes.exact === undefined) this.#checkLater(id);
    } catch {
      // A failed request says nothing about this node's address.
    }
  }
}
