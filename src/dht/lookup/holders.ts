// Which nodes most likely hold a contact, by how far they are from the contact's key and how many nodes there are.

import type { Key } from '../../base/id/key.js';
import { shareBetween } from '../../base/id/prefix.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

/** What a lookup is told of the holders of its target. */
export interface Holders {
  /** Whether the node most likely is one. If true for a node, also true for every closer node. */
  readonly isLikely: (contact: EncodedContact) => boolean;
  /** Whether the node can be asked without a dial. Likely holders of this kind are asked first. */
  readonly isConnected: (contact: EncodedContact) => boolean;
  /** How many of the k closest have to deny the target, the alpha closest among them. Absent: all. */
  readonly denials?: number | undefined;
}

/**
 * Nodes at half the distance that is to be expected of the furthest of the k closest, or closer. At the edge of that 1 node of 300 is none of the
 * k closest, k 20; 1 of 8, where there are half as many nodes more than it seems.
 */
export function likelyHolders(target: Key, k: number, networkSize: number): Holders['isLikely'] {
  const within = k / 2 / networkSize;
  return ({ key }) => shareBetween(target, key) < within;
}
