// Finds the new holders of a contact after churn, and the earlier holders that send it to each of them.

import { closestOf } from '../../base/id/closest-list.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { compareDistance } from '../../base/id/distance.js';
import type { Key } from '../../base/id/key.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

/** Recent changes of the routing table. */
export interface Changes {
  /** Nodes that have joined, and hold nothing yet. */
  readonly joined: ReadonlySet<ContactId>;
  /** Nodes that joined a little earlier and may still be receiving their replicas. */
  readonly settling: ReadonlySet<ContactId>;
  /** The keys of nodes that are gone. */
  readonly gone: readonly Key[];
}

/**
 * The new holders to which our node, `own`, must send the contact. A new holder is among the k closest nodes
 * now and was not before. `servers` is how many earlier holders send to a new one: those closest to it.
 * The contact's host never sends, since it does not scan its registrations for handoff.
 * `others`: up to k other nodes closest to the contact, closest first.
 */
export function newHoldersOf(
  contact: EncodedContact,
  own: EncodedContact,
  others: readonly EncodedContact[],
  k: number,
  { joined, settling, gone }: Changes,
  servers = 1,
): readonly EncodedContact[] {
  const { key } = contact;
  const furthest = others[k - 1];
  const isAffected =
    others.some(({ id }) => joined.has(id)) ||
    gone.some((former) => furthest === undefined || compareDistance(key, former, furthest.key) < 0);
  if (!isAffected) return [];
  const former: EncodedContact[] = [];
  const added: EncodedContact[] = [];
  // The number of closer nodes that were present before the changes.
  let before = 0;
  for (const [place, holder] of closestOf(key, [own, ...others], k + 1).entries()) {
    const goneCloser = gone.filter((other) => compareDistance(key, other, holder.key) < 0).length;
    const hasJoined = joined.has(holder.id);
    const isNew = hasJoined || before + goneCloser >= k;
    if (isNew && place < k) added.push(holder);
    // A holder that a newcomer pushed out still sends, since it may be the only one near the newcomer. The
    // other holders do not count on that.
    else if (!isNew && !settling.has(holder.id) && (place < k || holder === own)) former.push(holder);
    if (!hasJoined) before++;
  }
  if (added.length === 0) return [];
  const serving = former.filter((node) => !haveSameAddresses(node, contact));
  return added.filter((node) => closestOf(node.key, serving, servers).includes(own));
}
