// The fields that a claim adds to its contact. They are in the contact, so holders pass them on.

import type { Contact } from '../../../base/contracts/contact.js';
import { Refusal } from '../../../base/errors.js';
import { contactIdOfBytes } from '../../../base/id/contact-id.js';
import { HOST_KEY } from '../../../base/local-view.js';
import { EncodedContact } from '../../../base/wire/contact-codec.js';
import { CLAIM_MARKS, type HostCopy } from '../../entities/contacts/copy.js';
import type { NodeDeps } from '../../entities/deps.js';
import type { GroupTerms } from './pledges/terms.js';

export interface MarksDeps extends Pick<NodeDeps, 'options' | 'self'> {
  readonly groupTerms: Pick<GroupTerms, 'doAllPledge'> | undefined;
}

const NONCE_BYTES = 9;

export class Marks {
  readonly #deps: MarksDeps;
  #nonce: string | undefined;

  constructor(deps: MarksDeps) {
    this.#deps = deps;
  }

  /** The contact with this process's marks in place of any others. One that has no room for them goes without. */
  addTo(given: EncodedContact): EncodedContact {
    const marks = this.#for(given.contact);
    const hasNone = Object.keys(marks).length === 0;
    if (hasNone && !Object.keys(CLAIM_MARKS).some((field) => field in given.contact)) return given;
    const { claimPledged: _pledged, claimNonce: _nonce, ...fields } = given.contact;
    const marked = EncodedContact.encode({ ...fields, ...marks });
    return marked instanceof Refusal ? given : marked;
  }

  /**
   * `claimPledged` says that the owner stops when its pledges end. `claimNonce` tells two client-only hosts apart, which
   * may have the same relays. If their contacts were equal, neither would ever lose. An actor's key does the same.
   */
  #for(contact: Partial<Contact>): Partial<Record<keyof typeof CLAIM_MARKS, unknown>> {
    const { options, self } = this.#deps;
    const needsNonce = self.isClientOnly && contact[HOST_KEY] === undefined;
    if (needsNonce) this.#nonce ??= contactIdOfBytes(options.runtime.randomBytes(NONCE_BYTES));
    return {
      ...(options.maxLeaseMs !== undefined && { claimPledged: true }),
      ...(needsNonce && { claimNonce: this.#nonce }),
    };
  }

  /** Whether pledges alone decide when the copy's host may be replaced. */
  isPledged({ contact, leaseMs }: HostCopy): boolean {
    return (
      this.#deps.groupTerms?.doAllPledge === true && Boolean(leaseMs) && contact.contact.claimPledged === true
    );
  }
}
