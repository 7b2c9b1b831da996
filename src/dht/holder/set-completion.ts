// Completes a grow-only set that another holder has handed off.
//
// A new holder stores only what hosts confirm, so it misses the members that dead hosts added. Those still belong
// to the set, unless its members expire with their hosts. So once any host has confirmed its contact, the new
// holder fetches the whole set from the other holders.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { NodeDeps } from '../deps.js';
import { reads } from '../lookup/reads.js';

export type SetCompletionDeps = Pick<NodeDeps, 'arbitration' | 'contacts' | 'finder'>;

export class SetCompletion {
  readonly #deps: SetCompletionDeps;
  // The sets that other holders have handed off. A set is fetched only after a host confirms its contact.
  readonly #setsToFetch = new LatestMap<ContactId, 'unconfirmed' | 'confirmed'>(limits.setsToComplete);
  #isFetching = false;

  constructor(deps: SetCompletionDeps) {
    this.#deps = deps;
  }

  /**
   * Notes that a handed-off contact may be a set. The whole set is fetched once a host has confirmed a part of
   * it.
   */
  onPossibleMerge(contact: EncodedContact): void {
    const { arbitration, contacts } = this.#deps;
    if (!arbitration.mayMerge(contact.id)) return;
    this.#setsToFetch.set(contact.id, 'unconfirmed');
    const hasConfirmedPart = contacts.held.copiesOf(contact.id).length > 0;
    if (hasConfirmedPart) this.onConfirmed(contact.id);
  }

  /** Called when a host has confirmed a contact. If its id is that of a handed-off set, fetches the whole set. */
  onConfirmed(id: ContactId): void {
    if (!this.#setsToFetch.has(id)) return;
    this.#setsToFetch.set(id, 'confirmed');
    if (!this.#isFetching) void this.#fetchSets();
  }

  /** Fetches the confirmed sets one at a time, to leave capacity for the application's finds. */
  async #fetchSets(): Promise<void> {
    this.#isFetching = true;
    for (let id = this.#nextConfirmed(); id !== undefined; id = this.#nextConfirmed()) {
      this.#setsToFetch.delete(id);
      // The find stores its result. If it fails, the set keeps only the members of live hosts.
      await this.#deps.finder.findCopy(id, reads.wholeSet).catch(() => {});
    }
    this.#isFetching = false;
  }

  /** Starts over each time, because an iterator would miss the sets that were confirmed during a fetch. */
  #nextConfirmed(): ContactId | undefined {
    for (const [id, state] of this.#setsToFetch) if (state === 'confirmed') return id;
    return undefined;
  }
}
