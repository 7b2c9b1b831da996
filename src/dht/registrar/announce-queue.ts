// Decides which ids are told next: a few at a time, or all that wait in one sweep where there are many. Nothing is told while no other
// node is known.

import type { Runtime } from '../../base/contracts/runtime.js';
import { DisgoverError } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { type Abortable, AbortScope, type Waiter } from '../../base/runtime/abort.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import type { AckLevel } from './ack-level.js';
import { KeyOrder } from './sweep/key-order.js';

export interface AnnounceQueueParts {
  readonly runtime: Runtime;
  readonly alarms: Alarms;
  /** Tells the holders of one id; rejects when none has heard, or with the signal's reason. */
  readonly tell: (id: ContactId, signal: Abortable) => Promise<AckLevel>;
  /** Tells those of many, and says of each part of them how many have heard. May reject when what is left was given up. */
  readonly sweep: (ids: readonly ContactId[], onSwept: OnSwept, signal: Abortable) => Promise<void>;
  /** Whether so many are told with fewer requests in a sweep. */
  readonly isWorthSweeping: (count: number) => boolean;
  /** Whether there is a node to tell. */
  readonly hasNodes: () => boolean;
  /** The id has had its turn. */
  readonly onDone: (id: ContactId, ackLevel: AckLevel) => void;
  /** The last node has left. What waits is told when there is another. */
  readonly onDeserted?: () => void;
}

export type OnSwept = (ids: readonly ContactId[], ackLevel: AckLevel) => void;

/** Waits until the holders of an id were told. It is aborted with `ERR_CLOSED`. Its methods only take note, and call nothing back. */
export interface Caller extends Waiter {
  onDone(): void;
}

/** Most ids have none: a million may be due without a list each. */
type Callers = Caller[] | undefined;

type Waiting = LazyMap<ContactId, Callers>;

/** An id whose holders are being told. */
interface Telling {
  readonly callers: Callers;
  readonly stop: AbortScope;
}

/** What is to be told within this time of the first is swept with it; and what comes later, as long as so many do within that time. */
const GATHER_MS = 50;
const MANY = 1_000;

export class AnnounceQueue {
  readonly #parts: AnnounceQueueParts;
  readonly #closed = new AbortScope();
  // To be told as soon as there is a place. Bounded by what is registered, or was.
  #waiting: Waiting = new LazyMap();
  // Being told one by one. Bounded by limits.announcesAtOnce.
  readonly #running = new LazyMap<ContactId, Telling>();
  // Being swept. Bounded by KeyOrder.mostItems.
  #swept: Waiting = new LazyMap();
  #gathering: Alarm | undefined;
  #isJoining = false;

  constructor(parts: AnnounceQueueParts) {
    this.#parts = parts;
  }

