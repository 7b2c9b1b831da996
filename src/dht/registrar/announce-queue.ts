// The queue of ids to announce or withdraw. It sends a few at a time, or all in one sweep if many are
// waiting. It sends nothing while the routing table is empty.

import type { Runtime } from '../../base/contracts/runtime.js';
import { DisgoverError } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { type Abortable, AbortScope, type Waiter } from '../../base/runtime/abort.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { sleep } from '../../base/runtime/sleep.js';
import type { AckLevel, OnSwept } from './publish/acks.js';
import type { Publisher } from './publish/publisher.js';
import { BATCH_SIZE } from './republish-schedule.js';
import { KeyOrder } from './sweep/key-order.js';

export interface AnnounceQueueDeps {
  readonly runtime: Runtime;
  readonly alarms: Alarms;
  readonly publisher: Pick<Publisher, 'isWorthSweeping' | 'hasNodes'>;
  /** Sends one id to its holders. A rejection counts as `none`. */
  readonly send: (id: ContactId, signal: Abortable) => Promise<AckLevel>;
  /** Sends many ids. Those that it does not report to `onSwept` count as `none`. May reject. */
  readonly sweep: (ids: readonly ContactId[], onSwept: OnSwept, signal: Abortable) => Promise<unknown>;
  readonly onDone: (id: ContactId, ackLevel: AckLevel) => void;
  /** The routing table has become empty. Queued ids wait for the next node. */
  readonly onNoNodes?: () => void;
}

/**
 * A call that waits until an id is sent, or is aborted with `ERR_CLOSED`. Its callbacks must not call the
 * queue synchronously.
 */
export interface Caller extends Waiter {
  onDone(): void;
}

/** The calls that wait for one id. Most ids have none, and `undefined` saves up to a million empty arrays. */
type Callers = Caller[] | undefined;

type Waiting = LazyMap<ContactId, Callers>;

interface Sending {
  readonly callers: Callers;
  readonly stop: AbortScope;
}

/** A sweep waits GATHER_MS for more ids. It waits again if at least GATHER_GROWTH arrived in that time. */
const GATHER_MS = 50;
const GATHER_GROWTH = 1_000;

export class AnnounceQueue {
  readonly #deps: AnnounceQueueDeps;
  /** Ends the running sweeps and the batches of `add`. */
  #stop = new AbortScope();
  /** Ids whose send has not started. At most one entry per registration or withdrawal. */
  #waiting: Waiting = new LazyMap();
  // Ids that are being sent one by one. At most limits.announcesAtOnce entries.
  readonly #running = new LazyMap<ContactId, Sending>();
  // Ids of the running sweep. At most KeyOrder.maxItems entries.
  #swept: Waiting = new LazyMap();
  #gathering: Alarm | undefined;
  #isContinuePending = false;
  #isClosed = false;

  constructor(deps: AnnounceQueueDeps) {
    this.#deps = deps;
  }

