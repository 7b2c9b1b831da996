// The claims that were handed to this node after their owners had exited. Nobody can confirm them, so they are never
// served, and they block no vote. They only tell a newcomer whose name it takes over, which saves a ballot and a find.
//
// Any later news of an id deletes its entry. A missing entry only costs time.

import type { ContactId } from '../../../../base/id/contact-id.js';
import { LatestMap } from '../../../../base/runtime/latest-map.js';
import type { HostCopy } from '../../contacts/copy.js';

const MAX_COPIES = 10_000;
/** An actor's contact is about 250 bytes. Larger ones are not worth their memory. */
const MAX_CONTACT_BYTES = 1_024;

export class ExitedOwners {
  readonly #copies = new LatestMap<ContactId, HostCopy>(MAX_COPIES);

  get(id: ContactId): HostCopy | undefined {
    return this.#copies.get(id);
  }

  add(copy: HostCopy): void {
    const { contact } = copy;
    if (!copy.leaseMs || contact.bytes.length > MAX_CONTACT_BYTES) return;
    contact.forgetParsed();
    this.#copies.set(contact.id, copy);
  }

  delete(id: ContactId): void {
    this.#copies.delete(id);
  }

  dropExpired(now: number): void {
    for (const [id, { expiresAt }] of this.#copies) if (expiresAt <= now) this.#copies.delete(id);
  }
}
