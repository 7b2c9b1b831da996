// The timers of republishing (republish-triggers.ts has the events). After each announce, the next is due:
// - normally after limits.republishMs (20 minutes), or sooner so that a contact is sent at least three times
//   in its lifetime;
// - sooner, if it has reached no holder or too few. The holders are then chosen anew. That delay doubles each time, because
//   they may be out of reach for good.

import type { Runtime } from '../../../base/contracts/runtime.ts';
import type { ContactId } from '../../../base/id/contact-id.ts';
import { limits } from '../../../base/limits.ts';
import type { Alarm, Alarms } from '../../../base/runtime/alarms.ts';
import { LazyMap } from '../../../base/runtime/lazy-map.ts';
import { jittered } from '../../../base/runtime/random.ts';
import type { AckLevel } from './books/placement.ts';
import { DueList } from './due-list.ts';
import type { Publisher } from './publish/publisher.ts';

/** The first delay after a send that has reached too few holders, as halvings of 20 minutes: about 0.3 and 9 seconds. */
const FIRST_BACKOFF_HALVINGS = { none: 12, few: 7, enough: 0 };
const JITTER = 0.1;
/** How many ids are queued for sending in one turn of the event loop. A million would block it for a second. */
export const BATCH_SIZE = 8_192;
/** An id may be republished early by this fraction of its period, so that it is sent together with others. */
const MAX_EARLY_FRACTION = 0.25;

export interface RepublishScheduleDeps {
  readonly runtime: Runtime;
  readonly alarms: Alarms;
  readonly publisher: Pick<Publisher, 'isWorthBatching'>;
  readonly registrations: { has(id: ContactId): boolean };
  readonly onDue: (ids: readonly ContactId[]) => void;
}

interface BatchOptions {
  readonly maxIds: number;
  readonly dueBy: number;
  readonly includesDueSoon?: boolean;
}

export class RepublishSchedule {
  readonly #deps: RepublishScheduleDeps;
  // List n has the ids that wait for limits.republishMs / 2 ** n. At most one id per registration.
  readonly #listsByHalvings: (DueList<ContactId> | undefined)[] = [];
  readonly #allLists: DueList<ContactId>[] = [];
  // Ids that are republished sooner because too few holders acknowledged them. The value is the number of times
  // that the republish period is halved. At most one id per registration.
  readonly #backoffs = new LazyMap<ContactId, number>();
  /** Whether the last batch was full, so that more ids may be due. */
  #wasBatchFull = false;
  #alarm: Alarm | undefined;
  #alarmAt = Number.POSITIVE_INFINITY;

  constructor(deps: RepublishScheduleDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#allLists.reduce((sum, { size }) => sum + size, 0);
  }

  has(id: ContactId): boolean {
    return this.#allLists.some((list) => list.has(id));
  }

  isBackingOff(id: ContactId): boolean {
    return this.#backoffs.has(id);
  }

  /**
   * Schedules the next republish of an id that was just sent. It comes sooner if `lifetimeMs` is short, or if too
   * few holders have acknowledged.
   */
  set(id: ContactId, ackLevel: AckLevel, lifetimeMs: number): void {
    this.#removeFromLists(id);
    const { runtime } = this.#deps;
    const halvings = this.#advanceBackoff(id, ackLevel, halvingsForLifetime(lifetimeMs));
    this.#getOrCreateList(halvings).set(id, runtime.now() + jittered(runtime, periodMsOf(halvings), JITTER));
    this.#setAlarm();
  }

  delete(id: ContactId): void {
    this.#removeFromLists(id);
    this.#backoffs.delete(id);
  }

  #removeFromLists(id: ContactId): void {
    for (const list of this.#allLists) list.delete(id);
  }

