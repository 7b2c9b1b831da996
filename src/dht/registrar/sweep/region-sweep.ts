// A pure state machine that decides which keys of a region go to which node. The sweep calls `next` after
// each round. It is done when the k closest known nodes of every key have answered and named no closer one.

import { closestOf } from '../../../base/id/closest-list.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import type { Key } from '../../../base/id/key.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { KnownNodes } from './known-nodes.js';
import type { Region } from './region.js';

/** A node, and the indexes of the keys that have yet to be sent to it. */
export interface Assignment {
  readonly node: EncodedContact;
  readonly due: readonly number[];
}

export class RegionSweep {
  readonly #keys: readonly Key[];
  readonly #region: Region;
  readonly #known: KnownNodes;
  readonly #k: number;
  // For each node, a 1 at the index of each key sent to it. Its size is bounded by the region's nodes times
  // its keys.
  readonly #sent = new Map<ContactId, Uint8Array>();
  /** The nodes of the previous round. If they are unchanged, nothing is left to send. */
  #nodes: readonly EncodedContact[] = [];

  constructor(keys: readonly Key[], region: Region, known: KnownNodes, k: number) {
    this.#keys = keys;
    this.#region = region;
    this.#known = known;
    this.#k = k;
  }

  /** The assignments of the next round. Each key goes to each node at most once. */
  next(): readonly Assignment[] {
    const nodes = this.#known.in(this.#region);
    if (nodes.length === this.#nodes.length && nodes.every((node, i) => node === this.#nodes[i])) return [];
    this.#nodes = nodes;
    const held = new Map<EncodedContact, number[]>(nodes.map((node) => [node, []]));
    for (const [index, key] of this.#keys.entries())
      for (const holder of closestOf(key, nodes, this.#k)) held.get(holder)?.push(index);
    const assignments = Array.from(held, ([node, indexes]) => ({ node, due: this.#take(node.id, indexes) }));
    return assignments.filter(({ due }) => due.length > 0);
  }

  /** Returns the indexes not yet sent to the node, and marks them as sent. */
  #take(id: ContactId, indexes: readonly number[]): readonly number[] {
    const sent = this.#sent.get(id) ?? new Uint8Array(this.#keys.length);
    this.#sent.set(id, sent);
    const due = indexes.filter((index) => sent[index] === 0);
    for (const index of due) sent[index] = 1;
    return due;
  }
}
