// At a node that nobody can dial: a few nodes near its own key, with which it keeps sessions open, so that they pass PINGs on to
// what is registered here. Nothing of this runs before something is registered, nor on nodes that can be dialled.

import type { TransportInfo } from '../../base/contracts/transport.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { addressKey } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Session } from '../../net/session/session.js';
import { relayAddresses } from './relay-addresses.js';

export interface RelaysParts {
  readonly now: () => number;
  readonly alarms: Alarms;
  /** Whether something is registered that nobody could ask for otherwise. */
  readonly isNeeded: () => boolean;
  /** Known nodes near our own key, closest first, each of which was dialled. */
  readonly candidates: () => readonly EncodedContact[];
  /** Asks a node whether it is there. Resolves to the session over which it has answered; rejects when it is not. */
  readonly ping: (relay: EncodedContact) => Promise<Session>;
  /** Tells a relay of all that is registered here. Does not reject. */
  readonly tellAll: (relay: EncodedContact) => Promise<unknown>;
  /** The addresses are others than before: what is registered must say so. */
  readonly onChanged: () => void;
}

interface Relay {
  readonly contact: EncodedContact;
  /** The session over which it was told what is registered here. */
  session: Session;
  /** When that took the place of one that had ended. */
  renewedAt: number;
}

/** The least time between two checks of the relays. */
const CHECK_MS = 1_000;
/** The least time between two rounds of announces: relays that come and go must not cause announces all the time. */
const CHANGE_MS = limits.relayKeepAliveMs / 2;

export class Relays {
  readonly #parts: RelaysParts;
  // Bounded by limits.relays.
  readonly #relays = new LazyMap<ContactId, Relay>();
  // Relays that have failed, with the time until which they are passed over. Bounded by limits.relaysFailed, oldest first.
  readonly #failed = new LatestMap<ContactId, number>(limits.relaysFailed);
  #addresses: readonly TransportInfo[] = [];
  #check: Promise<void> | undefined;
  #checkedAt = Number.NEGATIVE_INFINITY;
  #isChanged = false;
  #changedAt = Number.NEGATIVE_INFINITY;
  #alarm: Alarm | undefined;
  #alarmAt = Number.POSITIVE_INFINITY;
  #isClosed = false;

  constructor(parts: RelaysParts) {
    this.#parts = parts;
  }

  get size(): number {
    return this.#relays.size;
  }

  /** How many are passed over. */
  get failed(): number {
    return this.#failed.size;
  }

  /** What an entity's contact has in place of the address that its host has not. Empty while there are no relays. */
  get addresses(): readonly TransportInfo[] {
    return this.#addresses;
  }

