// A sorted list with access by id. A change needs only a binary search, because locale-aware comparisons are
// slow.

export class SortedList<Item extends { readonly id: string }> {
  readonly #compare: (a: Item, b: Item) => number;
  readonly #byId = new Map<string, Item>();
  #items: Item[] = [];

  /** `compare` must not return 0 for different items. */
  constructor(compare: (a: Item, b: Item) => number) {
    this.#compare = compare;
  }

  get items(): readonly Item[] {
    return this.#items;
  }

  get(id: string): Item | undefined {
    return this.#byId.get(id);
  }

  /** Replaces all items. */
  fill(items: readonly Item[]): void {
    this.#byId.clear();
    for (const item of items) this.#byId.set(item.id, item);
    this.#items = [...this.#byId.values()].sort(this.#compare);
  }

  set(item: Item): void {
    this.delete(item.id);
    this.#byId.set(item.id, item);
    this.#items.splice(this.#placeOf(item), 0, item);
  }

  delete(id: string): void {
    const item = this.#byId.get(id);
    if (item === undefined) return;
    this.#byId.delete(id);
    this.#items.splice(this.#placeOf(item), 1);
  }

  /** Index of the first item that does not sort before this one. */
  #placeOf(item: Item): number {
    let [from, to] = [0, this.#items.length];
    while (from < to) {
      const middle = (from + to) >> 1;
      if (this.#compare(this.#items[middle] as Item, item) < 0) from = middle + 1;
      else to = middle;
    }
    return from;
  }
}
