// One region of a sweep as a pure state machine: which of its entities each of its nodes is still to be told of. No socket, timer or
// promise. It is asked what to do next, and again when all that was answered or has failed, until nothing is left to do: then the k
// closest known nodes to each of the keys have answered, and have named nobody closer.

import { closestOf } from '../../../base/id/closest-list.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import type { Key } from '../../../base/id/key.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { KnownNodes } from './known-nodes.js';
import type { Region } from './region.js';

/** A node, and the indexes of the keys whose entities it is to hold and has not been told of. */
export interface Errand {
  readonly node: EncodedContact;
  readonly due: readonly number[];
}

export class RegionSweep {
  readonly #keys: readonly Key[];
  readonly #region: Region;
  readonly #known: KnownNodes;
  readonly #k: number;
  // For each node, 1 at the index of each key that it was told of. Bounded by the nodes of the region times its keys.
  readonly #told = new Map<ContactId, Uint8Array>();
  /** The nodes of the round before. With the same nodes, nothing is left to tell. */
  #nodes: readonly EncodedContact[] = [];

  constructor(keys: readonly Key[], region: Region, known: KnownNodes, k: number) {
    this.#keys = keys;
    this.#region = region;
    this.#known = known;
    this.#k = k;
  }

  /** Which nodes to tell of which keys now. Each node is told of each key once. */
  next(): readonly Errand[] {
    const nodes = this.#known.in(this.#region);
    if (nodes.length === this.#nodes.length && nodes.every((node, i) => node === this.#nodes[i])) return [];
    this.#nodes = nodes;
    const held = new Map<EncodedContact, number[]>(nodes.map((node) => [node, []]));
    for (const [index, key] of this.#keys.entries())
      for (const holder of closestOf(key, nodes, this.#k)) held.get(holder)?.push(index);
    const errands = Array.from(held, ([node, indexes]) => ({ node, due: this.#take(node.id, indexes) }));
    return errands.filter(({ due }) => due.length > 0);
  }

  /** The indexes that the node was not told of yet. They count as told from now on. */
  #take(id: ContactId, indexes: readonly number[]): readonly number[] {
    const told = this.#told.get(id) ?? new Uint8Array(this.#keys.length);
    this.#told.set(id, told);
    const due = indexes.filter((index) => told[index] === 0);
    for (const index of due) told[index] = 1;
    return due;
  }
}
