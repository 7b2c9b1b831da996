// A FIFO queue of items that each wait for a due time. All items wait equally long, apart from jitter, so the
// queue needs no sorting.

import { LazyMap } from '../../../base/runtime/lazy-map.ts';

/**
 * Due times are counted in ticks of this length, because small integers take less memory (bench: `memory`).
 */
const TICK_MS = 100;

export class DueList<Item> {
  readonly #startMs: number;
  // Each item's due time, in ticks since `#startMs`. At most one id per registration.
  readonly #dueTicks = new LazyMap<Item, number>();
  // The tick of the first item. Cached, because finding the first entry of a Map is slow after many deletions.
  #firstDueTick = Number.POSITIVE_INFINITY;

  /** @param startMs The current time, on the same clock as the due times. */
  constructor(startMs: number) {
    this.#startMs = startMs;
  }

  get size(): number {
    return this.#dueTicks.size;
  }

  /** When the first item is due, or `Infinity` if there is none. May still be the time of a deleted item. */
  get nextDueAt(): number {
    return this.#timeOf(this.#firstDueTick);
  }

  has(item: Item): boolean {
    return this.#dueTicks.has(item);
  }

  set(item: Item, dueAt: number): void {
    const tick = Math.ceil((dueAt - this.#startMs) / TICK_MS);
    this.#dueTicks.delete(item);
    this.#dueTicks.set(item, tick);
    this.#firstDueTick = Math.min(this.#firstDueTick, tick);
  }

  delete(item: Item): void {
    this.#dueTicks.delete(item);
  }

  countDue(now: number): number {
    let count = 0;
    for (const _item of this.#dueItems(now)) count++;
    return count;
  }

  /** Removes and returns up to `max` due items. */
  takeDue(now: number, max: number): Item[] {
    const dueItems: Item[] = [];
    for (const item of this.#dueItems(now)) {
      if (dueItems.length === max) break;
      dueItems.push(item);
      this.#dueTicks.delete(item);
    }
    const [firstTick] = this.#dueTicks.values();
    this.#firstDueTick = firstTick ?? Number.POSITIVE_INFINITY;
    return dueItems;
  }

  *#dueItems(now: number): Iterable<Item> {
    for (const [item, tick] of this.#dueTicks) {
      if (this.#timeOf(tick) > now) return;
      yield item;
    }
  }

  #timeOf(tick: number): number {
    return this.#startMs + tick * TICK_MS;
  }
}
