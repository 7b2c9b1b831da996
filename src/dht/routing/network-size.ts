// Estimates the size of the network from the density of the nodes around our own key.

import type { Key } from '../../base/id/key.js';
import { PREFIX_BITS, prefixOf } from '../../base/id/prefix.js';

/**
 * Estimates the number of nodes from our k nearest neighbours, which `closest` lists closest first. The
 * result is usually within 25 % of the truth, and exact below k nodes.
 */
export function networkSizeOf(own: Key, closest: readonly { readonly key: Key }[], k: number): number {
  const furthest = closest[k - 1];
  if (furthest === undefined) return closest.length;
  // Assume that the whole key space is as dense as the part up to the kth node. The 1 avoids a division by 0.
  const distance = ((prefixOf(own) ^ prefixOf(furthest.key)) >>> 0) + 1;
  return Math.max(k, (k * 2 ** PREFIX_BITS) / distance);
}
