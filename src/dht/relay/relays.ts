// Runs on a node that cannot be dialled, while it has registrations. Keeps sessions open to a few relays near
// the node's key, which pass PINGs on to the node.

import { compareText } from '../../base/arbiter/text.js';
import type { TransportInfo } from '../../base/contracts/transport.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { addressesOf, addressKey } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Session } from '../../net/session/session.js';

export interface RelaysDeps {
  readonly now: () => number;
  readonly alarms: Alarms;
  /** Whether this node has registrations that can be reached only through relays. */
  readonly isNeeded: () => boolean;
  /** Resolves when the nodes near our own key are known. Does not reject. */
  readonly meetNeighbours: () => Promise<void>;
  /** Verified nodes near our own key, closest first. */
  readonly candidates: () => readonly EncodedContact[];
  /** Whether the node has a transport that we lack. */
  readonly isBridge: (node: EncodedContact) => boolean;
  /** Resolves to the session over which the node has answered. Rejects if it does not answer, or is closing. */
  readonly ping: (relay: EncodedContact) => Promise<Session>;
  /** Announces all registrations to one relay. Does not reject. */
  readonly announceAll: (relay: EncodedContact) => Promise<unknown>;
  /** Updates the registered contacts after the relay addresses have changed. May return a promise of their announce. */
  readonly onChanged: () => unknown;
}

interface Relay {
  readonly contact: EncodedContact;
  /** The session over which the relay has received our announces. */
  session: Session;
  /** When `session` replaced an earlier session with this relay. */
  renewedAt: number;
}

/** The minimum time between two checks of the relays. */
const CHECK_MS = 1_000;
/** The usual minimum time between `onChanged` calls, so that a flapping relay does not cause constant announces. */
const CHANGE_MS = limits.relayKeepAliveMs / 2;

/** How long a node with too few relays keeps checking whether a former relay has restarted. */
const RESTART_MS = 30_000;
/**
 * How long to wait for former relays to answer a ping, when looking for a replacement for a closing relay. It
 * is short, because the closing relay is waiting for our response.
 */
const RECALL_MS = 250;

export class Relays {
  readonly #deps: RelaysDeps;
  // The current relays, by node id. At most limits.relays.
  readonly #relays = new LazyMap<ContactId, Relay>();
  // Failed relays, each with the time until which it is skipped.
  readonly #failed = new LatestMap<ContactId, number>(limits.relaysFailed);
  // Relays that have closed or failed, each with the time until which it is pinged in case it restarts.
  readonly #former = new LatestMap<EncodedContact, number>(limits.relays);
  #addresses: readonly TransportInfo[] = [];
  /** The relay addresses in this node's registrations. They lag behind `#addresses` until `onChanged` is called. */
  #publishedAddresses: readonly TransportInfo[] = [];
  /** The last result of `onChanged`: if a promise, it resolves when the new relay addresses are announced. */
  #announced: unknown;
  #check: Promise<void> | undefined;
  #checkedAt = Number.NEGATIVE_INFINITY;
  #changedAt = Number.NEGATIVE_INFINITY;
  #alarm: Alarm | undefined;
  #alarmAt = Number.POSITIVE_INFINITY;
  #isClosed = false;

  constructor(deps: RelaysDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#relays.size;
  }

  /** The number of failed relays that are remembered. */
  get failedCount(): number {
    return this.#failed.size;
  }

  /** The addresses to put into registered contacts. Empty until a relay is found. */
  get addresses(): readonly TransportInfo[] {
    return this.#addresses;
  }

