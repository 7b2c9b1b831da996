// Sends the withdrawals of ended registrations, and repeats them with backoff if too few holders acknowledge.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { sleep } from '../../base/runtime/sleep.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { AnnounceQueue, type AnnounceQueueParts, type Caller } from './announce-queue.js';
import type { AckLevel } from './publish/acks.js';
import type { Publisher } from './publish/publisher.js';
import { BATCH_SIZE, RepublishSchedule } from './republish-schedule.js';

export interface WithdrawalsParts extends Pick<AnnounceQueueParts, 'runtime' | 'alarms'> {
  readonly publisher: Pick<Publisher, 'withdraw' | 'withdrawMany' | 'isWorthSweeping' | 'hasNodes'>;
}

/** The state of `withdrawAll`, while the node closes. */
interface Shutdown {
  readonly registered: Map<ContactId, EncodedContact>;
  readonly withdrawalOf: (registered: EncodedContact) => EncodedContact | undefined;
  hasAck: boolean;
  readonly end: () => void;
}

export class Withdrawals {
  readonly #parts: WithdrawalsParts;
  // Bounded by the former registrations.
  readonly #contacts = new LazyMap<ContactId, EncodedContact>();
  readonly #queue: AnnounceQueue;
  readonly #schedule: RepublishSchedule;
  #shutdown: Shutdown | undefined;

  constructor(parts: WithdrawalsParts) {
    this.#parts = parts;
    this.#queue = new AnnounceQueue({
      ...parts,
      send: async (id, signal) => {
        const contact = this.#contactOf(id);
        return contact === undefined ? 'none' : parts.publisher.withdraw(contact, signal);
      },
      sweep: (...rest) => parts.publisher.withdrawMany((id) => this.#contactOf(id), ...rest),
      onDone: (id, ackLevel) => this.#onDone(id, ackLevel),
      onNoNodes: () => this.#shutdown?.end(),
    });
    this.#schedule = new RepublishSchedule({ ...parts, onDue: (ids) => this.#queue.add(ids) });
  }

  get size(): number {
    return this.#contacts.size;
  }

  /** Sends the withdrawal, then calls `caller.onDone`. With an empty routing table it calls that at once. */
  withdraw(contact: EncodedContact, caller: Caller): void {
    this.#contacts.set(contact.id, contact);
    this.#schedule.delete(contact.id);
    if (this.#parts.publisher.hasNodes()) return this.#queue.join(contact.id, caller);
    this.#queue.add([contact.id]);
    caller.onDone();
  }

  /**
   * Withdraws all registrations, and sends pending withdrawals one last time. Resolves when all were sent,
   * when the first one gets no ack, or when the routing table becomes empty. `withdrawalOf` is called just
   * before sending, since signing a million withdrawals in advance would take minutes.
   */
  withdrawAll(
    registered: Map<ContactId, EncodedContact>,
    withdrawalOf: Shutdown['withdrawalOf'],
  ): Promise<void> {
    return new Promise((end) => {
      this.#shutdown = { registered, withdrawalOf, hasAck: false, end };
      void this.#addAll(registered.keys());
      for (const id of this.#contacts.keys()) if (!this.#queue.isSending(id)) this.#queue.add([id]);
    });
  }

  /** Enqueues one batch per turn of the event loop, the first one synchronously. */
  async #addAll(ids: Iterable<ContactId>): Promise<void> {
    let batch: ContactId[] = [];
    for (const id of ids) {
      if (batch.push(id) < BATCH_SIZE) continue;
      this.#queue.add(batch);
      batch = [];
      await sleep(this.#parts.runtime, 0);
      if (this.#shutdown === undefined) return;
    }
    this.#queue.add(batch);
  }

  /** Cancels the withdrawal of an id that is registered again. Returns whether one was pending. */
  forget(id: ContactId): boolean {
    if (!this.#contacts.delete(id)) return false;
    this.#schedule.delete(id);
    this.#queue.forget(id);
    return true;
  }

  /** Starts the withdrawals that have waited for a node to enter the routing table. */
  onNodes(): void {
    this.#queue.run();
  }

  close(): void {
    this.#queue.close();
    this.#schedule.close();
    this.#contacts.clear();
    this.#shutdown = undefined;
  }

  #contactOf(id: ContactId): EncodedContact | undefined {
    const known = this.#contacts.get(id);
    const registered = this.#shutdown?.registered.get(id);
    if (known !== undefined || registered === undefined) return known;
    const withdrawal = this.#shutdown?.withdrawalOf(registered);
    if (withdrawal !== undefined) this.#contacts.set(id, withdrawal);
    return withdrawal;
  }

  /** Schedules a repeat if too few holders have acknowledged. After the last repeat, replicas just expire. */
  #onDone(id: ContactId, ackLevel: AckLevel): void {
    if (this.#queue.isWaiting(id)) return;
    const isAcked = ackLevel === 'enough' && !this.#schedule.isBackingOff(id);
    if (this.#shutdown === undefined && !isAcked && this.#contacts.has(id)) {
      this.#schedule.set(id, ackLevel === 'none' ? 'few' : ackLevel, limits.registrationMs);
      if (this.#schedule.isBackingOff(id)) return;
    }
    this.#schedule.delete(id);
    this.#contacts.delete(id);
    if (this.#shutdown === undefined) return;
    const { registered, end } = this.#shutdown;
    registered.delete(id);
    this.#shutdown.hasAck ||= ackLevel !== 'none';
    if (!this.#shutdown.hasAck || registered.size + this.#contacts.size === 0) end();
  }
}
