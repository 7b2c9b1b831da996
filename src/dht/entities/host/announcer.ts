// Keeps the holders of each id up to date. An id has one pending send, which carries its latest state: the
// registered contact or its withdrawal. Contacts are republished periodically, and withdrawals are retried if
// too few holders acknowledge them.

import type { Runtime } from '../../../base/contracts/runtime.ts';
import { DisgoverError } from '../../../base/errors.ts';
import type { ContactId } from '../../../base/id/contact-id.ts';
import { limits } from '../../../base/limits.ts';
import type { Abortable } from '../../../base/runtime/abort.ts';
import type { Alarm, Alarms } from '../../../base/runtime/alarms.ts';
import { LazyMap } from '../../../base/runtime/lazy-map.ts';
import { jittered } from '../../../base/runtime/random.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import type { LocalRegistrations } from '../contacts/local-registrations.ts';
import { AnnounceQueue, type Caller } from './announce-queue.ts';
import type { HolderMap } from './books/holder-map.ts';
import type { AckLevel } from './books/placement.ts';
import type { OnSent, Publisher } from './publish/publisher.ts';
import { RepublishSchedule } from './republish-schedule.ts';

export interface AnnouncerDeps {
  readonly runtime: Runtime;
  readonly alarms: Alarms;
  readonly publisher: Pick<
    Publisher,
    'isShareable' | 'announce' | 'withdraw' | 'isWorthBatching' | 'hasNodes'
  > & { readonly map: Pick<HolderMap, 'doubt'> };
  readonly registrations: Pick<LocalRegistrations, 'has' | 'get' | 'lifetimeMs' | 'size'>;
  /** Called after each send of an id, once its next one is scheduled. */
  readonly onSent?: (id: ContactId, ackLevel: AckLevel) => void;
  /** Called while announces have reached too few holders for minutes. */
  readonly onHoldersUnreachable?: (lasts: () => boolean) => void;
}

/** The progress of a closing node that withdraws all its registrations. */
interface Shutdown {
  /** The registrations whose withdrawal has not been sent yet. */
  readonly remaining: Map<ContactId, EncodedContact>;
  readonly withdrawalOf: (registration: EncodedContact) => EncodedContact | undefined;
  hasAnyAck: boolean;
  /** Called for each withdrawal that a holder has acknowledged. */
  readonly onProgress: () => void;
  readonly stopWaiting: () => void;
}

interface Throttle {
  readonly republishedAt: number;
  deferredRepublish?: Alarm;
}

/** Republishing everything starts after a random delay, to spread the load when a whole network recovers. */
const MAX_REPUBLISH_DELAY_MS = 10_000;

/** The minimum time between two throttled republishes of one id. */
const THROTTLE_MS = 10_000;

/** Dead nodes are no longer listed by then. */
const UNREACHABLE_HOLDERS_MS = 120_000;

export class Announcer {
  readonly #deps: AnnouncerDeps;
  readonly #queue: AnnounceQueue;
  readonly #schedule: RepublishSchedule;
  // Withdrawals that are queued, or scheduled for a retry. At most one per former registration.
  readonly #withdrawals = new LazyMap<ContactId, EncodedContact>();
  // Ids that were never announced because the routing table was empty. At most one id per registration.
  readonly #unannouncedIds = new Set<ContactId>();
  // At most one id per registration.
  readonly #throttles = new LazyMap<ContactId, Throttle>();
  #republishAllAlarm: Alarm | undefined;
  #shutdown: Shutdown | undefined;
  #isClosing = false;
  /** Since when every announce has reached some holders, but too few. */
  #fewAcksSince: number | undefined;

