// A map of the latest entries: beyond its size, each new entry pushes out the oldest.

import { LazyMap } from './lazy-map.js';

export class LatestMap<Key, Value> extends LazyMap<Key, Value> {
  readonly #most: number;
  /**
   * Kept from one dropped entry to the next: a new iterator steps over thousands of deleted entries to reach the first. It is not kept for
   * longer, since an iterator at rest holds on to every table that the Map has had since.
   */
  #oldest: Iterator<[Key, Value]> | undefined;

  constructor(most: number) {
    super();
    this.#most = most;
  }

  /** Makes the entry the latest. Returns the value that it has pushed out. */
  override set(key: Key, value: Value): Value | undefined {
    super.delete(key);
    super.set(key, value);
    if (this.size <= this.#most) {
      this.#oldest = undefined;
      return undefined;
    }
    this.#oldest ??= this[Symbol.iterator]();
    const [oldest, dropped] = this.#oldest.next().value as [Key, Value];
    super.delete(oldest);
    return dropped;
  }

  override delete(key: Key): boolean {
    const wasThere = super.delete(key);
    if (wasThere) this.#oldest = undefined;
    return wasThere;
  }
}
