// Keeps the holders of each id up to date. An id has one pending send, which carries its latest state: the
// registered contact or its withdrawal. Contacts are republished periodically, and withdrawals are retried if
// too few holders acknowledge them.

import type { Runtime } from '../../base/contracts/runtime.js';
import { DisgoverError } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import type { Abortable } from '../../base/runtime/abort.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { jittered } from '../../base/runtime/random.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { LocalRegistrations } from '../contacts/local-registrations.js';
import { AnnounceQueue, type Caller } from './announce-queue.js';
import type { AckLevel, OnSwept } from './publish/acks.js';
import type { Publisher } from './publish/publisher.js';
import { RepublishSchedule } from './republish-schedule.js';

export interface AnnouncerDeps {
  readonly runtime: Runtime;
  readonly alarms: Alarms;
  readonly publisher: Pick<
    Publisher,
    'announce' | 'announceMany' | 'withdraw' | 'withdrawMany' | 'isWorthSweeping' | 'hasNodes'
  >;
  readonly registrations: Pick<LocalRegistrations, 'has' | 'lifetimeMs'>;
}

/** The state of `withdrawAll`, while the node closes. */
interface Shutdown {
  readonly registered: Map<ContactId, EncodedContact>;
  readonly withdrawalOf: (registered: EncodedContact) => EncodedContact | undefined;
  hasAck: boolean;
  /** Called for each withdrawal that a holder has acknowledged. */
  readonly onProgress: () => void;
  readonly end: () => void;
}

/** The longest random delay of `republishAll`. It spreads the load when a whole network recovers. */
const SPREAD_MS = 10_000;

/** The minimum interval of `republishThrottled` for one id. */
const THROTTLE_MS = 10_000;

export class Announcer {
  readonly #deps: AnnouncerDeps;
  readonly #queue: AnnounceQueue;
  readonly #schedule: RepublishSchedule;
  // Withdrawals that are queued, or scheduled for a retry. Its size is bounded by the former registrations.
  readonly #withdrawals = new LazyMap<ContactId, EncodedContact>();
  // Ids that were never announced because the routing table was empty. At most one id per registration.
  readonly #unannounced = new Set<ContactId>();
  // The last republish by `republishThrottled`, and the deferred next one. At most one id per registration.
  readonly #throttled = new LazyMap<ContactId, { readonly at: number; next?: Alarm }>();
  #republishAllAlarm: Alarm | undefined;
  #shutdown: Shutdown | undefined;
  #isClosing = false;

