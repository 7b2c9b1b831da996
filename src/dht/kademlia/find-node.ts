// Kademlia's response to FIND-NODE: the nodes of the routing table that are closest to the target.

import { keyOf } from '../../base/id/key.js';
import { prefixOf } from '../../base/id/prefix.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { FindNode } from '../../base/wire/messages.js';
import { reachOf } from '../../base/wire/reach.js';
import type { Session } from '../../net/session/session.js';
import type { Joiners } from './join/joiners.js';
import type { Routing } from './routing/routing.js';

export interface ClosestNodesDeps {
  readonly options: { readonly k: number; readonly replicas: number };
  readonly routing: Pick<Routing, 'closest' | 'isAmongClosest' | 'isTooFarToHold'>;
  readonly joiners: Pick<Joiners, 'latestProcessOf'>;
}

/**
 * The nodes that the asker can dial, closest first. Leaves out those that it says it knows.
 * @param hasTarget Whether the response also has a usable contact of the target, which may end the lookup.
 */
export function closestNodesFor(
  { target, exactWillDo, known, isJoining }: FindNode,
  session: Session,
  { options, routing, joiners }: ClosestNodesDeps,
  hasTarget: boolean,
): readonly EncodedContact[] {
  const key = 'id' in target ? keyOf(target.id) : target.key;
  const reach = reachOf(session);
  const isOther = ({ id }: EncodedContact) => id !== session.peer?.id;
  if (known !== undefined) {
    const count = Math.min(Math.max(known.length, options.replicas), options.k);
    const closest = routing.closest(key, count + 1, reach).filter(isOther);
    // This node is one of the closest itself, unless all of those are closer.
    const others = routing.isAmongClosest(key, count) ? count - 1 : count;
    return closest.slice(0, others).filter((node) => !known.includes(prefixOf(node.key)));
  }
  // Unless we are among the k closest, always name nodes so that the lookup continues.
  if (exactWillDo && hasTarget && !routing.isTooFarToHold(key, reach)) return [];
  const closest = routing.closest(key, options.k + 1, reach).filter(isOther);
  return isJoining ? closest.map((node) => joiners.latestProcessOf(node)) : closest;
}
