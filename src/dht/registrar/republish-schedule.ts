// When holders are to be told again: three times and more in the time for which they keep a registration, and soon where too few have heard.

import type { Runtime } from '../../base/contracts/runtime.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { jittered } from '../../base/runtime/random.js';
import type { AckLevel } from './ack-level.js';
import { DueList } from './due-list.js';

/** After an announce that no holder has heard. */
const RETRY_MS = 10_000;
/**
 * Where too few holders have heard, the first period is the usual one halved so often, 9 seconds; each period after it is twice as long.
 * Holders that were away are told soon after they are back, at the cost of seven announces.
 */
const FIRST_HALVINGS = 7;
const JITTER = 0.1;
/** So many ids change their place in one turn of the event loop: a million would take a second. */
export const AT_ONCE = 8_192;
/** Registrations that are due within this part of their period are announced with those that are due, where that makes a sweep. */
const TOGETHER = 0.25;

export interface RepublishScheduleParts {
  readonly runtime: Runtime;
  readonly alarms: Alarms;
  readonly isWorthSweeping: (count: number) => boolean;
  /** The holders of these are to be told. */
  readonly onDue: (ids: readonly ContactId[]) => void;
}

export class RepublishSchedule {
  readonly #parts: RepublishScheduleParts;
  readonly #runtime: Runtime;
  // Registrations of one period, which is the usual one halved as often as the index says. Their lists are in order of time but for the
  // jitter. At most as many as there are halvings from the longest lifetime to the shortest; bounded by the registrations.
  readonly #lists: (DueList<ContactId> | undefined)[];
  // Registrations of which no holder has heard. Bounded by the registrations.
  readonly #unheard: DueList<ContactId>;
  // All of the lists above.
  readonly #all: DueList<ContactId>[];

  // Registrations that too few holders have heard of, with the halvings of their present period. Bounded by the registrations.
  readonly #repairs = new LazyMap<ContactId, number>();

  /** Whether more may be due than was taken last. */
  #isFull = false;
  #alarm: Alarm | undefined;
  #alarmAt = Number.POSITIVE_INFINITY;

  constructor(parts: RepublishScheduleParts) {
    const { runtime } = parts;
    this.#parts = parts;
    this.#runtime = runtime;
    const usual = new DueList<ContactId>(runtime.now());
    this.#lists = [usual];
    this.#unheard = new DueList(runtime.now());
    this.#all = [this.#unheard, usual];
  }

  get size(): number {
    return this.#all.reduce((sum, { size }) => sum + size, 0);
  }

  has(id: ContactId): boolean {
    return this.#all.some((list) => list.has(id));
  }

  /** Whether too few holders have heard of the id, a short while ago. */
  isRepairing(id: ContactId): boolean {
    return this.#repairs.has(id);
  }

  /** The holders were told. `lifetimeMs`: for how long they keep the registration. */
  set(id: ContactId, ackLevel: AckLevel, lifetimeMs: number): void {
    this.#remove(id);
    const usual = Math.ceil(Math.log2(limits.registrationMs / lifetimeMs));
    const halvings = ackLevel === 'none' ? usual : this.#halvingsAfter(id, ackLevel, usual);
    const periodMs = limits.republishMs / 2 ** halvings;
    const isRetried = ackLevel === 'none' && RETRY_MS < periodMs;
    const dueMs = jittered(this.#runtime, isRetried ? RETRY_MS : periodMs, JITTER);
    const list = isRetried ? this.#unheard : this.#listOf(halvings);
    list.set(id, this.#runtime.now() + dueMs);
    this.#watch();
  }

  delete(id: ContactId): void {
    this.#remove(id);
    this.#repairs.delete(id);
  }

  /** The id is registered anew: what holders have heard of it before says nothing. */
  startAnew(id: ContactId): void {
    this.#repairs.delete(id);
  }

  #remove(id: ContactId): void {
    for (const list of this.#all) list.delete(id);
  }

  /** After an announce that too few holders heard, periods grow to the usual length step by step, also when the next one reaches enough. */
  #halvingsAfter(id: ContactId, ackLevel: AckLevel, usual: number): number {
    const before = this.#repairs.get(id);
    if (before === undefined && ackLevel === 'enough') return usual;
    const halvings = Math.max(usual, before === undefined ? FIRST_HALVINGS : before - 1);
    if (halvings > usual) this.#repairs.set(id, halvings);
    else this.#repairs.delete(id);
    return halvings;
  }

  close(): void {
    this.#alarm?.cancel();
  }

  /** One alarm for all, at the first that is due. */
  #watch(): void {
    const soonest = this.#isFull ? this.#runtime.now() : Math.min(...this.#all.map((list) => list.soonest));
    if (soonest >= this.#alarmAt) return;
    this.#alarm?.cancel();
    this.#alarmAt = soonest;
    this.#alarm = this.#parts.alarms.at(soonest, () => {
      this.#alarmAt = Number.POSITIVE_INFINITY;
      this.#parts.onDue(this.#takeDue());
      this.#watch();
    });
  }

  /** Takes out what is due, and what is due soon where so many are announced together. Where it is full, the rest follows at once. */
  #takeDue(): ContactId[] {
    const now = this.#runtime.now();
    const soon = (halvings: number) => now + (TOGETHER * limits.republishMs) / 2 ** halvings;
    const count = () =>
      this.#lists.reduce((sum, list, halvings) => sum + (list?.count(soon(halvings)) ?? 0), 0);
    const isSwept = this.#isFull || this.#parts.isWorthSweeping(this.#unheard.count(now) + count());
    const due = this.#take(AT_ONCE, (halvings) => (isSwept && halvings !== undefined ? soon(halvings) : now));
    this.#isFull = due.length === AT_ONCE;
    return due;
  }

  /** Takes out registrations, whenever they are due, `most` of them. */
  takeAny(most: number): ContactId[] {
    return this.#take(most, () => Number.POSITIVE_INFINITY);
  }

  /** `until`: of each list, by its halvings. */
  #take(most: number, until: (halvings?: number) => number): ContactId[] {
    const taken = this.#unheard.take(until(), most);
    for (const [halvings, list] of this.#lists.entries())
      if (list !== undefined) taken.push(...list.take(until(halvings), most - taken.length));
    return taken;
  }

  #listOf(halvings: number): DueList<ContactId> {
    const known = this.#lists[halvings];
    if (known !== undefined) return known;
    const list = new DueList<ContactId>(this.#runtime.now());
    this.#lists[halvings] = list;
    this.#all.push(list);
    return list;
  }
}