  constructor(deps: AnnouncerDeps) {
    this.#deps = deps;
    this.#queue = new AnnounceQueue({
      ...deps,
      send: (id, signal) => this.#send(id, signal),
      sweep: (ids, onSwept, signal) => this.#sweep(ids, onSwept, signal),
      onDone: (id, ackLevel) => this.#onDone(id, ackLevel),
      onNoNodes: () => this.#shutdown?.end(),
    });
    this.#schedule = new RepublishSchedule({ ...deps, onDue: (ids) => this.#queue.add(ids) });
  }

  /** The scheduled republishes and the pending withdrawals, for snapshots. */
  sizes() {
    let republications = this.#schedule.size;
    for (const id of this.#withdrawals.keys()) if (this.#schedule.has(id)) republications--;
    return { republications, withdrawals: this.#withdrawals.size };
  }

  /** Announces the id, then calls `caller.onDone`. With an empty routing table it calls that at once. */
  announce(id: ContactId, caller: Caller): void {
    if (this.#isClosing) return caller.onAbort(new DisgoverError('CLOSED', 'the node is closed'));
    if (!this.#deps.publisher.hasNodes() && !this.#schedule.has(id) && !this.#queue.has(id)) {
      // No holder has the id yet. `onNodes` announces it once another node is known.
      this.#unannounced.add(id);
      return caller.onDone();
    }
    this.#unannounced.delete(id);
    const wasBeingWithdrawn = this.#withdrawals.delete(id);
    if (wasBeingWithdrawn) this.#queue.cancel(id);
    this.#schedule.delete(id);
    this.#queue.join(id, caller);
  }

  /**
   * Stops announcing the id and sends its withdrawal, then calls `caller.onDone`. It calls that at once if
   * there is nothing to send, or if the routing table is empty.
   */
  withdraw(id: ContactId, withdrawal: EncodedContact | undefined, caller: Caller): void {
    this.#throttled.get(id)?.next?.cancel();
    this.#throttled.delete(id);
    const isBeingWithdrawn = this.#withdrawals.has(id);
    if (withdrawal === undefined && isBeingWithdrawn) return caller.onDone();
    if (!isBeingWithdrawn) this.#queue.cancel(id);
    this.#schedule.delete(id);
    const wasNeverAnnounced = this.#unannounced.delete(id);
    if (wasNeverAnnounced || withdrawal === undefined) return caller.onDone();
    this.#withdrawals.set(id, withdrawal);
    this.#queue.join(id, caller);
  }

  /**
   * The withdrawal that still has to be sent for the id, if any. While the node closes, each withdrawal is
   * built here on first use.
   */
  pendingWithdrawal(id: ContactId): EncodedContact | undefined {
    const known = this.#withdrawals.get(id);
    const registered = this.#shutdown?.registered.get(id);
    if (known !== undefined || registered === undefined) return known;
    const withdrawal = this.#shutdown?.withdrawalOf(registered);
    if (withdrawal !== undefined) this.#withdrawals.set(id, withdrawal);
    return withdrawal;
  }

  republish(id: ContactId): void {
    if (!this.#isClosing && !this.#unannounced.has(id)) this.#queue.add([id]);
  }

  /** Republishes at most once in THROTTLE_MS. Requests within that time share one republish at its end. */
  republishThrottled(id: ContactId): void {
    if (this.#isClosing) return;
    const { runtime, alarms } = this.#deps;
    const run = () => {
      this.#throttled.set(id, { at: runtime.now() });
      this.republish(id);
    };
    const last = this.#throttled.get(id);
    if (last === undefined || (last.next === undefined && runtime.now() >= last.at + THROTTLE_MS)) run();
    else last.next ??= alarms.at(last.at + THROTTLE_MS, run);
  }

  /**
   * Sends all scheduled ids early, after a random delay. The holders' responses also reveal conflicting
   * contacts that this node has missed.
   */
  republishAll(): void {
    if (this.#isClosing || this.#schedule.size === 0) return;
    const { alarms, runtime } = this.#deps;
    this.#republishAllAlarm ??= alarms.after(jittered(runtime, SPREAD_MS / 2, 1), () => {
      this.#republishAllAlarm = undefined;
      this.#queue.add(this.#schedule.takeAll());
    });
  }

  /** Starts the sends that have waited for a node to enter the routing table. */
  onNodes(): void {
    this.#queue.run();
    if (!this.#isClosing && this.#unannounced.size > 0) this.#queue.add(drain(this.#unannounced));
  }

  /**
   * Aborts all announces, withdraws `registered`, and sends pending withdrawals one last time. Resolves when
   * all were sent, when the first one gets no ack, or when the routing table becomes empty. Returns
   * `undefined` if nothing can be sent. `withdrawalOf` is called just before sending, since signing a million
   * withdrawals in advance would take minutes.
   */
  withdrawAll(
    registered: Shutdown['registered'],
    withdrawalOf: Shutdown['withdrawalOf'],
    onProgress = () => {},
  ): Promise<void> | undefined {
    if (!this.#deps.publisher.hasNodes() || registered.size + this.#withdrawals.size === 0)
      return void this.close();
    this.#beginClosing();
    this.#queue.abortAllBut(this.#withdrawals);
    return new Promise((end) => {
      this.#shutdown = { registered, withdrawalOf, hasAck: false, onProgress, end };
      this.#queue.add(registered.keys());
    });
  }

  close(): void {
    this.#beginClosing();
    this.#queue.close();
    this.#withdrawals.clear();
    this.#shutdown = undefined;
  }

  #beginClosing(): void {
    this.#isClosing = true;
    this.#schedule.close();
    this.#republishAllAlarm?.cancel();
    for (const { next } of this.#throttled.values()) next?.cancel();
  }

  /** Whether the id's next send is a withdrawal rather than an announce. */
  #isWithdrawn(id: ContactId): boolean {
    return this.#isClosing || this.#withdrawals.has(id);
  }

  async #send(id: ContactId, signal: Abortable): Promise<AckLevel> {
    const { publisher } = this.#deps;
    if (!this.#isWithdrawn(id)) return publisher.announce(id, signal);
    const withdrawal = this.pendingWithdrawal(id);
    return withdrawal === undefined ? 'none' : publisher.withdraw(withdrawal, signal);
  }

  /** Sends many ids. Announces and withdrawals get separate sweeps, because withdrawals go to more nodes. */
  #sweep(ids: readonly ContactId[], onSwept: OnSwept, signal: Abortable): Promise<unknown> {
    const { publisher } = this.#deps;
    const announced = ids.filter((id) => !this.#isWithdrawn(id));
    const withdrawn = ids.filter((id) => this.#isWithdrawn(id));
    return Promise.allSettled([
      announced.length > 0 && publisher.announceMany(announced, onSwept, signal),
      withdrawn.length > 0 &&
        publisher.withdrawMany((id) => this.pendingWithdrawal(id), withdrawn, onSwept, signal),
    ]);
  }

  /** Called after the id was sent. Schedules its next send, if it needs one. */
  #onDone(id: ContactId, ackLevel: AckLevel): void {
    const { registrations } = this.#deps;
    if (this.#isWithdrawn(id)) this.#onWithdrawn(id, ackLevel);
    else if (registrations.has(id)) this.#schedule.set(id, ackLevel, registrations.lifetimeMs(id));
    else this.#schedule.delete(id);
  }

  /**
   * Called after a withdrawal was sent. If too few holders have acknowledged it, a backoff starts. Every step of
   * the backoff repeats the withdrawal, even if enough holders respond by then. Replicas that remain after the
   * last step are left to expire.
   */
  #onWithdrawn(id: ContactId, ackLevel: AckLevel): void {
    // If the id was queued again meanwhile, this method runs again after that send.
    if (this.#queue.has(id)) return;
    const needsRetry = !this.#isClosing && (ackLevel !== 'enough' || this.#schedule.isBackingOff(id));
    if (needsRetry) {
      // `set` starts the backoff or advances it by one step, and ends it after the last step.
      this.#schedule.set(id, 'few', limits.registrationMs);
      const hasRetriesLeft = this.#schedule.isBackingOff(id);
      if (hasRetriesLeft) return;
    }
    this.#schedule.delete(id);
    this.#withdrawals.delete(id);
    if (this.#shutdown === undefined) return;
    const { registered, end } = this.#shutdown;
    registered.delete(id);
    this.#shutdown.hasAck ||= ackLevel !== 'none';
    if (ackLevel !== 'none') this.#shutdown.onProgress();
    // A closing node stops waiting if no holder acknowledged its first withdrawal, or if all have been sent.
    if (!this.#shutdown.hasAck || registered.size + this.#withdrawals.size === 0) end();
  }
}

function* drain(ids: Set<ContactId>): Iterable<ContactId> {
  for (const id of ids) if (ids.delete(id)) yield id;
}
