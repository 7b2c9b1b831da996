// Announces each registration at once, and republishes it when the schedule or a trigger asks for that.

import type { Runtime } from '../../base/contracts/runtime.js';
import { DisgoverError } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { jittered } from '../../base/runtime/random.js';
import type { LocalRegistrations } from '../contacts/local-registrations.js';
import { AnnounceQueue, type Caller } from './announce-queue.js';
import type { AckLevel } from './publish/acks.js';
import type { Publisher } from './publish/publisher.js';
import { BATCH_SIZE, RepublishSchedule } from './republish-schedule.js';

export interface AnnouncerParts {
  readonly runtime: Runtime;
  readonly alarms: Alarms;
  readonly publisher: Pick<Publisher, 'announce' | 'announceMany' | 'isWorthSweeping' | 'hasNodes'>;
  readonly registrations: Pick<LocalRegistrations, 'has' | 'lifetimeMs'>;
}

/** The longest random delay of `republishAll`. It spreads the load when a whole network recovers. */
const SPREAD_MS = 10_000;

/** The minimum interval of `republishThrottled` for one id. */
const THROTTLE_MS = 10_000;

export class Announcer {
  readonly #parts: AnnouncerParts;
  readonly #queue: AnnounceQueue;
  readonly #schedule: RepublishSchedule;
  // Ids that were registered while the routing table was empty. Bounded by the registrations.
  readonly #unannounced = new Set<ContactId>();
  // When `republishThrottled` last republished each id. Bounded by the registrations.
  readonly #throttledAt = new LazyMap<ContactId, number>();
  #republishAllAlarm: Alarm | undefined;
  #isClosed = false;

  constructor(parts: AnnouncerParts) {
    this.#parts = parts;
    this.#queue = new AnnounceQueue({
      ...parts,
      send: (id, signal) => parts.publisher.announce(id, signal),
      sweep: (ids, onSwept, signal) => parts.publisher.announceMany(ids, onSwept, signal),
      onDone: (id, ackLevel) => this.#onDone(id, ackLevel),
    });
    this.#schedule = new RepublishSchedule({ ...parts, onDue: (ids) => this.#queue.add(ids) });
  }

  get size(): number {
    return this.#schedule.size;
  }

  /**
   * Announces the id, then calls `caller.onDone`. With an empty routing table it calls that at once, and the
   * announce waits for the first node. `wasHeld`: holders may still have an earlier registration of the id.
   */
  announce(id: ContactId, caller: Caller, wasHeld = false): void {
    if (this.#isClosed) return caller.onAbort(new DisgoverError('CLOSED', 'the node is closed'));
    this.#schedule.resetBackoff(id);
    if (this.#parts.publisher.hasNodes()) return this.#queue.join(id, caller);
    if (wasHeld || this.isHeld(id)) this.#queue.add([id]);
    else this.#unannounced.add(id);
    caller.onDone();
  }

  /** Whether holders may have the contact. */
  isHeld(id: ContactId): boolean {
    // A queued id may have been announced before.
    return this.#schedule.has(id) || this.#queue.isSending(id) || this.#queue.isWaiting(id);
  }

  republish(id: ContactId): void {
    if (!this.#isClosed && !this.#unannounced.has(id)) this.#queue.add([id]);
  }

  republishThrottled(id: ContactId): void {
    const now = this.#parts.runtime.now();
    if (this.#isClosed || now - (this.#throttledAt.get(id) ?? Number.NEGATIVE_INFINITY) < THROTTLE_MS) return;
    this.#throttledAt.set(id, now);
    this.republish(id);
  }

  /** Stops announcing an id that is no longer registered. */
  forget(id: ContactId): void {
    this.#unannounced.delete(id);
    this.#queue.forget(id);
    this.#schedule.delete(id);
    this.#throttledAt.delete(id);
  }

  /** Republishes every registration. The holders' answers also reveal rivals that this node has missed. */
  republishAll(): void {
    if (this.#isClosed || this.#schedule.size === 0) return;
    const { alarms, runtime } = this.#parts;
    this.#republishAllAlarm ??= alarms.after(jittered(runtime, SPREAD_MS / 2, 1), () => {
      this.#republishAllAlarm = undefined;
      // Republished ids rejoin the schedule. Counting down keeps them from being taken twice.
      let left = this.size;
      this.#enqueueInBatches(() => {
        const ids = this.#schedule.takeAny(Math.min(left, BATCH_SIZE));
        left -= ids.length;
        return ids;
      });
    });
  }

  /** Starts the announces that have waited for a node to enter the routing table. */
  onNodes(): void {
    this.#queue.run();
    if (this.#unannounced.size === 0) return;
    this.#enqueueInBatches(() => {
      const ids: ContactId[] = [];
      for (const id of this.#unannounced) {
        if (ids.length === BATCH_SIZE) break;
        ids.push(id);
        this.#unannounced.delete(id);
      }
      return ids;
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#schedule.close();
    this.#republishAllAlarm?.cancel();
    this.#queue.close();
  }

  /** Enqueues one batch per turn of the event loop, until `take` returns fewer than BATCH_SIZE ids. */
  #enqueueInBatches(take: () => readonly ContactId[]): void {
    if (this.#isClosed) return;
    const ids = take();
    this.#queue.add(ids);
    if (ids.length === BATCH_SIZE) this.#parts.alarms.after(0, () => this.#enqueueInBatches(take));
  }

  #onDone(id: ContactId, ackLevel: AckLevel): void {
    const { registrations } = this.#parts;
    if (registrations.has(id)) this.#schedule.set(id, ackLevel, registrations.lifetimeMs(id));
    else this.#schedule.delete(id);
  }
}
