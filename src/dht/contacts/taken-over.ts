// The registrations that claims have taken over from silent hosts. They do not count, whatever the arbiter
// prefers, until their hosts have learned of it. `claim/former-owners.ts` tells the hosts.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { type Copy, type HostCopy, isSameHost } from './copy.js';

export class TakenOver {
  /** The number of registrations. */
  size = 0;
  // Bounded by limits.takenOver.
  readonly #copies = new LazyMap<ContactId, readonly HostCopy[]>();

  /** Returns false if there is no room, or if the registration is here already. */
  add(copy: HostCopy): boolean {
    if (this.size >= limits.takenOver || this.find(copy) !== undefined) return false;
    const { id } = copy.contact;
    this.#copies.set(id, [...(this.#copies.get(id) ?? []), copy]);
    this.size++;
    return true;
  }

  /** `taken` is an argument of `add`. */
  delete(taken: HostCopy): void {
    const { id } = taken.contact;
    const before = this.#copies.get(id) ?? [];
    const after = before.filter((copy) => copy !== taken);
    this.size -= before.length - after.length;
    if (after.length > 0) this.#copies.set(id, after);
    else this.#copies.delete(id);
  }

  /**
   * The taken-over registration of which this is a copy. All versions of a claim have its stamp, and a later
   * registration of its host has a later one. Without a stamp, only the content can tell.
   */
  find(copy: Copy): HostCopy | undefined {
    if (this.size === 0 || copy.isMerge) return undefined;
    const isOf = (taken: HostCopy) =>
      copy.stamp === 0
        ? copy.contact.equals(taken.contact)
        : copy.stamp <= taken.stamp && isSameHost(copy, taken);
    return this.#copies.get(copy.contact.id)?.find(isOf);
  }
}
