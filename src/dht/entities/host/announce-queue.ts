// The queue of ids whose contact or withdrawal must be sent to the holders. A short queue is sent id by id, and a long
// one in bulk. Nothing is sent while the routing table is empty.

import type { Runtime } from '../../../base/contracts/runtime.ts';
import { DisgoverError } from '../../../base/errors.ts';
import type { ContactId } from '../../../base/id/contact-id.ts';
import { limits } from '../../../base/limits.ts';
import { microtask } from '../../../base/microtask.ts';
import { type Abortable, AbortScope, type Waiter } from '../../../base/runtime/abort.ts';
import { LazyMap } from '../../../base/runtime/lazy-map.ts';
import { sleep } from '../../../base/runtime/sleep.ts';
import type { OnSent, Publisher } from './publish/publisher.ts';
import { BATCH_SIZE } from './republish-schedule.ts';

export interface AnnounceQueueDeps {
  readonly runtime: Runtime;
  readonly publisher: Pick<Publisher, 'isWorthBatching' | 'hasNodes' | 'isShareable'>;
  /** May reject. Ids that it does not report to `onSent` count as unacknowledged. */
  readonly send: (ids: readonly ContactId[], onSent: OnSent, signal: Abortable) => Promise<unknown>;
  readonly onDone: OnSent;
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

export const NO_CALLER: Caller = { onDone() {}, onAbort() {} };

/** The calls that wait for one id. Most ids have none, and `undefined` saves up to a million empty arrays. */
type Callers = Caller[] | undefined;

type CallersById = LazyMap<ContactId, Callers>;

type IdSet = Pick<LazyMap<ContactId, unknown>, 'keys'>;

/** Ids that are being sent together. Each leaves when it is finished or cancelled. */
interface Send {
  readonly ids: CallersById;
  readonly abortScope: AbortScope;
}

/** Beyond this many queued ids, new claims are sent in bulk like any other. */
const SHARED_AT_ONCE = 256;
/** After several claims have shared a send, the next ones gather for as long as it took, up to this time. That saves a third of their requests. */
const MAX_GATHER_MS = 100;

export class AnnounceQueue {
  readonly #deps: AnnounceQueueDeps;
  /** Ids whose send has not started. At most one entry per registration or withdrawal. */
  #queuedIds: CallersById = new LazyMap();
  // At most limits.announcesAtOnce, besides the next two.
  readonly #sends = new LazyMap<Send, true>();
  #bulkSend: Send | undefined;
  /** New claims that come meanwhile wait for this send, and then share the next. */
  #sharedSend: Send | undefined;
  /** Changes when the queue is emptied, which ends the running calls of `add`. */
  #generation = 0;
  #willStartSends = false;
  #isClosed = false;

  constructor(deps: AnnounceQueueDeps) {
    this.#deps = deps;
  }

