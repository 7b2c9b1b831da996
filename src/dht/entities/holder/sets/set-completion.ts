// Completes a grow-only set that another holder has handed off.
//
// `handed-merges.ts` cannot take the sender's merge while an undeclared arbiter has never merged. So once any host has
// confirmed its contact, or has failed to, the new holder also fetches the set from the other holders.
//
// A holder keeps a set only while it has some host's copy. It therefore also keeps the copy of an absent host, which has
// exited or is cut off. Otherwise the set would vanish halfway through a rolling restart, since a find needs half of the
// holders. And during a partition, new holders would delete it with the last host on their side.
//
// Invariant: a copy that no host has confirmed is stored only if a find returns a set that already includes it. So a
// handoff can neither invent a set nor bring back a deleted one.

import type { ContactId } from '../../../../base/id/contact-id.js';
import { limits } from '../../../../base/limits.js';
import { LatestMap } from '../../../../base/runtime/latest-map.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import {
  asConfirmed,
  asOutranked,
  type Copy,
  type HostCopy,
  isHostedAt,
  isSameHost,
} from '../../contacts/copy.js';
import type { NodeDeps } from '../../deps.js';
import { reads } from '../../find/reads.js';

export type SetCompletionDeps = Pick<NodeDeps, 'options' | 'self' | 'arbitration' | 'contacts' | 'finder'>;

interface PendingSet {
  /** Whether a host has confirmed its contact or is absent. Until then, the set is not fetched. */
  isDue: boolean;
  /** Of the copies whose hosts are absent, the one that expires last. */
  orphan?: HostCopy;
}

export class SetCompletion {
  readonly #deps: SetCompletionDeps;
  // The sets that other holders have handed off.
  readonly #setsToFetch = new LatestMap<ContactId, PendingSet>(limits.setsToComplete);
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
    if (!this.#setsToFetch.has(contact.id)) this.#setsToFetch.set(contact.id, { isDue: false });
    const hasConfirmedPart = contacts.held.copiesOf(contact.id).length > 0;
    if (hasConfirmedPart) this.onConfirmed(contact.id);
  }

  /** Called when a host has confirmed a contact. If its id is that of a handed-off set, fetches the whole set. */
  onConfirmed(id: ContactId): void {
    const pending = this.#setsToFetch.get(id);
    if (pending !== undefined) this.#fetchSoon(id, pending);
  }

  /** Called for a handed-off copy whose host has exited or does not respond. */
  onHostAbsent(copy: HostCopy): void {
    const { arbitration, contacts, self } = this.#deps;
    const { contact } = copy;
    const isSet = this.#setsToFetch.has(contact.id) || arbitration.isKnownToMerge(contact);
    if (!isSet || !arbitration.mayBeSet(contact) || arbitration.isLeasedSet(contact)) return;
    // A node stores no replica that has its own address.
    if (isHostedAt(copy, self.contact) || contacts.held.has(contact)) return;
    const pending = this.#setsToFetch.get(contact.id) ?? { isDue: true };
    if (copy.expiresAt > (pending.orphan?.expiresAt ?? 0)) pending.orphan = copy;
    this.#fetchSoon(contact.id, pending);
  }

  #fetchSoon(id: ContactId, pending: PendingSet): void {
    this.#setsToFetch.set(id, { ...pending, isDue: true });
    if (!this.#isFetching) void this.#fetchSets();
  }

  /** Fetches the due sets one at a time, to leave capacity for the application's finds. */
  async #fetchSets(): Promise<void> {
    this.#isFetching = true;
    for (let id = this.#nextDue(); id !== undefined; id = this.#nextDue()) {
      const { orphan } = this.#setsToFetch.get(id) as PendingSet;
      this.#setsToFetch.delete(id);
      // The find stores its result. If it fails, the set keeps only the members of live hosts.
      const set = await this.#deps.finder.findCopy(id, reads.wholeSet).catch(() => undefined);
      if (set !== undefined && orphan !== undefined) this.#keepIfIncluded(orphan, set);
    }
    this.#isFetching = false;
  }

  #keepIfIncluded(orphan: HostCopy, set: Copy): void {
    const { arbitration, contacts, options } = this.#deps;
    const hasNewerCopy = contacts.copiesOf(set.contact.id).some((copy) => isSameHost(copy, orphan));
    if (hasNewerCopy || !contacts.values.isSet(set)) return;
    // The arbiter may take the fields outside the set from either argument.
    const merges = [
      arbitration.decide(set.contact, orphan.contact),
      arbitration.decide(orphan.contact, set.contact),
    ];
    if (!merges.some((merge) => merge.equals(set.contact))) return;
    // With this status, the host is asked before each use, so the copy never passes for that of a running host.
    contacts.replicas.storeFromHost(asOutranked(asConfirmed(orphan, options.runtime.now())));
    if (set.isMerge) contacts.replicas.storeMerge(set);
  }

  /** Starts over each time, because an iterator would miss the sets that became due during a fetch. */
  #nextDue(): ContactId | undefined {
    for (const [id, { isDue }] of this.#setsToFetch) if (isDue) return id;
    return undefined;
  }
}
