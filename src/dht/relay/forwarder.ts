// At a relay: tells what its hosts announce and withdraw to holders that they cannot dial, unchanged and each time that it
// comes. When a host is gone nothing is withdrawn: other relays may still lead to it, and what is not repeated expires.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Session } from '../../net/session/session.js';
import { TokenBuckets } from '../../net/session/token-buckets.js';

/** The rate limit of each host. It goes by id, so a host that reconnects gets no new tokens. */
const RATE = { atOnce: limits.onwardPerHostPerMinute, perSecond: limits.onwardPerHostPerMinute / 60 };

export interface ForwarderParts {
  readonly now: () => number;
  readonly alarms: Alarms;
  readonly randomBytes: (count: number) => Uint8Array;
  /** Whether nodes are known that the host cannot dial. */
  readonly isBeyond: (host: Session) => boolean;
  /** Tells the holders. Rejects when nobody heard. */
  readonly announce: (contact: EncodedContact) => Promise<unknown>;
  readonly withdraw: (contact: EncodedContact) => Promise<unknown>;
}

interface Update {
  readonly how: 'announced' | 'withdrawn';
  readonly contact: EncodedContact;
  /** The id of the host's node. */
  readonly by: ContactId;
}

interface Host {
  /** The latest of each id, oldest first. Never empty. */
  readonly waiting: Map<ContactId, Update>;
  /** The slot of its share. */
  readonly slot: number;
}

export class Forwarder {
  readonly #parts: ForwarderParts;
  // Hosts of which something waits, also after their sessions have ended; the one served last is last. Bounded by limits.onwardWaiting.
  readonly #hosts = new LazyMap<Session, Host>();
  readonly #buckets: TokenBuckets;
  // What the holders are being told: the latest of each id. Bounded by limits.onwardAtOnce.
  readonly #inFlight = new LazyMap<ContactId, Update>();
  // What waits at all of them. Bounded by limits.onwardWaiting: the host with most gives up its oldest.
  #size = 0;
  #running = 0;
  #alarm: Alarm | undefined;
  #isClosed = false;

  constructor(parts: ForwarderParts) {
    this.#parts = parts;
    this.#buckets = new TokenBuckets(parts.randomBytes, limits.onwardShares);
  }

  get size(): number {
    return this.#size;
  }

  /** Of how many hosts something waits. */
  get hosts(): number {
    return this.#hosts.size;
  }

  /** How many shares are remembered. */
  get shares(): number {
    return this.#buckets.size;
  }

  /** The host at the other end of the session has said so of what it hosts. What the holders are being told already is not told again. */
  add(how: Update['how'], contact: EncodedContact, session: Session): void {
    if (this.#isClosed || !this.#parts.isBeyond(session)) return;
    const update = { how, contact, by: (session.peer as EncodedContact).id };
    if (this.#isBeingSent(update, session)) return;
    this.#drop(session, contact.id);
    contact.forgetParsed();
    const host = this.#hosts.get(session) ?? this.#newHost(session);
    this.#hosts.set(session, host);
    host.waiting.set(contact.id, update);
    if (++this.#size > limits.onwardWaiting) this.#dropOne();
    this.#run();
  }

  /** The session has ended. What it has withdrawn is still told. */
  forget(session: Session): void {
    for (const [id, { how }] of this.#hosts.get(session)?.waiting ?? [])
      if (how === 'announced') this.#drop(session, id);
  }

  close(): void {
    this.#isClosed = true;
    this.#alarm?.cancel();
    this.#hosts.clear();
    this.#size = 0;
  }

  /** One of each host in turn, for as long as there are places. */
  #run(): void {
    if (this.#isClosed) return;
    const now = this.#parts.now();
    let soonest = Number.POSITIVE_INFINITY;
    for (const [session, host] of this.#hosts) {
      if (this.#running >= limits.onwardAtOnce) return;
      const [update] = host.waiting.values();
      if (update === undefined) continue;
      if (!this.#buckets.take(host.slot, 1, RATE, now)) {
        soonest = Math.min(soonest, this.#buckets.readyAt(host.slot, RATE));
        continue;
      }
      this.#drop(session, update.contact.id);
      if (this.#hosts.delete(session)) this.#hosts.set(session, host);
      void this.#send(update);
    }
    this.#alarm?.cancel();
    if (soonest < Number.POSITIVE_INFINITY) this.#alarm = this.#parts.alarms.at(soonest, () => this.#run());
  }

  #isBeingSent({ how, contact, by }: Update, session: Session): boolean {
    const sending = this.#inFlight.get(contact.id);
    const isChanged = this.#hosts.get(session)?.waiting.has(contact.id) ?? false;
    return !isChanged && sending?.how === how && sending.by === by && sending.contact.equals(contact);
  }

  async #send(update: Update): Promise<void> {
    const { how, contact } = update;
    const { announce, withdraw } = this.#parts;
    this.#running++;
    this.#inFlight.set(contact.id, update);
    try {
      await (how === 'announced' ? announce(contact) : withdraw(contact));
    } catch {
      // Nobody heard it: the host announces again, and what was withdrawn expires.
    } finally {
      this.#running--;
      if (this.#inFlight.get(contact.id) === update) this.#inFlight.delete(contact.id);
      this.#run();
    }
  }

  #newHost({ peer }: Session): Host {
    return { waiting: new Map(), slot: this.#buckets.slotOf((peer as EncodedContact).id) };
  }

  #drop(session: Session, id: ContactId): void {
    const waiting = this.#hosts.get(session)?.waiting;
    if (!waiting?.delete(id)) return;
    this.#size--;
    if (waiting.size === 0) this.#hosts.delete(session);
  }

  #dropOne(): void {
    let largest: readonly [Session, Host] | undefined;
    for (const one of this.#hosts)
      if (largest === undefined || one[1].waiting.size > largest[1].waiting.size) largest = one;
    if (largest === undefined) return;
    const [oldest] = largest[1].waiting.keys();
    if (oldest !== undefined) this.#drop(largest[0], oldest);
  }
}
