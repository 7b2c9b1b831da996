// A Map that takes hardly any memory while it is empty. A node has some 50 that stay empty for most of its life: those of relays, of entities
// that move, of what is under way. The platform's Map has a table even then, and takes 184 bytes.

const EMPTY = new Map<never, never>();

/** Made with the first entry and let go with the last: not for what is filled and emptied with each request. */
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

  /** Whether there was such an entry. */
  delete(key: Key): boolean {
    const wasThere = this.#entries?.delete(key) ?? false;
    if (this.#entries?.size === 0) this.#entries = undefined;
    return wasThere;
  }

  clear(): void {
    // Ends the loops that go through it, too.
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
