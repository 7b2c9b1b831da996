// The retransmit limit of gossip, for claims and for rows.

import type { ContactId } from '../../base/id/contact-id.js';
import { NEIGHBOURS } from './neighbours.js';

export interface Gossip {
  /** Whether this node is the source. */
  readonly isOwn: boolean;
  sends: number;
  /** Members that have received or sent it. Bounded by the sends, or by the size of a small cluster. */
  readonly knownBy: Set<ContactId>;
}

/**
 * Whether the gossip needs no more sends: all other members know it, or it has reached the retransmit limit.
 * In a small cluster, the source sends it to every member.
 */
export function isSpread({ sends, isOwn, knownBy }: Gossip, living: number): boolean {
  const limit = 4 * Math.ceil(Math.log10(living + 1));
  return knownBy.size >= living - 1 || (sends >= limit && !(isOwn && living <= NEIGHBOURS));
}
