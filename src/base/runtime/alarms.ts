// Many deadlines on one timer. Deadlines are rounded up to a 16 ms grid, so setting or cancelling one costs
// one map lookup. Only a new earliest deadline resets the platform's timer.

import type { Runtime, Timer } from '../contracts/runtime.ts';

const GRID_MS = 16;
/** A timer this late means that the process stalled. Pending input is then read before any alarm rings. */
const STALL_MS = 100;
/** After a stall this long, what the process has in memory may be older than its readers expect. */
export const LONG_STALL_MS = 500;
/** After a stall this long, other nodes have given up on this one. */
const ABSENCE_MS = 10_000;
/** The time to read what has arrived during an absence. */
const CATCH_UP_MS = 1_000;

export type Alarm = Timer;

/** The alarms of one grid point, as a linked list in the order they were set. */
class Slot {
  readonly point: number;
  // Bounded by the sessions, lookups and queues that set alarms.
  first: Entry | undefined;
  #last: Entry | undefined;
  readonly onEmpty: (slot: Slot) => void;

  constructor(point: number, onEmpty: (slot: Slot) => void) {
    this.point = point;
    this.onEmpty = onEmpty;
  }

  add(entry: Entry): void {
    entry.before = this.#last;
    if (this.#last === undefined) this.first = entry;
    else this.#last.after = entry;
    this.#last = entry;
  }

  /** Removes an entry of this slot. */
  take(entry: Entry): void {
    const { before, after } = entry;
    if (before === undefined) this.first = after;
    else before.after = after;
    if (after === undefined) this.#last = before;
    else after.before = before;
    entry.slot = undefined;
    entry.before = undefined;
    entry.after = undefined;
  }
}

class Entry implements Alarm {
  readonly ring: () => void;
  /** Absent once the alarm has rung or was cancelled. */
  slot: Slot | undefined;
  before: Entry | undefined;
  after: Entry | undefined;

  constructor(ring: () => void, slot: Slot) {
    this.ring = ring;
    this.slot = slot;
  }

  cancel(): void {
    const { slot } = this;
    slot?.take(this);
    if (slot?.first === undefined) slot?.onEmpty(slot);
  }
}

export class Alarms {
  readonly #runtime: Runtime;
  readonly #onAbsence: () => void;
  // Bounded by the longest deadline divided by the grid. Empty slots are removed.
  readonly #slots = new Map<number, Slot>();
  // The timer for the earliest grid point. Cancelling that point's alarms does not reset it, to save time.
  #timer: Timer | undefined;
  #timerAt = Number.POSITIVE_INFINITY;
  /** When the timer should run. That is later than its point if it was set for a deadline in the past. */
  #dueAt = Number.POSITIVE_INFINITY;
  #ringing: Slot | undefined;
  #stalledAt = Number.NEGATIVE_INFINITY;
  #caughtUpAt = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  /** `onAbsence` is called after the process has stalled for 10 seconds or more. */
  constructor(runtime: Runtime, onAbsence: () => void = () => {}) {
    this.#runtime = runtime;
    this.#onAbsence = onAbsence;
  }

  /** Whether input may have waited through an absence of this process, so that its age is unknown. */
  get isCatchingUp(): boolean {
    const now = this.#runtime.now();
    return now < this.#caughtUpAt || now - this.#dueAt >= ABSENCE_MS;
  }

  /** When a long stall was last noticed. Input and calls can come before the late timer, so this looks at the clock too. */
  lastStallAt(now: number): number {
    if (now - Math.max(this.#dueAt, this.#stalledAt) > LONG_STALL_MS) this.#stalledAt = now;
    return this.#stalledAt;
  }

  /** Runs `ring` once at `deadline` (by the runtime's clock) or up to 16 ms later. */
  at(deadline: number, ring: () => void): Alarm {
    if (this.#isClosed) return { cancel() {} };
    const point = Math.ceil(deadline / GRID_MS);
    const slot = this.#slots.get(point) ?? this.#open(point);
    const entry = new Entry(ring, slot);
    slot.add(entry);
    return entry;
  }

  after(ms: number, ring: () => void): Alarm {
    return this.at(this.#runtime.now() + ms, ring);
  }

  /** Resolves after `ms`. It never settles if the alarms are cleared before. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.after(ms, resolve));
  }

  /** Like `clear`, and later alarms never ring. Work that ends after its node then leaves no timer. */
  close(): void {
    this.clear();
    this.#isClosed = true;
  }

  clear(): void {
    // Dropping the slots cancels their alarms.
    this.#slots.clear();
    this.#ringing = undefined;
    this.#cancelTimer();
  }

  #open(point: number): Slot {
    const slot = new Slot(point, this.#onEmpty);
    this.#slots.set(point, slot);
    if (point < this.#timerAt) this.#setTimer(point);
    return slot;
  }

  readonly #onEmpty = (slot: Slot): void => {
    if (this.#slots.get(slot.point) !== slot) return;
    this.#slots.delete(slot.point);
    if (this.#slots.size === 0) this.#cancelTimer();
  };

  #cancelTimer(): void {
    this.#timer?.cancel();
    this.#timerAt = this.#dueAt = Number.POSITIVE_INFINITY;
  }

  #setTimer(point: number, isAfterStall = false): void {
    this.#timer?.cancel();
    this.#timerAt = point;
    const now = this.#runtime.now();
    this.lastStallAt(now);
    const dueAt = Math.max(point * GRID_MS, now);
    this.#dueAt = dueAt;
    this.#timer = this.#runtime.setTimer(dueAt - now, () => {
      const lateMs = this.#runtime.now() - dueAt;
      if (isAfterStall || lateMs <= STALL_MS) return this.#onTimer(point);
      this.#setTimer(point, true);
      if (lateMs < ABSENCE_MS) return;
      this.#caughtUpAt = this.#runtime.now() + CATCH_UP_MS;
      this.#onAbsence();
    });
  }

  #onTimer(reached: number): void {
    const now = this.#runtime.now();
    this.lastStallAt(now);
    this.#timerAt = Number.POSITIVE_INFINITY;
    // A stall while the alarms ring counts too.
    this.#dueAt = now;
    // A late timer may have passed several points.
    const passed = Math.max(reached, Math.floor(now / GRID_MS));
    const due = [...this.#slots.keys()].filter((point) => point <= passed).sort((a, b) => a - b);
    const errors: unknown[] = [];
    for (const point of due) this.#ring(point, errors);
    let next = Number.POSITIVE_INFINITY;
    for (const point of this.#slots.keys()) if (point < next) next = point;
    if (next < this.#timerAt) this.#setTimer(next);
    else if (next === Number.POSITIVE_INFINITY) this.#cancelTimer();
    if (errors.length > 0) throw errors[0];
  }

  #ring(point: number, errors: unknown[]): void {
    const slot = this.#slots.get(point);
    if (slot === undefined) return;
    // An alarm that is set for this point while it rings gets a new slot.
    this.#slots.delete(point);
    this.#ringing = slot;
    for (let { first } = slot; first !== undefined && this.#ringing === slot; { first } = slot) {
      slot.take(first);
      try {
        first.ring();
      } catch (error) {
        errors.push(error); // the other alarms still ring
      }
    }
  }
}