  constructor(deps: AnnouncerDeps) {
    this.#deps = deps;
    this.#queue = new AnnounceQueue({
      ...deps,
      send: (ids, onSent, signal) => this.#send(ids, onSent, signal),
      onDone: (id, ackLevel) => this.#onSent(id, ackLevel),
      onNoNodes: () => this.#shutdown?.stopWaiting(),
    });
    this.#schedule = new RepublishSchedule({ ...deps, onDue: (ids) => this.#onDue(ids) });
  }

  #onDue(ids: readonly ContactId[]): void {
    for (const id of ids) this.#deps.registrations.get(id)?.keepLonger();
    void this.#queue.add(ids);
  }

  /** The scheduled republishes and the pending withdrawals, for snapshots. */
  sizes() {
    let republications = this.#schedule.size;
    // The schedule also contains the retries of withdrawals.
    for (const id of this.#withdrawals.keys()) if (this.#schedule.has(id)) republications--;
    return { republications, withdrawals: this.#withdrawals.size };
  }

  /** Announces the id, then calls `caller.onDone`. With an empty routing table it calls that at once. */
  announce(id: ContactId, caller: Caller): void {
    if (this.#isClosing) return caller.onAbort(new DisgoverError('CLOSED', 'the node is closed'));
    if (!this.#deps.publisher.hasNodes() && !this.#isScheduledOrQueued(id)) {
      // The id's first announce has to wait until another node is known.
      this.#unannouncedIds.add(id);
      return caller.onDone();
    }
    this.#unannouncedIds.delete(id);
    const wasBeingWithdrawn = this.#withdrawals.delete(id);
    if (wasBeingWithdrawn) this.#queue.cancel(id);
    this.#schedule.delete(id);
    this.#queue.addWithCaller(id, caller);
  }

  /**
   * Stops announcing the id and sends its withdrawal, then calls `caller.onDone`. It calls that at once if the
   * routing table is empty, or if there is nothing to send: `withdrawal` is `undefined`, or the id was never
   * announced.
   */
  withdraw(id: ContactId, withdrawal: EncodedContact | undefined, caller: Caller): void {
    this.#throttles.get(id)?.deferredRepublish?.cancel();
    this.#throttles.delete(id);
    const isBeingWithdrawn = this.#withdrawals.has(id);
    if (withdrawal === undefined && isBeingWithdrawn) return caller.onDone();
    if (!isBeingWithdrawn) this.#queue.cancel(id);
    this.#schedule.delete(id);
    const wasNeverAnnounced = this.#unannouncedIds.delete(id);
    if (wasNeverAnnounced || withdrawal === undefined) return caller.onDone();
    this.#withdrawals.set(id, withdrawal);
    this.#queue.addWithCaller(id, caller);
  }

  /**
   * The withdrawal that still has to be sent for the id, if any. While the node closes, each withdrawal is
   * built here on first use.
   */
  pendingWithdrawal(id: ContactId): EncodedContact | undefined {
    const existingWithdrawal = this.#withdrawals.get(id);
    if (existingWithdrawal !== undefined) return existingWithdrawal;
    if (this.#shutdown === undefined) return undefined;
    const registration = this.#shutdown.remaining.get(id);
    if (registration === undefined) return undefined;
    const withdrawal = this.#shutdown.withdrawalOf(registration);
    if (withdrawal !== undefined) this.#withdrawals.set(id, withdrawal);
    return withdrawal;
  }

  isSending(id: ContactId): boolean {
    return this.#queue.has(id);
  }

  republish(id: ContactId): void {
    if (!this.#isClosing && !this.#unannouncedIds.has(id)) void this.#queue.add([id]);
  }

  /** Republishes at most once in THROTTLE_MS. Requests within that time share one republish at its end. */
  republishThrottled(id: ContactId): void {
    if (this.#isClosing) return;
    const { runtime, alarms } = this.#deps;
    const throttle = this.#throttles.get(id);
    if (throttle === undefined) return this.#republishAndThrottle(id);
    if (throttle.deferredRepublish !== undefined) return;
    const allowedAt = throttle.republishedAt + THROTTLE_MS;
    if (runtime.now() >= allowedAt) this.#republishAndThrottle(id);
    else throttle.deferredRepublish = alarms.at(allowedAt, () => this.#republishAndThrottle(id));
  }

  #republishAndThrottle(id: ContactId): void {
    this.#throttles.set(id, { republishedAt: this.#deps.runtime.now() });
    this.republish(id);
  }

  /**
   * Sends all scheduled ids early, after a random delay. The holders' responses also reveal conflicting
   * contacts that this node has missed.
   */
  republishAll(): void {
    if (this.#isClosing || this.#schedule.size === 0) return;
    const { alarms, runtime } = this.#deps;
    if (this.#republishAllAlarm !== undefined) return;
    const delayMs = jittered(runtime, MAX_REPUBLISH_DELAY_MS / 2, 1); // between 0 and the maximum
    this.#republishAllAlarm = alarms.after(delayMs, () => {
      this.#republishAllAlarm = undefined;
      this.#deps.publisher.map.doubt();
      void this.#queue.add(this.#schedule.takeAll());
    });
  }

  /** Starts the sends that have waited for a node to enter the routing table. */
  onNodeAdded(): void {
    this.#queue.startSends();
    if (!this.#isClosing && this.#unannouncedIds.size > 0) void this.#queue.add(drain(this.#unannouncedIds));
  }

  /**
   * Aborts all announces, withdraws the registrations, and sends pending withdrawals one last time.
   * @param withdrawalOf Called just before sending, since signing a million withdrawals in advance takes
   * minutes.
   * @returns `undefined` if nothing can be sent. Otherwise a promise that resolves when all withdrawals were
   * sent, when the first one gets no ack, or when the routing table becomes empty.
   */
  withdrawAll(
    registrations: Map<ContactId, EncodedContact>,
    withdrawalOf: Shutdown['withdrawalOf'],
    onProgress = () => {},
  ): Promise<void> | undefined {
    if (!this.#deps.publisher.hasNodes() || registrations.size + this.#withdrawals.size === 0) {
      this.close();
      return undefined;
    }
    this.#beginClosing();
    this.#queue.abortAllBut(this.#withdrawals);
    return new Promise((stopWaiting) => {
      this.#shutdown = { remaining: registrations, withdrawalOf, hasAnyAck: false, onProgress, stopWaiting };
      void this.#queue.add(registrations.keys());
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
    for (const throttle of this.#throttles.values()) throttle.deferredRepublish?.cancel();
  }

  #isScheduledOrQueued(id: ContactId): boolean {
    return this.#schedule.has(id) || this.#queue.has(id);
  }

  /** Whether the id's next send is a withdrawal rather than an announce. */
  #shouldSendWithdrawal(id: ContactId): boolean {
    return this.#isClosing || this.#withdrawals.has(id);
  }

  /** Announces and withdrawals are placed separately, because withdrawals go to more nodes. */
  #send(ids: readonly ContactId[], onSent: OnSent, signal: Abortable): Promise<unknown> {
    const { publisher } = this.#deps;
    const { withdrawn, announced } = Object.groupBy(ids, (id) =>
      this.#shouldSendWithdrawal(id) ? 'withdrawn' : 'announced',
    );
    return Promise.allSettled([
      announced && publisher.announce(announced, onSent, signal),
      withdrawn && publisher.withdraw(withdrawn, (id) => this.pendingWithdrawal(id), onSent, signal),
    ]);
  }

  /** Schedules the id's next send, if it needs one. */
  #onSent(id: ContactId, ackLevel: AckLevel): void {
    const { registrations } = this.#deps;
    if (this.#shouldSendWithdrawal(id)) this.#onWithdrawalSent(id, ackLevel);
    else if (registrations.has(id)) this.#schedule.set(id, ackLevel, registrations.lifetimeMs(id));
    else this.#schedule.delete(id);
    if (registrations.has(id)) this.#recordReach(ackLevel);
    this.#deps.onSent?.(id, ackLevel);
  }

  #recordReach(ackLevel: AckLevel): void {
    const { runtime, registrations, onHoldersUnreachable } = this.#deps;
    this.#fewAcksSince = ackLevel === 'few' ? (this.#fewAcksSince ?? runtime.now()) : undefined;
    if (runtime.now() - (this.#fewAcksSince ?? Infinity) >= UNREACHABLE_HOLDERS_MS)
      onHoldersUnreachable?.(() => this.#fewAcksSince !== undefined && registrations.size > 0);
  }

  /**
   * Schedules a retry of the withdrawal, or forgets it. Replicas that survive the last retry are left to
   * expire.
   */
  #onWithdrawalSent(id: ContactId, ackLevel: AckLevel): void {
    // The id was queued again meanwhile, so leave the decision until that send has finished.
    if (this.#queue.has(id)) return;
    if (!this.#isClosing && ackLevel !== 'enough') {
      // We stop retrying once the delay has grown back to the normal republish period.
      this.#schedule.set(id, ackLevel, limits.registrationMs);
      const hasRetriesLeft = this.#schedule.isBackingOff(id);
      if (hasRetriesLeft) return;
    }
    this.#schedule.delete(id);
    this.#withdrawals.delete(id);
    if (this.#shutdown !== undefined) this.#advanceShutdown(this.#shutdown, id, ackLevel);
  }

  #advanceShutdown(shutdown: Shutdown, withdrawnId: ContactId, ackLevel: AckLevel): void {
    shutdown.remaining.delete(withdrawnId);
    if (ackLevel !== 'none') {
      shutdown.hasAnyAck = true;
      shutdown.onProgress();
    }
    const areAllSent = shutdown.remaining.size + this.#withdrawals.size === 0;
    // If not even the first withdrawal was acknowledged, close without waiting for the rest.
    if (areAllSent || !shutdown.hasAnyAck) shutdown.stopWaiting();
  }
}

/** Yields each id after removing it from the set. */
function* drain(ids: Set<ContactId>): Iterable<ContactId> {
  for (const id of ids) if (ids.delete(id)) yield id;
}
