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
  readonly joinedIds: ReadonlySet<ContactId>;
  /** Nodes that joined a little earlier and may still be receiving their replicas. */
  readonly settlingIds: ReadonlySet<ContactId>;
  readonly departedKeys: readonly Key[];
}

/**
 * The new holders to which this node must send the contact.
 * @param otherNodes Up to `replicas` nodes other than this one, closest to the contact first.
 * @param senderCount Each new holder gets the contact from this many earlier holders: the ones closest to it.
 */
export function newHoldersOf(
  contact: EncodedContact,
  self: EncodedContact,
  otherNodes: readonly EncodedContact[],
  replicas: number,
  changes: Changes,
  senderCount = 1,
): readonly EncodedContact[] {
  const { key } = contact;
  if (!mayHaveNewHolders(key, otherNodes, replicas, changes)) return [];
  const closestNodes = closestOf(key, [self, ...otherNodes], replicas + 1);
  const earlierHolders = holdersBeforeChanges(key, closestNodes, replicas, changes);
  const newHolders = closestNodes.filter((node, rank) => rank < replicas && !earlierHolders.includes(node));
  if (newHolders.length === 0) return [];
  // The next closest node after the holders. If it was a holder before the changes, it has been displaced.
  const displacedNode = closestNodes[replicas];
  const possibleSenders = earlierHolders.filter((node) => {
    // The displaced node is no longer a holder, so do not count on it to send. If we are the displaced node, we
    // still send, because we may be the only one near the new holder that has the copy.
    if (node === displacedNode && node !== self) return false;
    return canSend(node, contact, changes);
  });
  return newHolders.filter((node) => closestOf(node.key, possibleSenders, senderCount).includes(self));
}

/** Whether a node has joined or left among those closest to the key. */
function mayHaveNewHolders(
  key: Key,
  closestNodes: readonly EncodedContact[],
  replicas: number,
  { joinedIds, departedKeys }: Changes,
): boolean {
  if (closestNodes.some(({ id }) => joinedIds.has(id))) return true;
  const furthestHolder = closestNodes[replicas - 1];
  // With fewer than `replicas` other nodes, any departed node may have been a holder.
  if (furthestHolder === undefined) return departedKeys.length > 0;
  return departedKeys.some((departedKey) => compareDistance(key, departedKey, furthestHolder.key) < 0);
}

/** Those of the nodes that were among the `replicas` closest to the key before the joins and departures. */
function holdersBeforeChanges(
  key: Key,
  nodesClosestFirst: readonly EncodedContact[],
  replicas: number,
  { joinedIds, departedKeys }: Changes,
): readonly EncodedContact[] {
  const holders: EncodedContact[] = [];
  for (const node of nodesClosestFirst) {
    if (joinedIds.has(node.id)) continue;
    const closerDepartures = departedKeys.filter(
      (departedKey) => compareDistance(key, departedKey, node.key) < 0,
    );
    const formerRank = holders.length + closerDepartures.length;
    if (formerRank >= replicas) break;
    holders.push(node);
  }
  return holders;
}

function canSend(holder: EncodedContact, contact: EncodedContact, { settlingIds }: Changes): boolean {
  const mayStillLackCopy = settlingIds.has(holder.id);
  if (mayStillLackCopy) return false;
  // The contact's host will not send it, because a change of holders makes nodes send only their replicas.
  const isHost = haveSameAddresses(holder, contact);
  return !isHost;
}
