// Reports to the application that a holder refuses a registration, once per registration and error code.

import type { FaultCode } from '../../../base/errors.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { RegistrarParts } from '../parts.js';

export class Refusals {
  readonly #parts: RegistrarParts;
  readonly #reported = new WeakMap<EncodedContact, Set<FaultCode>>();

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

  /** False if the registration was replaced on this node, or displaced by another node's contact. */
  #isCurrent(own: EncodedContact): boolean {
    const { contacts } = this.#parts;
    const rival = contacts.rivalOf(own.id);
    return contacts.registrations.own(own.id) === own && (rival === undefined || rival.isMerge === true);
  }
}
