// Which nodes are to hold a contact since the last changes of the network, and which of the former holders hands it to them. Pure.

import { closestOf } from '../../base/id/closest-list.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { compareDistance } from '../../base/id/distance.js';
import type { Key } from '../../base/id/key.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

/** What has changed among the nodes that this one knows. */
export interface Changes {
  /** Nodes that have joined, and hold nothing yet. */
  readonly joined: ReadonlySet<ContactId>;
  /** Nodes that joined a little earlier: they may still be taking over what they were handed. */
  readonly settling: ReadonlySet<ContactId>;
  /** The keys of nodes that are gone. */
  readonly gone: readonly Key[];
}

/**
 * The nodes to which `own` hands a contact that it holds. Of the k closest nodes to its key, those that were not among them before are
 * new; each is served by one former holder, the closest to the new node: so one or two nodes serve a newcomer, not k. The contact's host
 * does not count as a holder: it does not go through what it has registered for this.
 * `others`: the closest other nodes, closest first, k of them where there are so many. `servers`: so many
 * former holders serve each new one instead.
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
  const isHolder = furthest === undefined || compareDistance(key, own.key, furthest.key) < 0;
  const isConcerned =
    others.some(({ id }) => joined.has(id)) ||
    gone.some((former) => furthest === undefined || compareDistance(key, former, furthest.key) < 0);
  if (!isHolder || !isConcerned) return [];
  const holders = closestOf(key, [own, ...others], k);
  const former: EncodedContact[] = [];
  const isNew: EncodedContact[] = [];
  // Of the nodes that were there before, how many are closer.
  let before = 0;
  for (const holder of holders) {
    const goneCloser = gone.filter((other) => compareDistance(key, other, holder.key) < 0).length;
    const hasJoined = joined.has(holder.id);
    if (hasJoined || before + goneCloser >= k) isNew.push(holder);
    else if (!settling.has(holder.id)) former.push(holder);
    if (!hasJoined) before++;
  }
  if (isNew.length === 0) return [];
  const serving = former.filter((node) => !haveSameAddresses(node, contact));
  return isNew.filter((node) => closestOf(node.key, serving, servers).includes(own));
}
