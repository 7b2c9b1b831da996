// Estimates the size of the network from the density of the nodes around our own key.

import type { Key } from '../../base/id/key.js';
import { PREFIX_BITS, prefixOf } from '../../base/id/prefix.js';

/** `closest`: up to k known nodes, closest first. Usually within 25 % of the truth, and exact below k nodes. */
export function networkSizeOf(own: Key, closest: readonly { readonly key: Key }[], k: number): number {
  const furthest = closest[k - 1];
  if (furthest === undefined) return closest.length;
  const distance = ((prefixOf(own) ^ prefixOf(furthest.key)) >>> 0) + 1;
  return Math.max(k, (k * 2 ** PREFIX_BITS) / distance);
}
