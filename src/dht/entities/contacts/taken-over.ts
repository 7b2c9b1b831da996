// When a claim takes an id from an unresponsive host, that host's old registration is listed here. A listed
// registration is ignored even if the arbiter prefers it, until `claim/voter/former-owners.ts` has told the old host.

import type { ContactId } from '../../../base/id/contact-id.js';
import { limits } from '../../../base/limits.js';
import { LazyMap } from '../../../base/runtime/lazy-map.js';
import { type Copy, type HostCopy, isSameHost, NO_STAMP } from './copy.js';

export class TakenOver {
  /** How many taken-over registrations are recorded, across all ids. */
  size = 0;
  // Holds at most limits.takenOver copies in all.
  readonly #copies = new LazyMap<ContactId, readonly HostCopy[]>();

  /** Records that a claim has taken over the registration. Returns false if already listed, or out of room. */
  add(copy: HostCopy): boolean {
    if (this.size >= limits.takenOver || this.find(copy) !== undefined) return false;
    const { id } = copy.contact;
    this.#copies.set(id, [...(this.#copies.get(id) ?? []), copy]);
    this.size++;
    return true;
  }

  /** Forgets a takeover. The argument must be the very object that was added. */
  delete(registration: HostCopy): void {
    const { id } = registration.contact;
    const copies = this.#copies.get(id) ?? [];
    const remainingCopies = copies.filter((copy) => copy !== registration);
    this.size -= copies.length - remainingCopies.length;
    if (remainingCopies.length > 0) this.#copies.set(id, remainingCopies);
    else this.#copies.delete(id);
  }

  /** If false, `find` has no result for a copy of the announced contact. This needs no parsing. */
  mayInclude({ id, stamp = NO_STAMP }: HostCopy['contact']): boolean {
    return this.#copies.get(id)?.some((copy) => stamp <= copy.stamp) === true;
  }

  /** The taken-over registration that the copy is a version of, if any. */
  find(copy: Copy): HostCopy | undefined {
    if (this.size === 0 || copy.isMerge) return undefined;
    return this.#copies.get(copy.contact.id)?.find((registration) => isVersionOf(copy, registration));
  }
}

/**
 * Whether the copy is the taken-over registration, or an earlier one from the same host. A `stamp` orders the
 * registrations of an id. If the copy has none, only an identical contact matches.
 */
function isVersionOf(copy: HostCopy, registration: HostCopy): boolean {
  if (copy.stamp === NO_STAMP) return copy.contact.equals(registration.contact);
  // Updating a claimed contact keeps its `stamp`, so a higher `stamp` means a new registration.
  return copy.stamp <= registration.stamp && isSameHost(copy, registration);
}
