// Estimates the size of the network from the density of the nodes around our own key.

import type { Key } from '../../base/id/key.js';
import { PREFIX_BITS, prefixOf } from '../../base/id/prefix.js';

export interface NetworkSizeParts {
  readonly own: Key;
  readonly k: number;
  readonly now: () => number;
  /** The keys of the k closest known nodes, closest first. */
  readonly closest: () => readonly Key[];
}

/** How long an estimate is reused. */
const CACHE_MS = 1_000;

export class NetworkSize {
  readonly #parts: NetworkSizeParts;
  #size = 0;
  #madeAt = Number.NEGATIVE_INFINITY;

  constructor(parts: NetworkSizeParts) {
    this.#parts = parts;
  }

  /** The estimated number of nodes. Usually within 25 % of the truth, in a network of more than k nodes. */
  get size(): number {
    const now = this.#parts.now();
    if (now - this.#madeAt < CACHE_MS) return this.#size;
    this.#madeAt = now;
    this.#size = this.#estimate();
    return this.#size;
  }

  #estimate(): number {
    const { own, k, closest } = this.#parts;
    const keys = closest();
    const furthest = keys[k - 1];
    // A node that knows fewer than k nodes knows all of them.
    if (furthest === undefined) return keys.length;
    const distance = ((prefixOf(own) ^ prefixOf(furthest)) >>> 0) + 1;
    return Math.max(k, (k * 2 ** PREFIX_BITS) / distance);
  }
}
