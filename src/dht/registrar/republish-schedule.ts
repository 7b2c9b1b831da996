// The timers of republishing (republish-triggers.ts has the events). After each announce, the next is due:
// - normally after limits.republishMs (20 minutes), or sooner so that a contact is sent at least three times
//   in its lifetime;
// - after 10 seconds, if no holder has acknowledged it;
// - after 9 seconds and then with exponential backoff, if too few holders have acknowledged it.

import type { Runtime } from '../../base/contracts/runtime.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { jittered } from '../../base/runtime/random.js';
import { DueList } from './due-list.js';
import type { AckLevel } from './publish/acks.js';
import type { Publisher } from './publish/publisher.js';

/** The delay after an announce that no holder has acknowledged. */
const RETRY_MS = 10_000;
/**
 * After too few acks, the republish period is halved this many times, to about 9 seconds. It then doubles
 * with each announce. This costs seven extra announces, and reaches holders soon after they return.
 */
const FIRST_HALVINGS = 7;
const JITTER = 0.1;
/** How many ids are queued for sending in one turn of the event loop. A million would block it for a second. */
export const BATCH_SIZE = 8_192;
/** A registration is republished early, by up to this fraction of its period, if it can join a sweep. */
const EARLY_SHARE = 0.25;

export interface RepublishScheduleDeps {
  readonly runtime: Runtime;
  readonly alarms: Alarms;
  readonly publisher: Pick<Publisher, 'isWorthSweeping'>;
  readonly onDue: (ids: readonly ContactId[]) => void;
}

export class RepublishSchedule {
  readonly #deps: RepublishScheduleDeps;
  // One list per period. The index says how often limits.republishMs is halved. At most one id per registration.
  readonly #lists: (DueList<ContactId> | undefined)[] = [];
  // Ids that no holder has acknowledged. At most one id per registration.
  readonly #retries: DueList<ContactId>;
  // All of the lists above.
  readonly #all: DueList<ContactId>[];
  // Ids in backoff, each with the index of its current period in `#lists`. At most one id per registration.
  readonly #backoffs = new LazyMap<ContactId, number>();
  /** Whether the last batch was full, so that more ids may be due. */
  #wasBatchFull = false;
  #alarm: Alarm | undefined;
  #alarmAt = Number.POSITIVE_INFINITY;

  constructor(deps: RepublishScheduleDeps) {
    this.#deps = deps;
    this.#retries = new DueList(deps.runtime.now());
    this.#all = [this.#retries];
    this.#listOf(0);
  }

  get size(): number {
    return this.#all.reduce((sum, { size }) => sum + size, 0);
  }

  has(id: ContactId): boolean {
    return this.#all.some((list) => list.has(id));
  }

  isBackingOff(id: ContactId): boolean {
    return this.#backoffs.has(id);
  }

  /** Schedules the next announce of an id that was just sent. `lifetimeMs`: how long holders keep it. */
  set(id: ContactId, ackLevel: AckLevel, lifetimeMs: number): void {
    this.#remove(id);
    // A shorter lifetime needs a shorter period. `normal` is how many times the period is halved when there is no
    // backoff: 0 for the default lifetime, 1 for half of it, and so on.
    const normal = Math.ceil(Math.log2(limits.registrationMs / lifetimeMs));
    const halvings = ackLevel === 'none' ? normal : this.#advanceBackoff(id, ackLevel, normal);
    const periodMs = limits.republishMs / 2 ** halvings;
    const isRetried = ackLevel === 'none' && RETRY_MS < periodMs;
    const dueMs = jittered(this.#deps.runtime, isRetried ? RETRY_MS : periodMs, JITTER);
    const list = isRetried ? this.#retries : this.#listOf(halvings);
    list.set(id, this.#deps.runtime.now() + dueMs);
    this.#setAlarm();
  }

  delete(id: ContactId): void {
    this.#remove(id);
    this.#backoffs.delete(id);
  }

  #remove(id: ContactId): void {
    for (const list of this.#all) list.delete(id);
  }

  /**
   * Starts, advances or ends the id's backoff. Returns how many times limits.republishMs is halved to give
   * the next delay. Once started, a backoff continues up to the normal period, even if enough holders
   * acknowledge.
   */
  #advanceBackoff(id: ContactId, ackLevel: AckLevel, normal: number): number {
    const before = this.#backoffs.get(id);
    if (before === undefined && ackLevel === 'enough') return normal;
    const halvings = Math.max(normal, before === undefined ? FIRST_HALVINGS : before - 1);
    if (halvings > normal) this.#backoffs.set(id, halvings);
    else this.#backoffs.delete(id);
    return halvings;
  }

  close(): void {
    this.#alarm?.cancel();
  }

  /** One alarm serves all ids. It is set to the earliest due time. */
  #setAlarm(): void {
    const { runtime, alarms } = this.#deps;
    const soonest = this.#wasBatchFull ? runtime.now() : Math.min(...this.#all.map((list) => list.soonest));
    if (soonest >= this.#alarmAt) return;
    this.#alarm?.cancel();
    this.#alarmAt = soonest;
    this.#alarm = alarms.at(soonest, () => {
      this.#alarmAt = Number.POSITIVE_INFINITY;
      this.#deps.onDue(this.#takeDue());
      this.#setAlarm();
    });
  }

  /** Takes one batch of due ids. It includes ids that are due soon if that makes a sweep worthwhile. */
  #takeDue(): ContactId[] {
    const now = this.#deps.runtime.now();
    const soon = (halvings: number) => now + (EARLY_SHARE * limits.republishMs) / 2 ** halvings;
    const countDueSoon = () =>
      this.#lists.reduce((sum, list, halvings) => sum + (list?.count(soon(halvings)) ?? 0), 0);
    const willSweep =
      this.#wasBatchFull || this.#deps.publisher.isWorthSweeping(this.#retries.count(now) + countDueSoon());
    const due = this.#take(BATCH_SIZE, (halvings) =>
      willSweep && halvings !== undefined ? soon(halvings) : now,
    );
    this.#wasBatchFull = due.length === BATCH_SIZE;
    return due;
  }

  /**
   * Removes and yields all scheduled ids, a batch at a time. The number of batches is fixed at the start, so
   * ids that are scheduled again meanwhile cannot keep the loop running.
   */
  *takeAll(): Iterable<ContactId> {
    for (let left = this.size; left > 0; left -= BATCH_SIZE)
      yield* this.#take(Math.min(left, BATCH_SIZE), () => Number.POSITIVE_INFINITY);
  }

  /**
   * Removes and returns up to `max` ids, retries first. `until` gives the latest due time to take from each
   * list. It is called without `halvings` for the list of retries.
   */
  #take(max: number, until: (halvings?: number) => number): ContactId[] {
    const taken = this.#retries.take(until(), max);
    for (const [halvings, list] of this.#lists.entries())
      if (list !== undefined) taken.push(...list.take(until(halvings), max - taken.length));
    return taken;
  }

  /** The list whose period is limits.republishMs halved `halvings` times. Created on first use. */
  #listOf(halvings: number): DueList<ContactId> {
    const known = this.#lists[halvings];
    if (known !== undefined) return known;
    const list = new DueList<ContactId>(this.#deps.runtime.now());
    this.#lists[halvings] = list;
    this.#all.push(list);
    return list;
  }
}
