// Many ids in the order of their keys, for 8 bytes each: what a sweep walks along. They are sorted a part at a time, when the sweep comes to
// it: a million at once would hold up the event loop.

/** The bits of a double that the prefix leaves for the index. */
const MAX_ITEMS = 2 ** 20;
/** Parts of the key space, by the first byte of the keys. */
const PARTS = 256;
const PART_SIZE = 2 ** 32 / PARTS;

export class KeyOrder {
  /** How many items there may be. */
  static readonly mostItems = MAX_ITEMS;
  // Prefix and index as one number, since numbers are sorted a dozen times as fast as anything else. Bounded by MAX_ITEMS.
  readonly #order: Float64Array;
  /** The first place of each part, and the end. */
  readonly #starts = new Uint32Array(PARTS + 1);
  readonly #isSorted = new Uint8Array(PARTS);

  /** `prefixes`: of the keys of the items, in the order of the items. */
  constructor(prefixes: Uint32Array) {
    if (prefixes.length > MAX_ITEMS) throw new RangeError(`${prefixes.length} > ${MAX_ITEMS} items`);
    this.#order = new Float64Array(prefixes.length);
    const ends = this.#starts.subarray(1);
    for (const prefix of prefixes) (ends[partOf(prefix)] as number)++;
    for (let part = 1; part < PARTS; part++) (ends[part] as number) += ends[part - 1] as number;
    const next = this.#starts.slice();
    for (let index = 0; index < prefixes.length; index++) {
      const prefix = prefixes[index] as number;
      const part = partOf(prefix);
      this.#order[next[part] as number] = prefix * MAX_ITEMS + index;
      (next[part] as number)++;
    }
  }

  get size(): number {
    return this.#order.length;
  }

  /** The index of the item at a place of the order. */
  indexAt(place: number): number {
    return this.#at(place) % MAX_ITEMS;
  }

  /** The first place whose prefix is not below `prefix`. */
  placeOf(prefix: number): number {
    const part = partOf(prefix);
    if (part >= PARTS) return this.size;
    this.#sort(part);
    let low = this.#starts[part] as number;
    let high = this.#starts[part + 1] as number;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#order[middle] as number) < prefix * MAX_ITEMS) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #at(place: number): number {
    // Before it is sorted, too, each part has its own items.
    this.#sort(partOf((this.#order[place] as number) / MAX_ITEMS));
    return this.#order[place] as number;
  }

  #sort(part: number): void {
    if (this.#isSorted[part]) return;
    this.#isSorted[part] = 1;
    this.#order.subarray(this.#starts[part], this.#starts[part + 1]).sort();
  }
}

function partOf(prefix: number): number {
  return Math.floor(prefix / PART_SIZE);
}
