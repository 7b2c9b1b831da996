// Whether this node was cut off from the others: for a while none of those that it asked has answered, and now one does.

import type { ContactId } from '../../base/id/contact-id.js';

/** So many nodes have to be silent, or all that are known where those are fewer. */
const NODES = 3;
const MIN_MS = 10_000;

export class Absence {
  readonly #now: () => number;
  // Nodes that have failed since one has answered. Bounded by NODES.
  readonly #silent = new Set<ContactId>();
  #failedAt = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  onFailed(id: ContactId): void {
    if (this.#silent.size === 0) this.#failedAt = this.#now();
    if (this.#silent.size < NODES) this.#silent.add(id);
  }

  /** A node has answered. Returns whether that ends an absence. `known`: how many nodes are known. */
  onAnswered(known: number): boolean {
    const silent = this.#silent.size;
    if (silent === 0) return false;
    this.#silent.clear();
    return silent >= Math.min(NODES, known) && this.#now() - this.#failedAt >= MIN_MS;
  }
}
