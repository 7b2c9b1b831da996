// Tells the application which of its registrations another node refuses to hold: once for each registration and reason.

import type { FaultCode } from '../../../base/errors.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { Arbitration } from '../../contacts/arbitrate.js';
import type { Contacts } from '../../contacts/contacts.js';
import type { Reports } from '../../reports.js';

interface RefusalsParts {
  readonly contacts: Contacts;
  readonly arbitration: Arbitration;
  readonly reports: Reports;
}

export class Refusals {
  readonly #parts: RefusalsParts;
  // The reasons that were told of a registration. They go with it.
  readonly #told = new WeakMap<EncodedContact, Set<FaultCode>>();

  constructor(parts: RefusalsParts) {
    this.#parts = parts;
  }

  /** `holder` is alive and does not take `own`. */
  refused(own: EncodedContact, holder: EncodedContact, code: FaultCode): void {
    // A busy node is told again soon.
    if (code === 'RATE_LIMITED' || !this.#stands(own)) return;
    const told = this.#told.get(own) ?? new Set();
    if (told.has(code)) return;
    this.#told.set(own, told.add(code));
    this.#parts.reports.registrationRefused({ id: own.id, holder: holder.id, code });
  }

  /** Whether the registration still counts. Otherwise it was replaced here, or the event `displaced` has named its successor. */
  #stands(own: EncodedContact): boolean {
    const { contacts, arbitration } = this.#parts;
    const standing = contacts.hosted(own.id);
    if (standing === undefined || contacts.registrations.own(own.id) !== own) return false;
    return standing.equals(own) || arbitration.isMerged(own, standing);
  }
}
