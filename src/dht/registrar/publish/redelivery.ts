// Retries announces to individual nodes until they arrive. There are two kinds of receiver:
// - Holders that missed an announce. A holder asks the host only about copies that it has, so it would not
//   notice a missing one.
// - Hosts whose contacts ours supersedes. A losing host must be able to refer others to the winner.

import type { TransportInfo } from '../../../base/contracts/transport.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { limits } from '../../../base/limits.js';
import type { Alarm, Alarms } from '../../../base/runtime/alarms.js';
import { LazyMap } from '../../../base/runtime/lazy-map.js';
import { addressesOf } from '../../../base/wire/addresses.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { framesOf } from '../../../base/wire/frames.js';
import { hostKeyOf } from '../../contacts/copy.js';
import { times } from '../../times.js';

export type Receiver = EncodedContact | readonly TransportInfo[];

export interface RedeliveryDeps {
  readonly now: () => number;
  readonly alarms: Alarms;
  /** Resolves to false if the announce should be retried. Never rejects. */
  readonly send: (to: Receiver, announced: readonly EncodedContact[]) => Promise<boolean>;
  readonly own: (id: ContactId) => EncodedContact | undefined;
}

interface Delivery {
  readonly to: Receiver;
  /** When the attempts end. */
  until: number;
  /** The ids still to be announced to the receiver. At most one entry per registration. */
  readonly ids: Set<ContactId>;
  /** The running attempt, or the timer of the next one. Absent until an attempt is started or scheduled. */
  next?: Alarm | Promise<void>;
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
    const delivery = this.#add(holder.id, holder, id, times.awayMs);
    if (delivery !== undefined) delivery.next ??= this.#retryLater(holder.id, delivery);
  }

  /**
   * Queues an announce to the host of `contact`, which our registration has superseded. That host must learn
   * that it has lost before it republishes. `flush` sends the announce.
   */
  toHost(contact: EncodedContact): void {
    const addresses = addressesOf(contact);
    if (addresses.length > 0) this.#add(hostKeyOf(contact), addresses, contact.id, limits.republishMs);
  }

  /** Makes the first attempt for each newly queued host. Does not wait for hosts that are already being retried. */
  flush(): Promise<unknown> {
    const attempts: Promise<void>[] = [];
    for (const [key, delivery] of this.#deliveries) {
      if (delivery.next !== undefined) continue;
      delivery.next = this.#attempt(key, delivery);
      attempts.push(delivery.next);
    }
    return Promise.all(attempts);
  }

  close(): void {
    for (const { next } of this.#deliveries.values()) if (!(next instanceof Promise)) next?.cancel();
    this.#deliveries.clear();
  }

  /**
   * Adds the id to the receiver's delivery, to be retried for `ms`. Returns `undefined` if there are too many
   * receivers.
   */
  #add(key: string, to: Receiver, id: ContactId, ms: number): Delivery | undefined {
    const delivery = this.#deliveries.get(key) ?? { to, until: 0, ids: new Set() };
    if (delivery.ids.size === 0 && this.#deliveries.size >= limits.sweepHosts) return undefined;
    delivery.until = this.#deps.now() + ms;
    delivery.ids.add(id);
    this.#deliveries.set(key, delivery);
    return delivery;
  }

  #retryLater(key: string, delivery: Delivery): Alarm {
    return this.#deps.alarms.after(times.redeliveryMs, () => {
      delivery.next = this.#attempt(key, delivery);
    });
  }

  /**
   * Sends the delivery's contacts until a frame fails. Schedules a retry for the rest, if there is time left.
   */
  async #attempt(key: string, delivery: Delivery): Promise<void> {
    const { send, now } = this.#deps;
    for (const announced of framesOf(this.#take(delivery.ids))) {
      const hasArrived = await send(delivery.to, announced);
      if (this.#deliveries.get(key) !== delivery) return;
      if (hasArrived) continue;
      for (const { id } of announced) delivery.ids.add(id);
      break;
    }
    // Yield, so that the caller stores this promise in `delivery.next` before the next line overwrites it.
    await undefined;
    if (delivery.ids.size > 0 && now() < delivery.until) delivery.next = this.#retryLater(key, delivery);
    else this.#deliveries.delete(key);
  }

  /** Yields our registrations of the ids. Each id leaves the set once the caller has asked for the next. */
  *#take(ids: Set<ContactId>): Iterable<EncodedContact> {
    for (const id of ids) {
      const own = this.#deps.own(id);
      if (own !== undefined) yield own;
      ids.delete(id);
    }
  }
}