  /** Returns how many times to halve the republish period for the id's next delay. */
  #advanceBackoff(id: ContactId, ackLevel: AckLevel, normalHalvings: number): number {
    // One halving fewer doubles the delay.
    const doubled = Math.min((this.#backoffs.get(id) ?? Infinity) - 1, FIRST_BACKOFF_HALVINGS[ackLevel]);
    // A contact that no holder has must not wait long.
    const least = ackLevel === 'none' && this.#deps.registrations.has(id) ? FIRST_BACKOFF_HALVINGS.few : 0;
    const halvings = Math.max(normalHalvings, doubled, least);
    if (halvings > normalHalvings) this.#backoffs.set(id, halvings);
    else this.#backoffs.delete(id);
    return halvings;
  }

  close(): void {
    this.#alarm?.cancel();
  }

  /** Sets the one alarm that all ids share: to the earliest due time, or to now if due ids may be left over. */
  #setAlarm(): void {
    const { runtime, alarms } = this.#deps;
    const nextDueAt = this.#wasBatchFull
      ? runtime.now()
      : Math.min(...this.#allLists.map((list) => list.nextDueAt));
    // The alarm already fires early enough, or no id is scheduled.
    if (nextDueAt >= this.#alarmAt) return;
    this.#alarm?.cancel();
    this.#alarmAt = nextDueAt;
    this.#alarm = alarms.at(nextDueAt, () => {
      this.#alarmAt = Number.POSITIVE_INFINITY;
      this.#deps.onDue(this.#takeDue());
      this.#setAlarm();
    });
  }

  /** Takes one batch of due ids. Adds those that are due soon, if there are then enough to send in bulk. */
  #takeDue(): ContactId[] {
    const now = this.#deps.runtime.now();
    const willSendInBulk =
      this.#wasBatchFull || this.#deps.publisher.isWorthBatching(this.#countDueSoon(now));
    const dueIds = this.#takeBatch({ maxIds: BATCH_SIZE, dueBy: now, includesDueSoon: willSendInBulk });
    this.#wasBatchFull = dueIds.length === BATCH_SIZE;
    return dueIds;
  }

  /** The number of ids that are due, or close enough to their due time to be sent early. */
  #countDueSoon(now: number): number {
    let count = 0;
    for (const [halvings, list] of this.#listsByHalvings.entries())
      if (list !== undefined) count += list.countDue(now + maxEarlyMsOf(halvings));
    return count;
  }

  /**
   * Removes and yields all scheduled ids, a batch at a time. The number of batches is fixed at the start, so
   * ids that are scheduled again meanwhile cannot keep the loop running.
   */
  *takeAll(): Iterable<ContactId> {
    for (let idsLeft = this.size; idsLeft > 0; idsLeft -= BATCH_SIZE)
      yield* this.#takeBatch({ maxIds: Math.min(idsLeft, BATCH_SIZE), dueBy: Number.POSITIVE_INFINITY });
  }

  /** Removes and returns due ids. */
  #takeBatch({ maxIds, dueBy, includesDueSoon }: BatchOptions): ContactId[] {
    const ids: ContactId[] = [];
    for (const [halvings, list] of this.#listsByHalvings.entries()) {
      if (list === undefined) continue;
      const latestDueAt = includesDueSoon ? dueBy + maxEarlyMsOf(halvings) : dueBy;
      ids.push(...list.takeDue(latestDueAt, maxIds - ids.length));
    }
    return ids;
  }

  /** The list of the ids that wait for limits.republishMs / 2 ** halvings. */
  #getOrCreateList(halvings: number): DueList<ContactId> {
    const existingList = this.#listsByHalvings[halvings];
    if (existingList !== undefined) return existingList;
    const list = new DueList<ContactId>(this.#deps.runtime.now());
    this.#listsByHalvings[halvings] = list;
    this.#allLists.push(list);
    return list;
  }
}

/** The republish period shrinks with the lifetime: 0 halvings for the default lifetime, 1 for half of it, etc. */
function halvingsForLifetime(lifetimeMs: number): number {
  return Math.ceil(Math.log2(limits.registrationMs / lifetimeMs));
}

function periodMsOf(halvings: number): number {
  return limits.republishMs / 2 ** halvings;
}

/** How long before its due time an id may be republished, in order to be sent together with others. */
function maxEarlyMsOf(halvings: number): number {
  return MAX_EARLY_FRACTION * periodMsOf(halvings);
}
