// Runs on a relay: a node that serves hosts that have no address of their own. When such a host announces
// (publishes) or withdraws a contact, the relay forwards the update to the holders that the host cannot dial.
// When a host disconnects, nothing is withdrawn: other relays may still reach it, and its contacts expire.

import type { ContactId } from '../../../base/id/contact-id.ts';
import { limits } from '../../../base/limits.ts';
import type { Alarm, Alarms } from '../../../base/runtime/alarms.ts';
import { LazyMap } from '../../../base/runtime/lazy-map.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import type { Session } from '../../../net/session/session.ts';
import { TokenBuckets } from '../../../net/session/token-buckets.ts';
import type { Change } from '../../entities/host/books/receipt.ts';

/** The rate limit of each host. It is keyed by node id, so a host that reconnects gets no new tokens. */
const RATE_PER_HOST = {
  atOnce: limits.onwardPerHostPerMinute,
  perSecond: limits.onwardPerHostPerMinute / 60,
};

export interface ForwarderDeps {
  readonly now: () => number;
  readonly alarms: Alarms;
  readonly randomBytes: (count: number) => Uint8Array;
  /** Whether this node knows nodes that the host cannot dial. */
  readonly knowsNodesUnreachableBy: (host: Session) => boolean;
  /** Sends the contact or the withdrawal to its holders. Never rejects. */
  readonly place: (change: Change, contact: EncodedContact, host: ContactId) => Promise<unknown>;
}

interface Update {
  readonly type: Change;
  readonly contact: EncodedContact;
  readonly hostId: ContactId;
}

interface HostQueue {
  /** The latest update of each id, oldest first. Never empty. */
  readonly waiting: Map<ContactId, Update>;
  /** Identifies the token bucket that limits this host's rate. */
  readonly bucketSlot: number;
}

export class Forwarder {
  readonly #deps: ForwarderDeps;
  // One queue for each host with waiting updates, in round-robin order. At most limits.onwardWaiting queues. A
  // queue can outlast its session, because withdrawals are still forwarded.
  readonly #queues = new LazyMap<Session, HostQueue>();
  readonly #buckets: TokenBuckets;
  // The latest update of each id that is being sent. At most limits.onwardAtOnce.
  readonly #inFlight = new LazyMap<ContactId, Update>();
  // The number of waiting updates. Above limits.onwardWaiting, the longest queue of any host loses its oldest
  // update.
  #waitingCount = 0;
  #sendingCount = 0;
  #alarm: Alarm | undefined;
  #isClosed = false;

  constructor(deps: ForwarderDeps) {
    this.#deps = deps;
    this.#buckets = new TokenBuckets(deps.randomBytes, limits.onwardShares);
  }

  get size(): number {
    return this.#waitingCount;
  }

  /** The number of hosts with waiting updates. */
  get hostCount(): number {
    return this.#queues.size;
  }

  get bucketCount(): number {
    return this.#buckets.size;
  }

  /**
   * Queues a host's announce or withdrawal for forwarding. Skips it if the host can dial all known nodes itself,
   * or if an identical update is in flight.
   */
  add(type: Update['type'], contact: EncodedContact, session: Session): void {
    if (this.#isClosed || !this.#deps.knowsNodesUnreachableBy(session)) return;
    const update = { type, contact, hostId: (session.peer as EncodedContact).id };
    if (this.#isBeingSent(update, session)) return;
    this.#enqueue(session, update);
    if (this.#waitingCount > limits.onwardWaiting) this.#evictFromLongestQueue();
    this.#sendWaiting();
  }

  /** Drops the queued `announced` updates of a session that has ended. Its withdrawals are still forwarded. */
  forget(session: Session): void {
    for (const [id, { type }] of this.#queues.get(session)?.waiting ?? [])
      if (type === 'announced') this.#dequeue(session, id);
  }

  close(): void {
    this.#isClosed = true;
    this.#alarm?.cancel();
    this.#queues.clear();
    this.#waitingCount = 0;
  }

  /** Sends updates round-robin over the hosts, within the limits on concurrency and rate. */
  #sendWaiting(): void {
    if (this.#isClosed) return;
    const now = this.#deps.now();
    let nextTokenAt = Number.POSITIVE_INFINITY;
    for (const [session, queue] of this.#queues) {
      if (this.#sendingCount >= limits.onwardAtOnce) return;
      const [update] = queue.waiting.values();
      if (update === undefined) continue;
      if (!this.#buckets.take(queue.bucketSlot, 1, RATE_PER_HOST, now)) {
        nextTokenAt = Math.min(nextTokenAt, this.#buckets.readyAt(queue.bucketSlot, RATE_PER_HOST));
        continue;
      }
      this.#dequeue(session, update.contact.id);
      // If the host has more updates, move it to the end of the round-robin order.
      if (this.#queues.delete(session)) this.#queues.set(session, queue);
      void this.#send(update);
    }
    this.#alarm?.cancel();
    if (nextTokenAt < Number.POSITIVE_INFINITY)
      this.#alarm = this.#deps.alarms.at(nextTokenAt, () => this.#sendWaiting());
  }

  /** Whether an identical update is in flight, and the host has queued no newer one for the id. */
  #isBeingSent({ type, contact, hostId }: Update, session: Session): boolean {
    if (this.#queues.get(session)?.waiting.has(contact.id)) return false;
    const inFlight = this.#inFlight.get(contact.id);
    if (inFlight === undefined) return false;
    return inFlight.type === type && inFlight.hostId === hostId && inFlight.contact.equals(contact);
  }

  async #send(update: Update): Promise<void> {
    const { type, contact, hostId } = update;
    this.#sendingCount++;
    this.#inFlight.set(contact.id, update);
    await this.#deps.place(type, contact, hostId);
    this.#sendingCount--;
    if (this.#inFlight.get(contact.id) === update) this.#inFlight.delete(contact.id);
    this.#sendWaiting();
  }

  /** Appends the update to its host's queue, and drops any earlier update of the same id from that queue. */
  #enqueue(session: Session, update: Update): void {
    const { contact, hostId } = update;
    this.#dequeue(session, contact.id);
    // Keep only the contact's bytes while it waits, to save memory.
    contact.forgetParsed();
    const queue = this.#queues.get(session) ?? {
      waiting: new Map(),
      bucketSlot: this.#buckets.slotOf(hostId),
    };
    this.#queues.set(session, queue);
    queue.waiting.set(contact.id, update);
    this.#waitingCount++;
  }

  #dequeue(session: Session, id: ContactId): void {
    const waiting = this.#queues.get(session)?.waiting;
    if (!waiting?.delete(id)) return;
    this.#waitingCount--;
    if (waiting.size === 0) this.#queues.delete(session);
  }

  /** Drops the oldest update of the host that has the most updates waiting. */
  #evictFromLongestQueue(): void {
    const session = this.#sessionWithLongestQueue();
    if (session === undefined) return;
    const [oldestId] = (this.#queues.get(session) as HostQueue).waiting.keys();
    if (oldestId !== undefined) this.#dequeue(session, oldestId);
  }

  #sessionWithLongestQueue(): Session | undefined {
    let busiestSession: Session | undefined;
    let longestSize = 0;
    for (const [session, { waiting }] of this.#queues) {
      if (waiting.size <= longestSize) continue;
      busiestSession = session;
      longestSize = waiting.size;
    }
    return busiestSession;
  }
}
