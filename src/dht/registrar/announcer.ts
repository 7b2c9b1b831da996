// Announces registrations: at once, again before they expire, and again when a holder was told something else.

import { DisgoverError } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import type { Alarm } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { jittered } from '../../base/runtime/random.js';
import type { AckLevel } from './ack-level.js';
import { AnnounceQueue, type AnnounceQueueParts, type Caller } from './announce-queue.js';
import { AT_ONCE, RepublishSchedule } from './republish-schedule.js';

export interface AnnouncerParts extends Omit<AnnounceQueueParts, 'onDone'> {
  readonly isRegistered: (id: ContactId) => boolean;
  /** For how long holders keep the registration after each announce. */
  readonly lifetimeMs: (id: ContactId) => number;
}

/** After an absence all is announced again within this time: where a whole network is back, not all of its nodes at once. */
const SPREAD_MS = 10_000;

/** Claims of other nodes are answered at most so often. */
const REPEAT_MS = 10_000;

export class Announcer {
  readonly #parts: AnnouncerParts;
  readonly #announceQueue: AnnounceQueue;
  readonly #renewals: RepublishSchedule;
  // Registered while no other node was known: no holder has heard of them. Bounded by the registrations.
  readonly #untold = new Set<ContactId>();
  // When a claim was last answered. Bounded by the registrations: entries go with them.
  readonly #repeatedAt = new LazyMap<ContactId, number>();
  #again: Alarm | undefined;
  #isClosed = false;

  constructor(parts: AnnouncerParts) {
    this.#parts = parts;
    this.#announceQueue = new AnnounceQueue({
      ...parts,
      onDone: (id, ackLevel) => this.#onDone(id, ackLevel),
    });
    this.#renewals = new RepublishSchedule({ ...parts, onDue: (ids) => this.#announceQueue.add(ids) });
  }

  get size(): number {
    return this.#renewals.size;
  }

  /**
   * Announces the registration. The caller is done when its holders were told, or at once while no other node is known: then it is
   * announced as soon as one is. `wasHeld`: holders may have the id from a registration that has ended.
   */
  announce(id: ContactId, caller: Caller, wasHeld = false): void {
    if (this.#isClosed) return caller.onAbort(new DisgoverError('CLOSED', 'the node is closed'));
    this.#renewals.startAnew(id);
    if (this.#parts.hasNodes()) return this.#announceQueue.join(id, caller);
    if (wasHeld || this.isHeld(id)) this.#announceQueue.add([id]);
    else this.#untold.add(id);
    caller.onDone();
  }

  /** Whether holders may have the contact. */
  isHeld(id: ContactId): boolean {
    // What waits may have been announced before.
    return this.#renewals.has(id) || this.#announceQueue.isTelling(id) || this.#announceQueue.isWaiting(id);
  }

  /** The registration has changed: its holders are told in its turn, without a caller that waits. */
  again(id: ContactId): void {
    if (!this.#isClosed && !this.#untold.has(id)) this.#announceQueue.add([id]);
  }

  /** Others claim the id: its holders hear ours again, at most once in 10 seconds. */
  repeat(id: ContactId): void {
    const now = this.#parts.runtime.now();
    if (this.#isClosed || now - (this.#repeatedAt.get(id) ?? Number.NEGATIVE_INFINITY) < REPEAT_MS) return;
    this.#repeatedAt.set(id, now);
    this.again(id);
  }

  /** The id is no longer registered. */
  forget(id: ContactId): void {
    this.#untold.delete(id);
    this.#announceQueue.forget(id);
    this.#renewals.delete(id);
    this.#repeatedAt.delete(id);
  }

  /**
   * This node was away: holders may have forgotten its registrations, or know of others in their place. They hear them again, and what
   * they answer tells what has changed.
   */
  allAgain(): void {
    if (this.#isClosed || this.#renewals.size === 0) return;
    this.#again ??= this.#parts.alarms.after(jittered(this.#parts.runtime, SPREAD_MS / 2, 1), () => {
      this.#again = undefined;
      // Those that have been told meanwhile are due last.
      let left = this.size;
      this.#tellAll(() => {
        const ids = this.#renewals.takeAny(Math.min(left, AT_ONCE));
        left -= ids.length;
        return ids;
      });
    });
  }

  /** Another node has become known. */
  onNodes(): void {
    this.#announceQueue.run();
    if (this.#untold.size === 0) return;
    this.#tellAll(() => {
      const ids: ContactId[] = [];
      for (const id of this.#untold) {
        if (ids.length === AT_ONCE) break;
        ids.push(id);
        this.#untold.delete(id);
      }
      return ids;
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#renewals.close();
    this.#again?.cancel();
    this.#announceQueue.close();
  }

  /** `take`: takes out the next ones, AT_ONCE where there are more. */
  #tellAll(take: () => readonly ContactId[]): void {
    if (this.#isClosed) return;
    const ids = take();
    this.#announceQueue.add(ids);
    if (ids.length === AT_ONCE) this.#parts.alarms.after(0, () => this.#tellAll(take));
  }

  #onDone(id: ContactId, ackLevel: AckLevel): void {
    const { isRegistered, lifetimeMs } = this.#parts;
    if (isRegistered(id)) this.#renewals.set(id, ackLevel, lifetimeMs(id));
    else this.#renewals.delete(id);
  }
}
