// The nodes among which a majority or a quorum is counted.
//
// Invariant: a node that has just fallen silent counts, although the routing table may have dropped it. Otherwise each side of a
// partition would take itself for the whole group, and a name could get two owners.

import type { Key } from '../../../base/id/key.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { Liveness } from '../liveness/liveness.js';
import type { Routing } from '../routing/routing.js';

export interface CountedNodesDeps {
  readonly routing: Pick<Routing, 'closest'>;
  readonly liveness: Pick<Liveness, 'recentlySilentNodes'>;
}

/**
 * The `count` closest nodes of the routing table, and then all silent ones. A node can occur twice.
 * @param lookupNodes The nodes that the caller's lookup has learned of, which may be silent too.
 */
export function closestAndSilentNodes(
  { routing, liveness }: CountedNodesDeps,
  key: Key,
  count: number,
  lookupNodes?: readonly EncodedContact[],
): readonly EncodedContact[] {
  return [...routing.closest(key, count), ...liveness.recentlySilentNodes(lookupNodes)];
}
