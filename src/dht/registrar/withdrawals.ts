// Contacts that are no longer registered here, until their holders have been told; again where too few of them have heard.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import type { Abortable } from '../../base/runtime/abort.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { AckLevel } from './ack-level.js';
import { AnnounceQueue, type AnnounceQueueParts, type Caller } from './announce-queue.js';
import { AT_ONCE, RepublishSchedule } from './republish-schedule.js';

export interface WithdrawalsParts
  extends Omit<AnnounceQueueParts, 'onDone' | 'onDeserted' | 'tell' | 'sweep'> {
  readonly tell: (contact: EncodedContact, signal: Abortable) => Promise<AckLevel>;
  /** `contactOf`: what is withdrawn of an id; `undefined` when it is registered again. */
  readonly sweep: (
    contactOf: (id: ContactId) => EncodedContact | undefined,
    ...rest: Parameters<AnnounceQueueParts['sweep']>
  ) => Promise<void>;
}

/** All that was registered, when the node closes. */
interface Farewell {
  readonly registered: Map<ContactId, EncodedContact>;
  readonly withdrawalOf: (registered: EncodedContact) => EncodedContact | undefined;
  isHeard: boolean;
  readonly end: () => void;
}

export class Withdrawals {
  readonly #parts: WithdrawalsParts;
  // Bounded by what was registered.
  readonly #contacts = new LazyMap<ContactId, EncodedContact>();
  readonly #announceQueue: AnnounceQueue;
  readonly #renewals: RepublishSchedule;
  #farewell: Farewell | undefined;

  constructor(parts: WithdrawalsParts) {
    this.#parts = parts;
    this.#announceQueue = new AnnounceQueue({
      ...parts,
      tell: async (id, signal) => {
        const contact = this.#contactOf(id);
        return contact === undefined ? 'none' : parts.tell(contact, signal);
      },
      sweep: (...rest) => parts.sweep((id) => this.#contactOf(id), ...rest),
      onDone: (id, ackLevel) => this.#onDone(id, ackLevel),
      onDeserted: () => this.#farewell?.end(),
    });
    this.#renewals = new RepublishSchedule({ ...parts, onDue: (ids) => this.#announceQueue.add(ids) });
  }

  get size(): number {
    return this.#contacts.size;
  }

  /** Tells the holders. The caller is done when they were told, or at once when no other node is known: then they are told as soon as one is. */
  withdraw(contact: EncodedContact, caller: Caller): void {
    this.#contacts.set(contact.id, contact);
    this.#renewals.delete(contact.id);
    if (this.#parts.hasNodes()) return this.#announceQueue.join(contact.id, caller);
    this.#announceQueue.add([contact.id]);
    caller.onDone();
  }

  /**
   * Withdraws all that was registered, and ends what is being withdrawn. Resolves when the holders were told, when the first of them
   * cannot be reached, or when the last node has left. `withdrawalOf`: what holders are told; asked when it is told, since signing a million would take minutes.
   */
  withdrawAll(
    registered: Map<ContactId, EncodedContact>,
    withdrawalOf: Farewell['withdrawalOf'],
  ): Promise<void> {
    return new Promise((end) => {
      this.#farewell = { registered, withdrawalOf, isHeard: false, end };
      void this.#addAll(registered.keys());
      for (const id of this.#contacts.keys())
        if (!this.#announceQueue.isTelling(id)) this.#announceQueue.add([id]);
    });
  }

  /** Adds the first ones at once, the others in slices. */
  async #addAll(ids: Iterable<ContactId>): Promise<void> {
    let some: ContactId[] = [];
    for (const id of ids) {
      if (some.push(id) < AT_ONCE) continue;
      this.#announceQueue.add(some);
      some = [];
      await new Promise<void>((resolve) => void this.#parts.runtime.setTimer(0, resolve));
      if (this.#farewell === undefined) return;
    }
    this.#announceQueue.add(some);
  }

  /** The id is registered again: its holders hear of that instead. Returns whether they had still to hear of the withdrawal. */
  forget(id: ContactId): boolean {
    if (!this.#contacts.delete(id)) return false;
    this.#renewals.delete(id);
    this.#announceQueue.forget(id);
    return true;
  }

  /** Another node has become known. */
  onNodes(): void {
    this.#announceQueue.run();
  }

  close(): void {
    this.#announceQueue.close();
    this.#renewals.close();
    this.#contacts.clear();
    this.#farewell = undefined;
  }

  #contactOf(id: ContactId): EncodedContact | undefined {
    const known = this.#contacts.get(id);
    const registered = this.#farewell?.registered.get(id);
    if (known !== undefined || registered === undefined) return known;
    const withdrawal = this.#farewell?.withdrawalOf(registered);
    if (withdrawal !== undefined) this.#contacts.set(id, withdrawal);
    return withdrawal;
  }

  /** Where holders have not heard after several attempts, the contact expires by itself. */
  #onDone(id: ContactId, ackLevel: AckLevel): void {
    if (this.#announceQueue.isWaiting(id)) return;
    const isToldEnough = ackLevel === 'enough' && !this.#renewals.isRepairing(id);
    if (this.#farewell === undefined && !isToldEnough && this.#contacts.has(id)) {
      this.#renewals.set(id, ackLevel === 'none' ? 'few' : ackLevel, limits.registrationMs);
      if (this.#renewals.isRepairing(id)) return;
    }
    this.#renewals.delete(id);
    this.#contacts.delete(id);
    if (this.#farewell === undefined) return;
    const { registered, end } = this.#farewell;
    registered.delete(id);
    this.#farewell.isHeard ||= ackLevel !== 'none';
    if (!this.#farewell.isHeard || registered.size + this.#contacts.size === 0) end();
  }
}
