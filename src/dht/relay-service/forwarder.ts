// Runs on a relay. Forwards the announces and withdrawals of its hosts to holders that the hosts cannot dial.
// When a host disconnects, nothing is withdrawn: other relays may still reach it, and its contacts expire.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Session } from '../../net/session/session.js';
import { TokenBuckets } from '../../net/session/token-buckets.js';

/** The rate limit of each host. It is keyed by node id, so a host that reconnects gets no new tokens. */
const RATE = { atOnce: limits.onwardPerHostPerMinute, perSecond: limits.onwardPerHostPerMinute / 60 };

export interface ForwarderDeps {
  readonly now: () => number;
  readonly alarms: Alarms;
  readonly randomBytes: (count: number) => Uint8Array;
  /** Whether this node knows nodes that the host cannot dial. */
  readonly isBeyond: (host: Session) => boolean;
  /** Sends the contact to its holders. Rejects if none answers. */
  readonly announce: (contact: EncodedContact, host: ContactId) => Promise<unknown>;
  readonly withdraw: (contact: EncodedContact, host: ContactId) => Promise<unknown>;
}

interface Update {
  readonly how: 'announced' | 'withdrawn';
  readonly contact: EncodedContact;
  /** The id of the host's node. */
  readonly by: ContactId;
}

interface Host {
  /** The latest update of each id, oldest first. Never empty. */
  readonly waiting: Map<ContactId, Update>;
  /** Identifies the token bucket that limits this host's rate. */
  readonly slot: number;
}

export class Forwarder {
  readonly #deps: ForwarderDeps;
  // Hosts with waiting updates, in round-robin order. An entry can outlast its session. At most
  // limits.onwardWaiting.
  readonly #hosts = new LazyMap<Session, Host>();
  readonly #buckets: TokenBuckets;
  // The latest update of each id that is being sent. At most limits.onwardAtOnce.
  readonly #inFlight = new LazyMap<ContactId, Update>();
  // The number of waiting updates. Above limits.onwardWaiting, the longest queue of any host loses its oldest
  // update.
  #size = 0;
  #running = 0;
  #alarm: Alarm | undefined;
  #isClosed = false;

  constructor(deps: ForwarderDeps) {
    this.#deps = deps;
    this.#buckets = new TokenBuckets(deps.randomBytes, limits.onwardShares);
  }

  get size(): number {
    return this.#size;
  }

  /** The number of hosts with waiting updates. */
  get hosts(): number {
    return this.#hosts.size;
  }

  /** The number of token buckets in use. */
  get shares(): number {
    return this.#buckets.size;
  }

  /**
   * Queues a host's announce or withdrawal for forwarding. Skips it if the host can dial all known nodes itself,
   * or if an identical update is in flight.
   */
  add(how: Update['how'], contact: EncodedContact, session: Session): void {
    if (this.#isClosed || !this.#deps.isBeyond(session)) return;
    const update = { how, contact, by: (session.peer as EncodedContact).id };
    if (this.#isBeingSent(update, session)) return;
    this.#dequeue(session, contact.id);
    contact.forgetParsed();
    const host = this.#hosts.get(session) ?? { waiting: new Map(), slot: this.#buckets.slotOf(update.by) };
    this.#hosts.set(session, host);
    host.waiting.set(contact.id, update);
    if (++this.#size > limits.onwardWaiting) this.#evictFromLongestQueue();
    this.#sendWaiting();
  }

  /** Drops the announces of a session that has ended. Its withdrawals are still forwarded. */
  forget(session: Session): void {
    for (const [id, { how }] of this.#hosts.get(session)?.waiting ?? [])
      if (how === 'announced') this.#dequeue(session, id);
  }

  close(): void {
    this.#isClosed = true;
    this.#alarm?.cancel();
    this.#hosts.clear();
    this.#size = 0;
  }

  /** Sends updates round-robin over the hosts, within the limits on concurrency and rate. */
  #sendWaiting(): void {
    if (this.#isClosed) return;
    const now = this.#deps.now();
    let nextTokenAt = Number.POSITIVE_INFINITY;
    for (const [session, host] of this.#hosts) {
      if (this.#running >= limits.onwardAtOnce) return;
      const [update] = host.waiting.values();
      if (update === undefined) continue;
      if (!this.#buckets.take(host.slot, 1, RATE, now)) {
        nextTokenAt = Math.min(nextTokenAt, this.#buckets.readyAt(host.slot, RATE));
        continue;
      }
      this.#dequeue(session, update.contact.id);
      // If the host has more updates, move it to the end of the round-robin order.
      if (this.#hosts.delete(session)) this.#hosts.set(session, host);
      void this.#send(update);
    }
    this.#alarm?.cancel();
    if (nextTokenAt < Number.POSITIVE_INFINITY)
      this.#alarm = this.#deps.alarms.at(nextTokenAt, () => this.#sendWaiting());
  }

  /** Whether an identical update is in flight, and the host has queued no newer one for the id. */
  #isBeingSent({ how, contact, by }: Update, session: Session): boolean {
    const sending = this.#inFlight.get(contact.id);
    const hasNewerWaiting = this.#hosts.get(session)?.waiting.has(contact.id) ?? false;
    return !hasNewerWaiting && sending?.how === how && sending.by === by && sending.contact.equals(contact);
  }

  async #send(update: Update): Promise<void> {
    const { how, contact, by } = update;
    const { announce, withdraw } = this.#deps;
    this.#running++;
    this.#inFlight.set(contact.id, update);
    try {
      await (how === 'announced' ? announce(contact, by) : withdraw(contact, by));
    } catch {
      // No retry is needed: the host republishes, and a withdrawn contact expires.
    } finally {
      this.#running--;
      if (this.#inFlight.get(contact.id) === update) this.#inFlight.delete(contact.id);
      this.#sendWaiting();
    }
  }

  #dequeue(session: Session, id: ContactId): void {
    const waiting = this.#hosts.get(session)?.waiting;
    if (!waiting?.delete(id)) return;
    this.#size--;
    if (waiting.size === 0) this.#hosts.delete(session);
  }

  /** Drops the oldest update of the host that has the most updates waiting. */
  #evictFromLongestQueue(): void {
    let longest: readonly [Session, Host] | undefined;
    let longestSize = 0;
    for (const entry of this.#hosts) {
      const { waiting } = entry[1];
      if (waiting.size <= longestSize) continue;
      longest = entry;
      longestSize = waiting.size;
    }
    if (longest === undefined) return;
    const [session, host] = longest;
    const [oldestId] = host.waiting.keys();
    if (oldestId !== undefined) this.#dequeue(session, oldestId);
  }
}
