// The registrations that claims have taken over from unresponsive hosts. They are ignored, whatever the
// arbiter prefers, until `claim/former-owners.ts` has told their hosts about the takeover.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { type Copy, type HostCopy, isSameHost } from './copy.js';

export class TakenOver {
  /** The number of registrations. */
  size = 0;
  // Holds at most limits.takenOver copies in all.
  readonly #copies = new LazyMap<ContactId, readonly HostCopy[]>();

  /** Returns false if there is no room, or if the registration is here already. */
  add(copy: HostCopy): boolean {
    if (this.size >= limits.takenOver || this.find(copy) !== undefined) return false;
    const { id } = copy.contact;
    this.#copies.set(id, [...(this.#copies.get(id) ?? []), copy]);
    this.size++;
    return true;
  }

  /** `taken` must be the same object that was passed to `add`. */
  delete(taken: HostCopy): void {
    const { id } = taken.contact;
    const before = this.#copies.get(id) ?? [];
    const after = before.filter((copy) => copy !== taken);
    this.size -= before.length - after.length;
    if (after.length > 0) this.#copies.set(id, after);
    else this.#copies.delete(id);
  }

  /**
   * The taken-over registration that the copy is a version of, if any. A claim keeps its timestamp (`stamp`) when
   * it is updated. So a copy with a later stamp is a new registration, and does not match. A copy without a stamp
   * (0) is compared by content.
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
