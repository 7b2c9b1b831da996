// A set without leases keeps the members of hosts that have ended, and no host confirms those. So a new holder
// looks the set up at other holders, once it has a part from a host. The find adds to the held set.

import { Refusal } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Arbitration } from '../contacts/arbitrate.js';
import type { Contacts } from '../contacts/contacts.js';
import type { Finder } from '../lookup/find.js';

export interface SetCompletionParts {
  readonly arbitration: Pick<Arbitration, 'keeps' | 'isPart' | 'isOfSeveral'>;
  readonly contacts: Pick<Contacts, 'held'>;
  readonly finder: Pick<Finder, 'find'>;
}

/** This node and three others, which may be new holders, too. */
const AGREE = 4;

export class SetCompletion {
  readonly #parts: SetCompletionParts;
  // The sets that were handed over, and whether each is to be looked up now. The others wait for a first part.
  readonly #offered = new LatestMap<ContactId, boolean>(limits.setsToComplete);
  #isRunning = false;

  constructor(parts: SetCompletionParts) {
    this.#parts = parts;
  }

  /** Another holder has handed over the contact. */
  onOffered(contact: EncodedContact): void {
    const { arbitration, contacts } = this.#parts;
    if (contact.parse() instanceof Refusal || arbitration.isPart(contact)) return;
    const held = contacts.held.get(contact.id)?.contact;
    if (!arbitration.isOfSeveral(contact) || (held && arbitration.keeps(held, contact))) return;
    this.#offered.set(contact.id, false);
    if (held !== undefined) this.onHeld(contact.id);
  }

  /** A host has confirmed a contact of the id. */
  onHeld(id: ContactId): void {
    if (!this.#offered.has(id)) return;
    this.#offered.set(id, true);
    if (!this.#isRunning) void this.#run();
  }

  /** One find at a time, so that those of the application have room. */
  async #run(): Promise<void> {
    this.#isRunning = true;
    for (const [id, isDue] of this.#offered) {
      if (!isDue) continue;
      this.#offered.delete(id);
      // A set that cannot be looked up now has the members of its living hosts.
      await this.#parts.finder.find(id, { agree: AGREE }).catch(() => {});
    }
    this.#isRunning = false;
  }
}
