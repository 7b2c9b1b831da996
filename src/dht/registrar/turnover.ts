// How far the nodes that this one knows have changed. Its table is a fair sample of the network: where half of it is new, or gone,
// half of the holders are, too. They hand over what they hold (src/dht/holder); but with a small k, or when nodes die without a word, some of it
// is lost on the way.

import { limits } from '../../base/limits.js';

const SHARE = 0.5;

export class Turnover {
  readonly #now: () => number;
  #since: number;
  #counts = { added: 0, removed: 0 };

  constructor(now: () => number) {
    this.#now = now;
    this.#since = now();
  }

  /** A node has entered the table, or left it. Returns whether holders are to be told again. `size`: of the table. */
  count(what: 'added' | 'removed', size: number): boolean {
    // Holders have been told in the meantime.
    if (this.#now() - this.#since > limits.republishMs) this.#startAnew();
    const hasChanged = ++this.#counts[what] >= SHARE * size;
    if (hasChanged) this.#startAnew();
    return hasChanged;
  }

  #startAnew(): void {
    this.#since = this.#now();
    this.#counts = { added: 0, removed: 0 };
  }
}
