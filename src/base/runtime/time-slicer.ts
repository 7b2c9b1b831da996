// Works through many items without holding up the event loop: timers and sockets have their turn between two slices.

import type { Runtime } from '../contracts/runtime.js';

/** How long a slice may keep the event loop. */
const SLICE_MS = 10;
/** Items with so much time between them came in different turns. */
const APART_MS = 1;
/** After so many items, the promises that they have settled run their handlers. That time belongs to the slice. */
const GROUP = 64;

export class TimeSlicer<Item> {
  readonly #runtime: Runtime;
  readonly #work: (item: Item) => void;
  // Groups of items; first come, first served. Bounded by the application's calls.
  readonly #waiting: Item[][] = [];
  #isWorking = false;
  /** How long the present slice has taken, and when that was last counted. */
  #busyMs = 0;
  #countedAt = Number.NEGATIVE_INFINITY;

  /** `work` must not throw. */
  constructor(runtime: Runtime, work: (item: Item) => void) {
    this.#runtime = runtime;
    this.#work = work;
  }

  /** Works on the item at once, unless others wait or the slice is spent. Returns whether it did. */
  tryNow(item: Item): boolean {
    if (this.#isWorking) return false;
    this.#startCounting();
    if (this.#busyMs >= SLICE_MS) return false;
    this.#work(item);
    this.#count();
    return true;
  }

  /** Works on the item after those that wait, and never within this call. */
  add(item: Item): void {
    const group = this.#waiting.at(-1);
    if (group === undefined || group.length === GROUP) this.#waiting.push([item]);
    else group.push(item);
    if (!this.#isWorking) void this.#workOnAll();
  }

  async #workOnAll(): Promise<void> {
    this.#isWorking = true;
    this.#startCounting();
    await undefined;
    this.#countedAt = this.#runtime.now(); // the rest of the caller's turn is no work of ours
    while (this.#waiting.length > 0) {
      for (const item of this.#waiting.shift() as Item[]) {
        this.#count();
        if (this.#busyMs >= SLICE_MS) await this.#nextSlice();
        this.#work(item);
      }
      if (this.#waiting.length > 0) await undefined;
    }
    this.#count();
    this.#isWorking = false;
  }

  async #nextSlice(): Promise<void> {
    await new Promise<void>((resolve) => void this.#runtime.setTimer(0, resolve));
    this.#busyMs = 0;
    this.#startCounting();
  }

  #startCounting(): void {
    const now = this.#runtime.now();
    if (now - this.#countedAt > APART_MS) this.#busyMs = 0;
    this.#countedAt = now;
  }

  #count(): void {
    const now = this.#runtime.now();
    this.#busyMs += now - this.#countedAt;
    this.#countedAt = now;
  }
}

/** Runs a piece of work, at once or in a later slice, and settles as that work does. */
export type InSlice = <Result>(work: () => Result | Promise<Result>) => Promise<Result>;

/** Slices for pieces of work that are awaited. */
export function awaitedSlices(runtime: Runtime): InSlice {
  const slices = new TimeSlicer<() => void>(runtime, (run) => run());
  return (work) =>
    new Promise((resolve, reject) => {
      const run = () => {
        try {
          resolve(work());
        } catch (fault) {
          reject(fault);
        }
      };
      if (!slices.tryNow(run)) slices.add(run);
    });
}
