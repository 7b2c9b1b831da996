// A FIFO queue of items that each wait for a due time. All items wait equally long, apart from jitter, so the
// queue needs no sorting.

import { LazyMap } from '../../base/runtime/lazy-map.js';

/**
 * Due times are counted in ticks of this length, because small integers take less memory (bench: `memory`).
 */
const TICK_MS = 100;

export class DueList<Item> {
  readonly #startMs: number;
  // Each item's due time, in ticks since `#startMs`. At most one id per registration.
  readonly #dueAt = new LazyMap<Item, number>();
  // The tick of the first item. Cached, because finding the first entry of a Map is slow after many deletions.
  #soonest = Number.POSITIVE_INFINITY;

  /** `startMs`: the current time, on the same clock as the due times. */
  constructor(startMs: number) {
    this.#startMs = startMs;
  }

  get size(): number {
    return this.#dueAt.size;
  }

  /** The due time of the first item, or `Infinity`. It may be too early after a `delete`. */
  get soonest(): number {
    return this.#timeOf(this.#soonest);
  }

  has(item: Item): boolean {
    return this.#dueAt.has(item);
  }

  set(item: Item, dueAt: number): void {
    const tick = Math.ceil((dueAt - this.#startMs) / TICK_MS);
    this.#dueAt.delete(item);
    this.#dueAt.set(item, tick);
    this.#soonest = Math.min(this.#soonest, tick);
  }

  delete(item: Item): void {
    this.#dueAt.delete(item);
  }

  /** The number of items that are due. */
  count(now: number): number {
    let count = 0;
    for (const _item of this.#due(now)) count++;
    return count;
  }

  /** Removes and returns up to `max` due items. */
  take(now: number, max: number): Item[] {
    const due: Item[] = [];
    for (const item of this.#due(now)) {
      if (due.length === max) break;
      due.push(item);
      this.#dueAt.delete(item);
    }
    const [firstTick] = this.#dueAt.values();
    this.#soonest = firstTick ?? Number.POSITIVE_INFINITY;
    return due;
  }

  *#due(now: number): Iterable<Item> {
    for (const [item, tick] of this.#dueAt) {
      if (this.#timeOf(tick) > now) return;
      yield item;
    }
  }

  #timeOf(tick: number): number {
    return this.#startMs + tick * TICK_MS;
  }
}
