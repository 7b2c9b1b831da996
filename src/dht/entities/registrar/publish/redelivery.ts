// Sends our contacts to individual nodes, with retries. There are two kinds of receiver:
// - A holder that missed a contact. Holders only check the replicas that they have, so it would never notice.
// - A host whose contact has lost to ours. It needs our contact in order to refer others to us.

import type { TransportInfo } from '../../../../base/contracts/transport.js';
import type { ContactId } from '../../../../base/id/contact-id.js';
import { limits } from '../../../../base/limits.js';
import type { Alarm, Alarms } from '../../../../base/runtime/alarms.js';
import { LazyMap } from '../../../../base/runtime/lazy-map.js';
import { addressesOf } from '../../../../base/wire/addresses.js';
import { EncodedContact } from '../../../../base/wire/contact-codec.js';
import { framesOf } from '../../../../base/wire/frames.js';
import { times } from '../../../times.js';
import { hostKeyOf } from '../../contacts/copy.js';
import type { Missed } from './last-delivery.js';

/** A holder's contact, or the addresses of another host. */
export type Receiver = EncodedContact | readonly TransportInfo[];

export interface RedeliveryDeps {
  readonly now: () => number;
  readonly alarms: Alarms;
  /** How long `flush` waits for hosts to respond. */
  readonly waitMs: () => number;
  /** Resolves to false if the announce should be retried. Never rejects. */
  readonly send: (receiver: Receiver, contacts: readonly EncodedContact[]) => Promise<boolean>;
  readonly registrationOf: (id: ContactId) => EncodedContact | undefined;
}

interface Delivery {
  readonly receiver: Receiver;
  giveUpAt: number;
  /** The ids still to be announced to the receiver. At most one entry per registration. */
  readonly ids: Set<ContactId>;
  /** The running attempt, or the timer of the next one. Absent until an attempt is started or scheduled. */
  attempt?: Alarm | Promise<void>;
}

export class Redelivery {
  readonly #deps: RedeliveryDeps;
  // Keyed by the receiver: a holder's id or a host's addresses. At most limits.sweepHosts entries.
  readonly #deliveries = new LazyMap<string, Delivery>();

  constructor(deps: RedeliveryDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#deliveries.size;
  }

  /** Schedules a retry for a holder that missed our announce of the id. */
  toHolder(holder: EncodedContact, id: ContactId): void {
    const delivery = this.#add(holder.id, holder, id, times.retryWindowMs);
    if (delivery !== undefined) delivery.attempt ??= this.#retryLater(holder.id, delivery);
  }

  /**
   * Queues our contact for the host of `losingContact`, to be sent by `flush`. Retries last for one republish
   * period, because that host must learn that it has lost before it republishes.
   */
  toHost(losingContact: EncodedContact): void {
    const addresses = addressesOf(losingContact);
    if (addresses.length > 0)
      this.#add(hostKeyOf(losingContact), addresses, losingContact.id, limits.republishMs);
  }

  /** Makes the first attempt for each newly queued host. Waits only briefly, since a former host may have vanished. */
  flush(): Promise<unknown> {
    const attempts: Promise<void>[] = [];
    for (const [receiverKey, delivery] of this.#deliveries) {
      if (delivery.attempt !== undefined) continue;
      delivery.attempt = this.#deliver(receiverKey, delivery);
      attempts.push(delivery.attempt);
    }
    const { alarms, waitMs } = this.#deps;
    const allSent = Promise.all(attempts);
    return attempts.length === 0 ? allSent : Promise.race([allSent, alarms.sleep(waitMs())]);
  }

  /** The holders that have yet to get each of our contacts that `isWanted`. */
  missed(isWanted: (contact: EncodedContact) => boolean): Missed {
    const missed: Missed = new Map();
    for (const { receiver, ids } of this.#deliveries.values())
      for (const id of ids) {
        const contact = this.#deps.registrationOf(id);
        if (receiver instanceof EncodedContact && contact !== undefined && isWanted(contact))
          missed.set(contact, (missed.get(contact) ?? new Set<EncodedContact>()).add(receiver));
      }
    return missed;
  }

  close(): void {
    for (const { attempt } of this.#deliveries.values()) if (!(attempt instanceof Promise)) attempt?.cancel();
    this.#deliveries.clear();
  }

  /** Adds the id to the receiver's delivery. Returns `undefined` if there are too many receivers. */
  #add(receiverKey: string, receiver: Receiver, id: ContactId, retryForMs: number): Delivery | undefined {
    if (!this.#hasRoomFor(receiverKey)) return undefined;
    const giveUpAt = this.#deps.now() + retryForMs;
    const delivery = this.#deliveries.get(receiverKey) ?? { receiver, giveUpAt, ids: new Set() };
    delivery.giveUpAt = giveUpAt;
    delivery.ids.add(id);
    this.#deliveries.set(receiverKey, delivery);
    return delivery;
  }

  #hasRoomFor(receiverKey: string): boolean {
    return this.#deliveries.has(receiverKey) || this.#deliveries.size < limits.sweepHosts;
  }

  #retryLater(receiverKey: string, delivery: Delivery): Alarm {
    return this.#deps.alarms.after(times.redeliveryMs, () => {
      delivery.attempt = this.#deliver(receiverKey, delivery);
    });
  }

  /** Sends the contacts in batches until one fails. Schedules a retry for the rest, if there is time left. */
  async #deliver(receiverKey: string, delivery: Delivery): Promise<void> {
    const { send, now } = this.#deps;
    for (const contacts of framesOf(this.#drainRegistrations(delivery.ids))) {
      const hasArrived = await send(delivery.receiver, contacts);
      const wasCancelled = this.#deliveries.get(receiverKey) !== delivery;
      if (wasCancelled) return;
      if (hasArrived) continue;
      for (const { id } of contacts) delivery.ids.add(id);
      break;
    }
    // The caller stores this function's promise in `delivery.attempt`. If the loop had nothing to send, that has
    // not happened yet. So we yield once, or the promise would overwrite the timer that we may store below.
    await undefined;
    if (delivery.ids.size > 0 && now() < delivery.giveUpAt)
      delivery.attempt = this.#retryLater(receiverKey, delivery);
    else this.#deliveries.delete(receiverKey);
  }

  /** Yields our contact for each id, and then deletes the id. If the loop stops early, its last id is kept. */
  *#drainRegistrations(ids: Set<ContactId>): Iterable<EncodedContact> {
    for (const id of ids) {
      const registration = this.#deps.registrationOf(id);
      if (registration !== undefined) yield registration;
      ids.delete(id);
    }
  }
}
