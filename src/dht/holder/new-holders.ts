// After nodes join or leave, decides to which new holders of a contact this node must send its replica.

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
 * The new holders to which this node, `own`, must send the contact. A new holder is among the k closest nodes now
 * and was not before. It gets the contact from the `senderCount` earlier holders that are closest to it. The
 * contact's host never sends, since it does not scan its registrations for handoff.
 * `others` lists up to k other nodes, closest to the contact first.
 */
export function newHoldersOf(
  contact: EncodedContact,
  own: EncodedContact,
  others: readonly EncodedContact[],
  k: number,
  { joined, settling, gone }: Changes,
  senderCount = 1,
): readonly EncodedContact[] {
  const { key } = contact;
  const furthest = others[k - 1];
  const isAffected =
    others.some(({ id }) => joined.has(id)) ||
    gone.some((former) => furthest === undefined || compareDistance(key, former, furthest.key) < 0);
  if (!isAffected) return [];
  const former: EncodedContact[] = [];
  const added: EncodedContact[] = [];
  // Counts the nodes that are closer to the key than `holder`, except those that have just joined.
  let survivorsCloser = 0;
  for (const [place, holder] of closestOf(key, [own, ...others], k + 1).entries()) {
    const goneCloser = gone.filter((other) => compareDistance(key, other, holder.key) < 0).length;
    const hasJoined = joined.has(holder.id);
    const wasTooFar = survivorsCloser + goneCloser >= k;
    const isNew = hasJoined || wasTooFar;
    if (isNew && place < k) added.push(holder);
    // `former` collects the earlier holders that can be expected to send. A node that has dropped out of the k
    // closest is left out. This node is the exception, since it may be the only holder near the newcomer.
    else if (!isNew && !settling.has(holder.id) && (place < k || holder === own)) former.push(holder);
    if (!hasJoined) survivorsCloser++;
  }
  if (added.length === 0) return [];
  const possibleSenders = former.filter((node) => !haveSameAddresses(node, contact));
  return added.filter((node) => closestOf(node.key, possibleSenders, senderCount).includes(own));
}