  get contacts(): readonly EncodedContact[] {
    return Array.from(this.#relays.values(), ({ contact }) => contact);
  }

  /** The relays that can pass a PING on now. */
  get connected(): readonly EncodedContact[] {
    return [...this.#relays.values()].flatMap(({ contact, session }) => (session.endedBy ? [] : contact));
  }

  /** Call before a registration. Resolves once relays are found or all candidates failed. Does not reject. */
  async ready(): Promise<void> {
    if (this.#isClosed || this.#addresses.length > 0) return;
    await this.#deps.meetNeighbours();
    await this.#checkNow();
  }

  /** Called when a node enters the routing table. It may serve as a relay, even if it has failed before. */
  onNode({ id }: EncodedContact): void {
    this.#failed.delete(id);
    if (this.#relays.size < limits.relays && this.#deps.isNeeded()) this.#checkSoon();
  }

  onSessionClosed(session: Session): void {
    for (const relay of this.#relays.values()) if (relay.session === session) this.#checkSoon();
  }

  /**
   * Replaces a relay that is closing. Resolves when the holders have our new relay addresses. Returns `undefined`
   * if the node is neither a current relay nor a failed one. Does not reject.
   */
  replaceClosing({ id }: EncodedContact): Promise<unknown> | undefined {
    const relay = this.#relays.get(id);
    if (relay === undefined && !this.#failed.has(id)) return undefined;
    // A former relay may have restarted by now, and could be the replacement.
    const formerRelaysPinged =
      this.#former.size > 0
        ? Promise.race([this.#pingFormerRelays(), this.#deps.alarms.sleep(RECALL_MS)])
        : undefined;
    if (relay === undefined) this.#markFailed(id);
    else this.#drop(relay, { mayRestart: true });
    // A running check may have missed that the relay is closing, so wait for it and then run another.
    return Promise.resolve(formerRelaysPinged)
      .then(() => this.#check)
      .then(() => this.#checkNow())
      .then(() => this.#announced);
  }

  /** Releases the relays when nothing is registered any more. Their sessions close once they are idle. */
  releaseAll(): void {
    this.#alarm?.cancel();
    this.#alarmAt = Number.POSITIVE_INFINITY;
    this.#relays.clear();
    this.#failed.clear();
    this.#former.clear();
    this.#addresses = [];
  }

  close(): void {
    this.#isClosed = true;
    this.releaseAll();
  }

  /** Checks the relays, or joins the running check, and then schedules the next check. */
  #checkNow(): Promise<void> {
    this.#check ??= this.#checkAll().finally(() => {
      this.#check = undefined;
      void this.#pingFormerRelays();
      this.#checkAt(this.#checkedAt + (this.#former.size > 0 ? CHECK_MS : limits.relayKeepAliveMs));
      for (const { session } of this.#relays.values()) if (session.endedBy !== undefined) this.#checkSoon();
    });
    return this.#check;
  }

  /** Replaces relays that no longer answer. */
  async #checkAll(): Promise<void> {
    this.#checkedAt = this.#deps.now();
    await Promise.all(Array.from(this.#relays.values(), (relay) => this.#checkRelay(relay)));
    // If no relay is a bridge (a node with a transport that this node lacks) but a candidate is, drop a relay to
    // make room for it. Only a bridge can forward announces and withdrawals to other transports.
    const last = this.contacts[limits.relays - 1];
    const { isBridge } = this.#deps;
    if (last && !this.contacts.some(isBridge) && this.#candidates().some(isBridge))
      this.#relays.delete(last.id);
    while (!this.#isClosed && this.#relays.size < limits.relays) {
      const next = this.#candidates().slice(0, limits.relays - this.#relays.size);
      if (next.length === 0) break;
      await Promise.all(next.map((candidate) => this.#tryAsRelay(candidate)));
    }
    if (!this.#isClosed) this.#updateAddresses();
  }

  /** The nearby nodes that are not our relays yet, and have not failed recently. */
  #candidates(): readonly EncodedContact[] {
    const now = this.#deps.now();
    return this.#deps
      .candidates()
      .filter(({ id }) => !this.#relays.has(id) && (this.#failed.get(id) ?? Number.NEGATIVE_INFINITY) <= now);
  }

  /** Pings a relay. If it responds over a new session, it has lost its routes and gets all announces again. */
  async #checkRelay(relay: Relay): Promise<void> {
    const { contact } = relay;
    const session = await this.#sessionWith(contact);
    if (this.#relays.get(contact.id) !== relay || session === relay.session) return;
    // Drop a relay that is unresponsive or whose sessions keep ending.
    const now = this.#deps.now();
    if (session === undefined || now - relay.renewedAt < limits.relayKeepAliveMs)
      return this.#drop(relay, { mayRestart: session === undefined });
    relay.session = session;
    relay.renewedAt = now;
    await this.#deps.announceAll(contact);
  }

  /** Makes the node one of our relays if it answers a ping. */
  async #tryAsRelay(contact: EncodedContact): Promise<void> {
    const session = await this.#sessionWith(contact);
    if (session === undefined) return this.#markFailed(contact.id);
    if (this.#isClosed) return;
    this.#relays.set(contact.id, { contact, session, renewedAt: Number.NEGATIVE_INFINITY });
    // A relay that our addresses already name was dropped earlier and has returned. It needs our announces
    // again to route PINGs here.
    if (this.#addresses.some(({ via }) => via === contact.id)) await this.#deps.announceAll(contact);
  }

  /** The session over which the node answers a ping, if it does. */
  async #sessionWith(contact: EncodedContact): Promise<Session | undefined> {
    try {
      const session = await this.#deps.ping(contact);
      return session.endedBy === undefined ? session : undefined;
    } catch {
      return undefined;
    }
  }

  /** Stops using a relay. With `mayRestart`, remembers it for `#pingFormerRelays`. */
  #drop({ contact }: Relay, { mayRestart }: { mayRestart: boolean }): void {
    this.#relays.delete(contact.id);
    this.#markFailed(contact.id);
    if (mayRestart) this.#former.set(contact, this.#deps.now() + RESTART_MS);
  }

  /**
   * Pings former relays while we have too few. A restarted relay cannot dial us, and lookups avoid it for a
   * while, so it takes this ping to put it back into the routing table. Does not reject.
   */
  #pingFormerRelays(): Promise<unknown> {
    for (const [contact, until] of this.#former)
      if (until <= this.#deps.now() || this.#relays.has(contact.id) || this.size >= limits.relays)
        this.#former.delete(contact);
    const ping = async (contact: EncodedContact) => {
      if ((await this.#sessionWith(contact)) !== undefined) this.#former.delete(contact);
    };
    return Promise.all(Array.from(this.#former.keys(), ping));
  }

  #markFailed(id: ContactId): void {
    this.#failed.set(id, this.#deps.now() + limits.relayKeepAliveMs);
  }

  /**
   * Recomputes the relay addresses, and announces them if they have changed. If no relay is left, keeps the old
   * addresses, because those relays may return.
   */
  #updateAddresses(): void {
    const addresses = relayAddresses(this.contacts);
    const hasNewAddresses =
      addresses.length > 0 && addresses.map(addressKey).join() !== this.#addresses.map(addressKey).join();
    if (hasNewAddresses) this.#addresses = addresses;
    this.#publishAddresses();
  }

  /** Puts changed relay addresses into this node's registrations, or schedules a check that will. */
  #publishAddresses(): void {
    if (!this.#deps.isNeeded()) this.#publishedAddresses = this.#addresses; // no registration to update
    if (this.#publishedAddresses === this.#addresses) return;
    const now = this.#deps.now();
    // New relay addresses are normally announced at most once per CHANGE_MS. Do not wait if this node's
    // registrations have lost relays and name at most one that works. A deploy may close that relay next, and
    // this node would then look dead.
    const working = this.#publishedAddresses.filter(({ via }) => this.#relays.has(via as ContactId));
    const hasLostRelays = working.length < this.#publishedAddresses.length;
    const isUrgent = hasLostRelays && working.length <= 1;
    if (!isUrgent && now - this.#changedAt < CHANGE_MS) return this.#checkAt(this.#changedAt + CHANGE_MS);
    this.#publishedAddresses = this.#addresses;
    this.#changedAt = now;
    this.#announced = this.#deps.onChanged();
  }

  #checkSoon(): void {
    if (this.#check === undefined) this.#checkAt(Math.max(this.#deps.now(), this.#checkedAt + CHECK_MS));
  }

  /** Schedules a check of the relays, unless an earlier one is already scheduled. */
  #checkAt(moment: number): void {
    if (this.#isClosed || moment >= this.#alarmAt) return;
    this.#alarm?.cancel();
    this.#alarmAt = moment;
    this.#alarm = this.#deps.alarms.at(moment, () => {
      this.#alarmAt = Number.POSITIVE_INFINITY;
      if (this.#deps.isNeeded()) void this.#checkNow();
      else this.releaseAll();
    });
  }
}

/**
 * One address per relay, covering as many transports as possible. The relays are sorted by id, because a
 * different order would change the contact and cause a new announce.
 */
export function relayAddresses(relays: readonly EncodedContact[]): readonly TransportInfo[] {
  const types = new Set<string>();
  const chosen: TransportInfo[] = [];
  const inOrder = [...relays].sort((a, b) => compareText(a.id, b.id));
  for (const relay of inOrder.slice(0, limits.addressesInContact)) {
    const addresses = addressesOf(relay);
    const address = addresses.find(({ type }) => !types.has(type)) ?? addresses[0];
    if (address === undefined) continue;
    types.add(address.type);
    chosen.push({ ...address, via: relay.id });
  }
  return chosen;
}