  /** Enqueues the id. Calls `caller.onDone` once the id is sent, or when the routing table is empty. */
  join(id: ContactId, caller: Caller): void {
    if (this.#isClosed) return caller.onAbort(new DisgoverError('CLOSED', 'the node is closed'));
    if (!this.#deps.publisher.hasNodes()) {
      this.add([id]);
      return caller.onDone();
    }
    const callers = this.#waiting.get(id);
    if (callers === undefined) this.#waiting.set(id, [caller]);
    else callers.push(caller);
    if (!this.#isContinuePending) void this.#continueSoon();
  }

  /** Enqueues ids for which no caller waits: one batch per turn of the event loop, the first one at once. */
  add(ids: Iterable<ContactId>): void {
    void this.#addInBatches(ids, this.#stop);
  }

  async #addInBatches(ids: Iterable<ContactId>, stop: Abortable): Promise<void> {
    let count = 0;
    for (const id of ids) {
      if (!this.#waiting.has(id)) this.#waiting.set(id, undefined);
      if (++count % BATCH_SIZE !== 0) continue;
      void this.#runSoon();
      await sleep(this.#deps.runtime, 0);
      if (stop.aborted) return;
    }
    void this.#runSoon();
  }

  /** Whether the id waits or is being sent. */
  has(id: ContactId): boolean {
    return this.#waiting.has(id) || this.#running.has(id) || this.#swept.has(id);
  }

  /** Dequeues the id, aborts its requests, and settles its callers. Does not call `deps.onDone`. */
  cancel(id: ContactId): void {
    const running = this.#running.get(id);
    for (const callers of [this.#waiting.get(id), this.#swept.get(id), running?.callers]) settle(callers);
    for (const ids of [this.#waiting, this.#swept, this.#running]) ids.delete(id);
    running?.stop.abort(OUTDATED);
  }

  /** Starts as many queued ids as the limits allow. */
  run(): void {
    if (this.#isClosed || !this.#deps.publisher.hasNodes()) return;
    if (this.#deps.publisher.isWorthSweeping(this.#waiting.size)) return this.#scheduleSweep();
    for (const [id, callers] of this.#waiting) {
      if (this.#running.size >= limits.announcesAtOnce) return;
      if (this.#running.has(id) || this.#swept.has(id)) continue;
      this.#waiting.delete(id);
      void this.#send(id, callers);
    }
  }

  /** Waits for a microtask, so that ids which are enqueued in one loop can share a sweep. */
  async #runSoon(): Promise<void> {
    await undefined;
    this.run();
  }

  /** Like `#runSoon`, but also releases the callers if the routing table is empty. */
  async #continueSoon(): Promise<void> {
    this.#isContinuePending = true;
    await undefined;
    this.#isContinuePending = false;
    this.#continue();
  }

  close(): void {
    this.#isClosed = true;
    this.abortAllBut(new LazyMap());
  }

  /**
   * Aborts all ids except those in `kept`, and rejects their callers with `ERR_CLOSED`. Each kept id
   * continues its individual send if one is running, and is queued otherwise.
   */
  abortAllBut(kept: Pick<LazyMap<ContactId, unknown>, 'has' | 'keys'>): void {
    const closed = new DisgoverError('CLOSED', 'the node is closed');
    const abort = (callers: Callers) => {
      for (const caller of callers ?? []) caller.onAbort(closed);
    };
    this.#gathering?.cancel();
    this.#gathering = undefined;
    this.#stop.abort(closed);
    this.#stop = new AbortScope();
    for (const [id, { callers, stop }] of this.#running) {
      if (kept.has(id)) continue;
      this.#running.delete(id);
      abort(callers);
      stop.abort(closed);
    }
    const wereWaiting = this.#waiting;
    const dropped = [wereWaiting, this.#swept] as const;
    this.#waiting = new LazyMap();
    this.#swept = new LazyMap();
    // Move the callers of kept ids to the new queue. The callers that remain in `dropped` are aborted below.
    for (const id of kept.keys()) {
      const callers = dropped.flatMap((ids) => ids.get(id)?.splice(0) ?? []);
      if (wereWaiting.has(id) || !this.#running.has(id)) this.#waiting.set(id, callers);
    }
    void forEachInSlices(callersIn(...dropped), this.#deps.runtime, abort);
  }

  /** Starts a sweep after a short wait for more ids. Does nothing while another sweep runs. */
  #scheduleSweep(): void {
    if (this.#swept.size > 0) return;
    const sizeBefore = this.#waiting.size;
    this.#gathering ??= this.#deps.alarms.after(GATHER_MS, () => {
      this.#gathering = undefined;
      const sizeNow = this.#waiting.size;
      const isGrowingFast = sizeNow >= sizeBefore + GATHER_GROWTH;
      if (!this.#deps.publisher.hasNodes()) this.#releaseCallers();
      else if (isGrowingFast && sizeNow < KeyOrder.maxItems) this.#scheduleSweep();
      else void this.#sweep();
    });
  }

  /** Sends the waiting ids in one sweep. Ids that the sweep gives up count as unacknowledged. */
  async #sweep(): Promise<void> {
    const swept = this.#takeWaiting();
    const stop = this.#stop;
    this.#swept = swept;
    const finish = (id: ContactId, ackLevel: AckLevel) => {
      const callers = swept.get(id);
      if (stop.aborted || !swept.delete(id)) return;
      settle(callers);
      this.#deps.onDone(id, ackLevel);
    };
    const onSwept: OnSwept = (ids, ackLevel) => {
      for (const id of ids) finish(id, ackLevel);
    };
    await this.#deps.sweep([...swept.keys()], onSwept, stop).catch(() => {});
    if (!stop.aborted) await forEachInSlices(swept.keys(), this.#deps.runtime, (id) => finish(id, 'none'));
    this.#continue();
  }

  /** Takes as many waiting ids as fit into a sweep, except those that are being sent one by one. */
  #takeWaiting(): Waiting {
    const taken = this.#waiting;
    this.#waiting = new LazyMap();
    for (const id of this.#running.keys()) this.#moveBack(id, taken);
    if (taken.size > KeyOrder.maxItems) {
      const excess = [...taken.keys()].slice(KeyOrder.maxItems);
      for (const id of excess.reverse()) this.#moveBack(id, taken);
    }
    return taken;
  }

  #moveBack(id: ContactId, taken: Waiting): void {
    if (taken.has(id)) this.#waiting.set(id, taken.get(id));
    taken.delete(id);
  }

  async #send(id: ContactId, callers: Callers): Promise<void> {
    const stop = new AbortScope();
    this.#running.set(id, { callers, stop });
    const ackLevel = await this.#deps.send(id, stop).catch((): AckLevel => 'none');
    if (!stop.aborted) {
      this.#running.delete(id);
      settle(callers);
      this.#deps.onDone(id, ackLevel);
    }
    this.#continue();
  }

  #continue(): void {
    if (this.#isClosed) return;
    if (this.#deps.publisher.hasNodes()) this.run();
    else this.#releaseCallers();
  }

  /** With an empty routing table, callers stop waiting. Their ids stay queued. */
  #releaseCallers(): void {
    void forEachInSlices(callersIn(this.#waiting), this.#deps.runtime, (callers) => {
      if (!this.#deps.publisher.hasNodes()) settle(callers.splice(0));
    });
    this.#deps.onNoNodes?.();
  }
}

/** Runs `run` for each item. Yields to the event loop regularly, since there may be a million items. */
async function forEachInSlices<Item>(
  items: Iterable<Item>,
  runtime: Runtime,
  run: (item: Item) => void,
): Promise<void> {
  let count = 0;
  for (const item of items) {
    run(item);
    if (++count % limits.sweepRegionIds === 0) await sleep(runtime, 0);
  }
}

/** This error never reaches the application, so one instance is enough. */
const OUTDATED = new DisgoverError('CLOSED', 'the send is outdated');

function settle(callers: Callers): void {
  for (const caller of callers ?? []) caller.onDone();
}

function* callersIn(...all: readonly Waiting[]): Iterable<Caller[]> {
  for (const waiting of all) for (const callers of waiting.values()) if (callers?.length) yield callers;
}
