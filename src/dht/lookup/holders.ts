// Estimates which nodes hold a contact, from their distance to its key and the size of the network.

import type { Key } from '../../base/id/key.js';
import { shareBetween } from '../../base/id/prefix.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

export interface LikelyHolders {
  /** Whether the node probably holds the target. If true for a node, also true for every closer node. */
  readonly isLikely: (contact: EncodedContact) => boolean;
  /** Whether the node has an open session. Connected likely holders are asked first. */
  readonly isConnected: (contact: EncodedContact) => boolean;
  /**
   * The lookup ends once this many of the k closest nodes, including the alpha closest, have responded
   * without the target. Default k.
   */
  readonly denials?: number | undefined;
}

/**
 * Returns a test for likely holders. The k holders are expected within a certain distance of the target, and a
 * node passes if it is within half of that distance. With k = 20, 1 in 300 nodes that barely pass is not a
 * holder. That rises to 1 in 8 if the network is 50 % larger than estimated.
 */
export function likelyHolders(target: Key, k: number, networkSize: number): LikelyHolders['isLikely'] {
  const maxShareOfKeySpace = k / 2 / networkSize;
  return ({ key }) => shareBetween(target, key) < maxShareOfKeySpace;
}
