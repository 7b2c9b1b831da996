// Ideal routing tables: each bucket has up to k nodes of its range, chosen uniformly at random. No table is
// stored. A node's table is drawn again from the node's own seed whenever it is needed.

import { SeededRandom } from '../../seeded-random.js';
import type { HopsCell } from '../parameters.js';
import type { Nodes, Point } from './nodes.js';

export class Tables {
  readonly #nodes: Nodes;
  readonly #k: number;
  readonly #isDiverse: boolean;
  readonly #seed: number;

  constructor(nodes: Nodes, { k, diverse }: Pick<HopsCell, 'k' | 'diverse'>, seed: number) {
    this.#nodes = nodes;
    this.#k = k;
    this.#isDiverse = diverse;
    this.#seed = seed;
  }

  sizeOf(index: number): number {
    return this.#bucketsOf(index).reduce((size, { from, to }) => size + Math.min(this.#k, to - from), 0);
  }

  /** The `count` entries of a node that are closest to the target, closest first. */
  closest(index: number, target: Point, count: number): number[] {
    const byDistance = (a: number, b: number) => this.#nodes.compare(target, a, b);
    const entries: number[] = [];
    // The ranges share no prefix, so any one node tells how close its whole range is.
    for (const bucket of this.#bucketsOf(index).sort((a, b) => byDistance(a.from, b.from))) {
      if (entries.length >= count) break;
      const random = new SeededRandom(this.#seed + 64 * index + bucket.bit);
      entries.push(...this.#draw(bucket, this.#k, random).sort(byDistance));
    }
    return entries.slice(0, count);
  }

  /** The ranges that are not empty, from the furthest from the node to the closest. */
  #bucketsOf(index: number): Range[] {
    const buckets: Range[] = [];
    for (let from = 0, to = this.#nodes.count, bit = 1; to - from > 1; bit++) {
      const middle = this.#nodes.middleOf(from, to, bit - 1);
      const other = index < middle ? { from: middle, to, bit } : { from, to: middle, bit };
      if (other.from < other.to) buckets.push(other);
      if (index < middle) to = middle;
      else from = middle;
    }
    return buckets;
  }

  /** `count` different nodes of the range, or all of them. */
  #draw({ from, to, bit }: Range, count: number, random: SeededRandom): number[] {
    const drawn: number[] = [];
    if (to - from <= count) {
      for (let index = from; index < to; index++) drawn.push(index);
    } else if (this.#isDiverse && count > 1) {
      // Each half of the range gets half of the entries, if it has as many nodes.
      const middle = this.#nodes.middleOf(from, to, bit);
      const half = Math.floor((count + random.integer(2)) / 2);
      const low = Math.min(middle - from, Math.max(half, count - (to - middle)));
      drawn.push(...this.#draw({ from, to: middle, bit: bit + 1 }, low, random));
      drawn.push(...this.#draw({ from: middle, to, bit: bit + 1 }, count - low, random));
    } else {
      while (drawn.length < count) {
        const index = from + random.integer(to - from);
        if (!drawn.includes(index)) drawn.push(index);
      }
    }
    return drawn;
  }
}

/** The nodes from `from` to below `to`, whose keys share their first `bit` bits. */
interface Range {
  readonly from: number;
  readonly to: number;
  readonly bit: number;
}
