// The nodes that are to hear of one id, and those that have heard. Nodes that do not answer are counted as well: they may be back soon,
// and a find asks them first.

import { ClosestList } from '../../../base/id/closest-list.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import type { Key } from '../../../base/id/key.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { AckLevel } from '../ack-level.js';

/** Where fewer than this share of the nodes have heard, they are told again soon. A few dead ones are named by others all the time. */
const ENOUGH = 0.75;

export class AckCounter {
  readonly #wanted: ClosestList<EncodedContact>;
  readonly #isOwn: (id: ContactId) => boolean;
  // Bounded by the requests of a walk.
  readonly #heard = new Set<ContactId>();
  // Nodes that this one may not dial. Bounded likewise.
  readonly #barred = new Set<ContactId>();

  /** `count`: how many of the nodes closest to `target` are to hear. `isOwn`: whether an id is that of the announcing node. */
  constructor(target: Key, count: number, isOwn: (id: ContactId) => boolean) {
    this.#wanted = new ClosestList(target, count);
    this.#isOwn = isOwn;
  }

  /** There are these nodes, whether they answer or not. */
  add(nodes: Iterable<EncodedContact>): void {
    for (const node of nodes) if (!this.#isOwn(node.id) && !this.#barred.has(node.id)) this.#wanted.add(node);
  }

  heard({ id }: EncodedContact): void {
    this.#heard.add(id);
  }

  /** The node is none that this one could tell. */
  bar({ id, key }: EncodedContact): void {
    this.#barred.add(id);
    this.#wanted.remove(key);
  }

  get ackLevel(): AckLevel {
    if (this.#heard.size === 0) return 'none';
    const nodes = this.#wanted.items;
    return hearingOf(nodes.filter(({ id }) => this.#heard.has(id)).length, nodes.length);
  }
}

/** `heard`: how many of the nodes have heard; at least one node has. */
export function hearingOf(heard: number, nodes: number): AckLevel {
  return heard < ENOUGH * nodes ? 'few' : 'enough';
}
