// A Map that takes almost no memory while it is empty. A node has about 50 maps that are mostly empty, and an
// empty native Map takes 184 bytes.

const EMPTY = new Map<never, never>();

/** Creates its Map at the first entry and drops it when empty. Avoid it for maps that empty all the time. */
export class LazyMap<Key, Value> implements Iterable<[Key, Value]> {
  #entries: Map<Key, Value> | undefined;

  get size(): number {
    return this.#entries?.size ?? 0;
  }

  get(key: Key): Value | undefined {
    return this.#entries?.get(key);
  }

  has(key: Key): boolean {
    return this.#entries?.has(key) ?? false;
  }

  set(key: Key, value: Value): void {
    this.#entries ??= new Map();
    this.#entries.set(key, value);
  }

  delete(key: Key): boolean {
    const wasThere = this.#entries?.delete(key) ?? false;
    if (this.#entries?.size === 0) this.#entries = undefined;
    return wasThere;
  }

  clear(): void {
    // This also ends running iterations.
    this.#entries?.clear();
    this.#entries = undefined;
  }

  keys(): IterableIterator<Key> {
    return (this.#entries ?? EMPTY).keys();
  }

  values(): IterableIterator<Value> {
    return (this.#entries ?? EMPTY).values();
  }

  [Symbol.iterator](): IterableIterator<[Key, Value]> {
    return (this.#entries ?? EMPTY).entries();
  }
}