  /** Enqueues the id. Calls `caller.onDone` once the id is sent, or when the routing table is empty. */
  addWithCaller(id: ContactId, caller: Caller): void {
    if (this.#isClosed) return caller.onAbort(new DisgoverError('CLOSED', 'the node is closed'));
    const callers = this.#queuedIds.get(id);
    if (callers === undefined) this.#queuedIds.set(id, [caller]);
    else callers.push(caller);
    if (this.#deps.publisher.hasNodes()) this.#startSendsSoon();
    else resolveCallers(takeCallers(this.#queuedIds, id));
  }

  /** Enqueues ids that nobody waits for. Yields to the event loop after every BATCH_SIZE ids. */
  async add(ids: Iterable<ContactId>): Promise<void> {
    const generation = this.#generation;
    let count = 0;
    for (const id of ids) {
      if (!this.#queuedIds.has(id)) this.#queuedIds.set(id, undefined);
      if (++count % BATCH_SIZE !== 0) continue;
      await sleep(this.#deps.runtime, 0);
      if (generation !== this.#generation) return;
    }
    this.#startSendsSoon();
  }

  /** Whether the id waits or is being sent. */
  has(id: ContactId): boolean {
    return this.#queuedIds.has(id) || this.#sendOf(id) !== undefined;
  }

  #sendOf(id: ContactId): Send | undefined {
    for (const send of this.#sends.keys()) if (send.ids.has(id)) return send;
    return undefined;
  }

  /** Dequeues the id, and aborts its send if that has no other. Its callers stop waiting, but the id is not reported as sent. */
  cancel(id: ContactId): void {
    const send = this.#sendOf(id);
    for (const ids of [this.#queuedIds, send?.ids]) {
      resolveCallers(ids?.get(id));
      ids?.delete(id);
    }
    if (send?.ids.size === 0) this.#abort(send, OUTDATED_SEND);
  }

  /** Starts as many queued ids as the limits allow. An id has one send at a time, so it stays queued until that has ended. */
  startSends(): void {
    const { publisher } = this.#deps;
    if (this.#isClosed) return;
    if (!publisher.hasNodes()) return this.#releaseCallers();
    const isShort = this.#queuedIds.size <= SHARED_AT_ONCE;
    const shared = new Set(
      isShort ? [...this.#queuedIds.keys()].filter((id) => publisher.isShareable(id)) : [],
    );
    const otherCount = this.#queuedIds.size - shared.size;
    this.#sharedSend ??= this.#start(shared);
    if (publisher.isWorthBatching(otherCount)) this.#bulkSend ??= this.#startAll();
    else this.#startSingleSends(shared);
  }

  #startSingleSends(skipped: ReadonlySet<ContactId>): void {
    const most = limits.announcesAtOnce + (this.#bulkSend ? 1 : 0) + (this.#sharedSend ? 1 : 0);
    for (const id of this.#queuedIds.keys()) {
      if (this.#sends.size >= most) return;
      if (!skipped.has(id)) this.#start([id]);
    }
  }

  /** Waits for a microtask first, so that the ids of one synchronous loop can be sent together. */
  #startSendsSoon(): void {
    if (this.#willStartSends) return;
    this.#willStartSends = true;
    microtask(() => {
      this.#willStartSends = false;
      this.startSends();
    });
  }

  #start(ids: Iterable<ContactId>): Send | undefined {
    const taken: CallersById = new LazyMap();
    for (const id of ids) if (this.#sendOf(id) === undefined) move(id, this.#queuedIds, taken);
    return this.#run(taken);
  }

  /** Takes over the whole queue, since copying a million ids would block the event loop. */
  #startAll(): Send | undefined {
    const taken = this.#queuedIds;
    this.#queuedIds = new LazyMap();
    for (const { ids } of this.#sends.keys()) for (const id of ids.keys()) move(id, taken, this.#queuedIds);
    return this.#run(taken);
  }

  #run(ids: CallersById): Send | undefined {
    if (ids.size === 0) return undefined;
    const send = { ids, abortScope: new AbortScope() };
    this.#sends.set(send, true);
    void this.#send(send);
    return send;
  }

  /** Reports each id to its callers and to `onDone`. Then starts the next sends. */
  async #send(send: Send): Promise<void> {
    const { runtime } = this.#deps;
    const { ids, abortScope } = send;
    const [count, startedAt] = [ids.size, runtime.now()];
    const finish: OnSent = (id, ackLevel) => {
      const callers = ids.get(id);
      if (abortScope.aborted || !ids.delete(id)) return;
      resolveCallers(callers);
      this.#deps.onDone(id, ackLevel);
    };
    await this.#deps.send([...ids.keys()], finish, abortScope).catch(() => {});
    if (!abortScope.aborted && ids.size > 0)
      await forEachInSlices(ids.keys(), runtime, (id) => finish(id, 'none'));
    if (send === this.#sharedSend && count > 1)
      await sleep(runtime, Math.min(runtime.now() - startedAt, MAX_GATHER_MS), abortScope);
    this.#end(send);
    this.startSends();
  }

  #end(send: Send): void {
    this.#sends.delete(send);
    if (this.#bulkSend === send) this.#bulkSend = undefined;
    if (this.#sharedSend === send) this.#sharedSend = undefined;
  }

  #abort(send: Send, reason: DisgoverError): void {
    this.#end(send);
    send.abortScope.abort(reason);
  }

  close(): void {
    this.#isClosed = true;
    this.abortAllBut(new LazyMap());
  }

  /** Aborts all sends, and starts a new queue with only `keptIds`. The callers of other ids get `ERR_CLOSED`. */
  abortAllBut(keptIds: IdSet): void {
    const closeError = new DisgoverError('CLOSED', 'the node is closed');
    const oldQueues = [this.#queuedIds, ...Array.from(this.#sends.keys(), ({ ids }) => ids)];
    this.#generation++;
    for (const send of this.#sends.keys()) this.#abort(send, closeError);
    this.#queuedIds = new LazyMap();
    for (const id of keptIds.keys())
      this.#queuedIds.set(
        id,
        oldQueues.flatMap((queue) => takeCallers(queue, id)),
      );
    void forEachInSlices(callersIn(...oldQueues), this.#deps.runtime, (callers) =>
      abortCallers(callers, closeError),
    );
  }

  /** With an empty routing table, callers stop waiting. Their ids stay queued. */
  #releaseCallers(): void {
    void forEachInSlices(callersIn(this.#queuedIds), this.#deps.runtime, (callers) => {
      if (!this.#deps.publisher.hasNodes()) resolveCallers(callers.splice(0));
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
    if (++count % limits.batchIds === 0) await sleep(runtime, 0);
  }
}

/** The abort reason of a cancelled send. It never reaches the application, so one instance is enough. */
const OUTDATED_SEND = new DisgoverError('CLOSED', 'the send is outdated');

function resolveCallers(callers: Callers): void {
  for (const caller of callers ?? []) caller.onDone();
}

function abortCallers(callers: Callers, reason: DisgoverError): void {
  for (const caller of callers ?? []) caller.onAbort(reason);
}

/** Removes and returns the callers of the id. The id itself stays in the queue. */
function takeCallers(queue: CallersById, id: ContactId): Caller[] {
  return queue.get(id)?.splice(0) ?? [];
}

function* callersIn(...queues: readonly CallersById[]): Iterable<Caller[]> {
  for (const queue of queues) for (const callers of queue.values()) if (callers?.length) yield callers;
}

function move(id: ContactId, from: CallersById, to: CallersById): void {
  if (from.has(id)) to.set(id, from.get(id));
  from.delete(id);
}
