// Kademlia's response to FIND-NODE: the nodes of the routing table that are closest to the target.

import { type Key, keyOf } from '../../base/id/key.ts';
import { prefixOf } from '../../base/id/prefix.ts';
import type { EncodedContact } from '../../base/wire/contact-codec.ts';
import type { FindNode, Nodes } from '../../base/wire/messages.ts';
import { reachOf } from '../../base/wire/reach.ts';
import type { Session } from '../../net/session/session.ts';
import type { ResolvedOptions } from '../options.ts';
import type { Joiners } from './join/joiners.ts';
import type { Merger } from './join/merger.ts';
import type { Peers } from './join/peers.ts';
import type { PortChecks } from './join/port-checks.ts';
import type { Routing } from './routing/routing.ts';

export interface ClosestNodesDeps {
  readonly options: Pick<ResolvedOptions, 'k' | 'replicas'>;
  readonly routing: Pick<Routing, 'closest' | 'isAmongClosest' | 'isTooFarToHold'>;
  readonly joiners: Pick<Joiners, 'latestProcessOf'>;
}

export interface FindNodeDeps extends ClosestNodesDeps {
  readonly merger: Pick<Merger, 'onFindNode'>;
  readonly peers: Pick<Peers, 'onFindNode'>;
  readonly portChecks: Pick<PortChecks, 'isUnreached'>;
}

/** The answer of a plain Kademlia node. `dht/requests/find-node.ts` has that of a node with all floors. */
export function answerFindNode(request: FindNode, session: Session, deps: FindNodeDeps): Nodes {
  deps.merger.onFindNode(request, session);
  deps.peers.onFindNode(session);
  return {
    type: 'nodes',
    requestId: request.requestId,
    contacts: closestNodesFor(request, session, deps, false).slice(0, deps.options.k),
    conflicts: [],
    ...(deps.portChecks.isUnreached(request, session) && { dialBackFailed: true }),
  };
}

/**
 * The nodes that the asker can dial, closest first.
 * @param hasTarget Whether the response also has a usable contact of the target, which may end the lookup.
 */
export function closestNodesFor(
  request: FindNode,
  session: Session,
  deps: ClosestNodesDeps,
  hasTarget: boolean,
): readonly EncodedContact[] {
  const { options, routing, joiners } = deps;
  const { exactWillDo, known, isJoining } = request;
  const key = keyOfTarget(request);
  if (known !== undefined) return closestNodesBeyond(known, key, session, deps);
  // Unless we are among the k closest, always name nodes so that the lookup continues.
  if (exactWillDo && hasTarget && !routing.isTooFarToHold(key, reachOf(session))) return [];
  const closest = closestOthers(options.k, key, session, deps);
  return isJoining ? closest.map((node) => joiners.latestProcessOf(node)) : closest;
}

/** An announce is aimed at its first contact, whose key is known by now. */
export function keyOfTarget({ target, announced: [first] }: FindNode): Key {
  if (!('id' in target)) return target.key;
  return first?.hasId(target.id) ? first.key : keyOf(target.id);
}

/** Kademlia's rule. The asker is left out, so there is one spare node. */
function closestOthers(count: number, key: Key, asker: Session, { routing }: ClosestNodesDeps) {
  return routing.closest(key, count + 1, reachOf(asker)).filter(({ id }) => id !== asker.peer?.id);
}

/** An asker that believes it knows the closest nodes sends the prefixes of their keys. It gets only those that it lacks. */
function closestNodesBeyond(
  known: NonNullable<FindNode['known']>,
  key: Key,
  asker: Session,
  deps: ClosestNodesDeps,
) {
  const { options, routing } = deps;
  const count = Math.min(Math.max(known.length, options.replicas), options.k);
  // This node is one of the closest itself, unless all of those are closer.
  const others = routing.isAmongClosest(key, count) ? count - 1 : count;
  return closestOthers(count, key, asker, deps)
    .slice(0, others)
    .filter((node) => !known.includes(prefixOf(node.key)));
}
