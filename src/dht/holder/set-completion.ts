// Completes a set after a handoff. A new holder stores only what hosts confirm, so it misses the members that dead
// hosts added. Unless the set uses leases, those members still belong to it. So once any host has confirmed its
// contact, the new holder fetches the whole set from other holders and merges it.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { NodeDeps } from '../deps.js';
import { reads } from '../lookup/reads.js';

export type SetCompletionDeps = Pick<NodeDeps, 'arbitration' | 'contacts' | 'finder'>;

export class SetCompletion {
  readonly #deps: SetCompletionDeps;
  // The ids of the sets that other holders have handed off. The value is true once one of the set's hosts has
  // confirmed its contact. Only then is the whole set fetched.
  readonly #offered = new LatestMap<ContactId, boolean>(limits.setsToComplete);
  #isRunning = false;

  constructor(deps: SetCompletionDeps) {
    this.#deps = deps;
  }

  /** Called when another holder hands off a contact that may be a set, merged from several hosts' contacts. */
  onOffered(contact: EncodedContact): void {
    const { arbitration, contacts } = this.#deps;
    if (!arbitration.mayMerge(contact.id)) return;
    this.#offered.set(contact.id, false);
    if (contacts.held.copiesOf(contact.id).length > 0) this.onHeld(contact.id);
  }

  /** Called when a host has confirmed a contact. If its id is that of a handed-off set, fetches the whole set. */
  onHeld(id: ContactId): void {
    if (!this.#offered.has(id)) return;
    this.#offered.set(id, true);
    if (!this.#isRunning) void this.#fetchSets();
  }

  /**
   * Fetches the sets with finds, which store their results. Runs one at a time, to leave capacity for the
   * application.
   */
  async #fetchSets(): Promise<void> {
    this.#isRunning = true;
    for (const [id, hasConfirmedPart] of this.#offered) {
      if (!hasConfirmedPart) continue;
      this.#offered.delete(id);
      // If the find fails, the set keeps only the members of live hosts.
      await this.#deps.finder.valueOf(id, reads.wholeSet).catch(() => {});
    }
    this.#isRunning = false;
  }
}