  get contacts(): readonly EncodedContact[] {
    return Array.from(this.#relays.values(), ({ contact }) => contact);
  }

  /** Something is about to be registered. Resolves when there are relays, or when nobody can be one now. Does not reject. */
  async ready(): Promise<void> {
    if (this.#isClosed || this.#addresses.length > 0) return;
    await this.#checkNow();
  }

  /** A node has come into the table: it may be the first that can be a relay, or be one again. */
  onNode({ id }: EncodedContact): void {
    this.#failed.delete(id);
    if (this.#relays.size < limits.relays && this.#parts.isNeeded()) this.#checkSoon();
  }

  onSessionClosed(session: Session): void {
    for (const relay of this.#relays.values()) if (relay.session === session) this.#checkSoon();
  }

  /** Nothing is registered any more. The sessions end by themselves when they are idle. */
  rest(): void {
    this.#alarm?.cancel();
    this.#alarmAt = Number.POSITIVE_INFINITY;
    this.#relays.clear();
    this.#failed.clear();
    this.#addresses = [];
  }

  close(): void {
    this.#isClosed = true;
    this.rest();
  }

  #checkNow(): Promise<void> {
    this.#check ??= this.#checkAll().finally(() => {
      this.#check = undefined;
      this.#checkAt(this.#checkedAt + limits.relayKeepAliveMs);
      for (const { session } of this.#relays.values()) if (session.endedBy !== undefined) this.#checkSoon();
    });
    return this.#check;
  }

  /** Replaces relays that no longer answer. */
  async #checkAll(): Promise<void> {
    this.#checkedAt = this.#parts.now();
    await Promise.all(Array.from(this.#relays.values(), (relay) => this.#keep(relay)));
    while (!this.#isClosed && this.#relays.size < limits.relays) {
      const next = this.#candidates().slice(0, limits.relays - this.#relays.size);
      if (next.length === 0) break;
      await Promise.all(next.map((candidate) => this.#take(candidate)));
    }
    if (!this.#isClosed) this.#updateAddresses();
  }

  #candidates(): readonly EncodedContact[] {
    const now = this.#parts.now();
    return this.#parts
      .candidates()
      .filter(({ id }) => !this.#relays.has(id) && (this.#failed.get(id) ?? Number.NEGATIVE_INFINITY) <= now);
  }

  async #keep(relay: Relay): Promise<void> {
    const { contact } = relay;
    const session = await this.#sessionWith(contact);
    if (this.#relays.get(contact.id) !== relay || session === relay.session) return;
    // One whose sessions end again and again is none to rely on.
    const now = this.#parts.now();
    if (session === undefined || now - relay.renewedAt < limits.relayKeepAliveMs) {
      this.#relays.delete(contact.id);
      this.#fail(contact.id);
      return;
    }
    relay.session = session;
    relay.renewedAt = now;
    await this.#parts.tellAll(contact);
  }

  async #take(contact: EncodedContact): Promise<void> {
    const session = await this.#sessionWith(contact);
    if (session === undefined) return this.#fail(contact.id);
    if (this.#isClosed) return;
    this.#relays.set(contact.id, { contact, session, renewedAt: Number.NEGATIVE_INFINITY });
    // One that is back before what is registered has ceased to name it.
    if (this.#addresses.some(({ via }) => via === contact.id)) await this.#parts.tellAll(contact);
  }

  /** The session over which the node has answered; `undefined` where it has not. */
  async #sessionWith(contact: EncodedContact): Promise<Session | undefined> {
    try {
      const session = await this.#parts.ping(contact);
      return session.endedBy === undefined ? session : undefined;
    } catch {
      return undefined;
    }
  }

  #fail(id: ContactId): void {
    this.#failed.set(id, this.#parts.now() + limits.relayKeepAliveMs);
  }

  /** While there are none at all, the last ones stand: they may come back. */
  #updateAddresses(): void {
    const addresses = relayAddresses(this.contacts);
    if (addresses.length > 0 && textOf(addresses) !== textOf(this.#addresses)) {
      this.#addresses = addresses;
      this.#isChanged = true;
    }
    if (!this.#parts.isNeeded()) this.#isChanged = false; // nothing has been said yet
    if (!this.#isChanged) return;
    const now = this.#parts.now();
    if (now - this.#changedAt < CHANGE_MS) return this.#checkAt(this.#changedAt + CHANGE_MS);
    this.#isChanged = false;
    this.#changedAt = now;
    this.#parts.onChanged();
  }

  #checkSoon(): void {
    if (this.#check === undefined) this.#checkAt(Math.max(this.#parts.now(), this.#checkedAt + CHECK_MS));
  }

  #checkAt(moment: number): void {
    if (this.#isClosed || moment >= this.#alarmAt) return;
    this.#alarm?.cancel();
    this.#alarmAt = moment;
    this.#alarm = this.#parts.alarms.at(moment, () => {
      this.#alarmAt = Number.POSITIVE_INFINITY;
      if (this.#parts.isNeeded()) void this.#checkNow();
      else this.rest();
    });
  }
}

function textOf(addresses: readonly TransportInfo[]): string {
  return addresses.map(addressKey).join();
}