  /** The caller is done when the holders were told, or when the last other node has left. */
  join(id: ContactId, caller: Caller): void {
    if (this.#closed.aborted) return caller.onAbort(this.#closed.reason);
    const callers = this.#waiting.get(id);
    if (callers === undefined) this.#waiting.set(id, [caller]);
    else callers.push(caller);
    if (!this.#isJoining) void this.#joinSoon();
  }

  /** As `join`, without a caller that waits. */
  add(ids: Iterable<ContactId>): void {
    for (const id of ids) if (!this.#waiting.has(id)) this.#waiting.set(id, undefined);
    void this.#runSoon();
  }

  isWaiting(id: ContactId): boolean {
    return this.#waiting.has(id);
  }

  /** Whether its holders are being told. */
  isTelling(id: ContactId): boolean {
    return this.#running.has(id) || this.#swept.has(id);
  }

  /** What was to be told of the id is outdated. Ends what is under way for it, and settles the callers that wait. */
  forget(id: ContactId): void {
    settle(this.#waiting.get(id));
    this.#waiting.delete(id);
    this.#running.get(id)?.stop.abort(OUTDATED);
    if (!this.#swept.has(id)) return;
    settle(this.#swept.get(id));
    this.#swept.set(id, undefined);
  }

  /** Begins what can begin now. */
  run(): void {
    if (this.#closed.aborted || !this.#parts.hasNodes()) return;
    if (this.#parts.isWorthSweeping(this.#waiting.size)) return this.#gather();
    for (const [id, callers] of this.#waiting) {
      if (this.#running.size >= limits.announcesAtOnce) return;
      if (this.#running.has(id) || this.#swept.has(id)) continue;
      this.#waiting.delete(id);
      void this.#tell(id, callers);
    }
  }

  /** Ids that come one after the other in one go are seen together: many of them are swept. */
  async #runSoon(): Promise<void> {
    await undefined;
    this.run();
  }

  /** Where there is nobody to tell, callers do not wait. */
  async #joinSoon(): Promise<void> {
    this.#isJoining = true;
    await undefined;
    this.#isJoining = false;
    this.run();
    if (!this.#closed.aborted && !this.#parts.hasNodes()) this.#release();
  }

  close(): void {
    this.#gathering?.cancel();
    const closed = new DisgoverError('CLOSED', 'the node is closed');
    this.#closed.abort(closed);
    const abort = (callers: Callers) => {
      for (const caller of callers ?? []) caller.onAbort(closed);
    };
    for (const { callers, stop } of this.#running.values()) {
      abort(callers);
      stop.abort(closed);
    }
    this.#running.clear();
    void forEachInSlices(callersIn(this.#waiting, this.#swept), this.#parts.runtime, abort);
    this.#waiting = new LazyMap();
    this.#swept = new LazyMap();
  }

  /** One sweep at a time; what comes meanwhile is for the next. */
  #gather(): void {
    if (this.#swept.size > 0) return;
    const { size } = this.#waiting;
    this.#gathering ??= this.#parts.alarms.after(GATHER_MS, () => {
      this.#gathering = undefined;
      const { size: sizeNow } = this.#waiting;
      if (!this.#parts.hasNodes()) this.#release();
      else if (sizeNow >= size + MANY && sizeNow < KeyOrder.mostItems) this.#gather();
      else void this.#sweep();
    });
  }

  async #sweep(): Promise<void> {
    this.#swept = this.#takeWaiting();
    const onSwept: OnSwept = (ids, ackLevel) => {
      for (const id of ids) this.#sweptOne(id, ackLevel);
    };
    try {
      await this.#parts.sweep([...this.#swept.keys()], onSwept, this.#closed);
    } catch {
      // The sweep has given up the rest.
    }
    await forEachInSlices(this.#swept.keys(), this.#parts.runtime, (id) => this.#sweptOne(id, 'none'));
    this.#goOn();
  }

  #sweptOne(id: ContactId, ackLevel: AckLevel): void {
    const callers = this.#swept.get(id);
    if (!this.#swept.delete(id)) return;
    settle(callers);
    this.#parts.onDone(id, ackLevel);
  }

  /** All that waits, as far as a sweep takes it, but what is being told just now. */
  #takeWaiting(): Waiting {
    const taken = this.#waiting;
    this.#waiting = new LazyMap();
    for (const id of this.#running.keys()) this.#moveBack(id, taken);
    let spare = taken.size - KeyOrder.mostItems;
    for (const id of spare > 0 ? [...taken.keys()].reverse() : []) if (spare-- > 0) this.#moveBack(id, taken);
    return taken;
  }

  #moveBack(id: ContactId, taken: Waiting): void {
    if (taken.has(id)) this.#waiting.set(id, taken.get(id));
    taken.delete(id);
  }

  async #tell(id: ContactId, callers: Callers): Promise<void> {
    const stop = new AbortScope();
    this.#running.set(id, { callers, stop });
    const ackLevel = await this.#parts.tell(id, stop).catch((): AckLevel => 'none');
    if (this.#closed.aborted) return;
    this.#running.delete(id);
    settle(callers);
    this.#parts.onDone(id, ackLevel);
    this.#goOn();
  }

  #goOn(): void {
    if (this.#closed.aborted) return;
    if (this.#parts.hasNodes()) this.run();
    else this.#release();
  }

  /** The last node has left: callers are not kept until there is another. The ids are told then. */
  #release(): void {
    void forEachInSlices(callersIn(this.#waiting), this.#parts.runtime, (callers) => {
      if (!this.#parts.hasNodes()) settle(callers.splice(0));
    });
    this.#parts.onDeserted?.();
  }
}

/** As many at a time as a sweep settles after a region: hundreds of thousands would hold up the event loop. */
async function forEachInSlices<Item>(
  items: Iterable<Item>,
  runtime: Runtime,
  run: (item: Item) => void,
): Promise<void> {
  let count = 0;
  for (const item of items) {
    run(item);
    if (++count % limits.sweepRegionIds > 0) continue;
    await new Promise<void>((resolve) => void runtime.setTimer(0, resolve));
  }
}

/** Never shown, so that one object serves all. */
const OUTDATED = new DisgoverError('CLOSED', 'what was to be told is outdated');

function settle(callers: Callers): void {
  for (const caller of callers ?? []) caller.onDone();
}

function* callersIn(...all: readonly Waiting[]): Iterable<Caller[]> {
  for (const waiting of all) for (const callers of waiting.values()) if (callers?.length) yield callers;
}
