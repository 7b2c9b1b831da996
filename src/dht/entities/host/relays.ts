// Runs on a node that cannot be dialled, while it has registrations. Keeps sessions open to a few relays near
// the node's key, which pass PINGs on to the node.

import { compareText } from '../../../base/arbiter/text.ts';
import type { TransportInfo } from '../../../base/contracts/transport.ts';
import type { ContactId } from '../../../base/id/contact-id.ts';
import { limits } from '../../../base/limits.ts';
import type { Alarm, Alarms } from '../../../base/runtime/alarms.ts';
import { LatestMap } from '../../../base/runtime/latest-map.ts';
import { LazyMap } from '../../../base/runtime/lazy-map.ts';
import { addressesOf, addressKey } from '../../../base/wire/addresses.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import type { Session } from '../../../net/session/session.ts';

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
  /** Puts new relay addresses into our registrations. May return a promise that waits for the holders. */
  readonly onChanged: () => unknown;
}

interface Relay {
  readonly contact: EncodedContact;
  /** The session over which the relay has received our announces. */
  session: Session;
  /** When `session` replaced an earlier session with this relay. */
  reconnectedAt: number;
}

/** The pause between two checks while a former relay may restart, and between two that a lost session has brought forward. */
const MIN_CHECK_GAP_MS = 1_000;
/** The usual minimum time between announces of new relay addresses. It limits the cost of a flapping relay. */
const MIN_PUBLISH_GAP_MS = limits.relayKeepAliveMs / 2;

/** How long a node with too few relays keeps checking whether a former relay has restarted. */
const RESTART_WINDOW_MS = 30_000;
/**
 * How long to wait for former relays to answer a ping, when looking for a replacement for a closing relay. It
 * is short, because the closing relay is waiting for our response.
 */
const FORMER_RELAY_WAIT_MS = 250;
/** Once the first relay has responded, a registration waits only this long for the others. A dial can hang for seconds. */
const OTHER_RELAYS_WAIT_MS = 250;

export class Relays {
  readonly #deps: RelaysDeps;
  // The current relays, by node id. At most limits.relays.
  readonly #relays = new LazyMap<ContactId, Relay>();
  // Failed relays, each with the time until which it is skipped.
  readonly #failedRelays = new LatestMap<ContactId, number>(limits.relaysFailed);
  // Relays that have closed or failed, each with the time until which it is pinged in case it restarts.
  readonly #formerRelays = new LatestMap<EncodedContact, number>(limits.relays);
  #addresses: readonly TransportInfo[] = [];
  /** The relay addresses in this node's registrations. They can lag behind, because publishing is rate-limited. */
  #publishedAddresses: readonly TransportInfo[] = [];
  /** Await this to know that the last published relay addresses have been announced to the holders. */
  #lastAnnounce: unknown;
  #runningCheck: Promise<void> | undefined;
  /** Set while a registration waits for the first relays. */
  #firstRelays: PromiseWithResolvers<void> | undefined;
  #checkedAt = Number.NEGATIVE_INFINITY;
  /** The time of the last check that an event has brought forward. A routine check delays no such one. */
  #hurriedAt = Number.NEGATIVE_INFINITY;
  #publishedAt = Number.NEGATIVE_INFINITY;
  #alarm: Alarm | undefined;
  #nextCheckAt = Number.POSITIVE_INFINITY;
  #isClosed = false;

  constructor(deps: RelaysDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#relays.size;
  }

  /** The number of failed relays that are remembered. */
  get failedCount(): number {
    return this.#failedRelays.size;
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
  async ensureRelays(): Promise<void> {
    if (this.#isClosed || this.#addresses.length > 0) return;
    await this.#deps.meetNeighbours();
    this.#firstRelays ??= Promise.withResolvers<void>();
    await Promise.race([this.#checkNow(), this.#firstRelays.promise]);
    this.#firstRelays = undefined;
  }

  /** Called when a node enters the routing table. It may serve as a relay, even if it has failed before. */
  onNode({ id }: EncodedContact): void {
    this.#failedRelays.delete(id);
    if (this.#relays.size < limits.relays && this.#deps.isNeeded()) this.#checkSoon();
  }

  onSessionClosed(session: Session): void {
    for (const relay of this.#relays.values()) if (relay.session === session) this.#checkSoon();
  }

  /**
   * Replaces a relay that is closing, and resolves when the holders have our new addresses. Does not reject.
   * Returns `undefined` if the closing node is not one of our current or recently failed relays.
   */
  replaceClosing({ id }: EncodedContact): Promise<unknown> | undefined {
    const relay = this.#relays.get(id);
    if (relay === undefined && !this.#failedRelays.has(id)) return undefined;
    // A former relay may have restarted by now, and could be the replacement.
    const formerRelaysPinged = this.#pingFormerRelaysBriefly();
    if (relay === undefined) this.#markFailed(id);
    else this.#drop(relay, { mayRestart: true });
    // A running check may have missed that the relay is closing, so wait for it and then run another.
    return Promise.resolve(formerRelaysPinged)
      .then(() => this.#runningCheck)
      .then(() => this.#checkNow())
      .then(() => this.#lastAnnounce);
  }

  /** Releases the relays when nothing is registered any more. Their sessions close once they are idle. */
  releaseAll(): void {
    this.#alarm?.cancel();
    this.#nextCheckAt = Number.POSITIVE_INFINITY;
    this.#relays.clear();
    this.#failedRelays.clear();
    this.#formerRelays.clear();
    this.#addresses = [];
  }

  close(): void {
    this.#isClosed = true;
    this.releaseAll();
  }

  /** Checks the relays, or joins the running check, and then schedules the next check. */
  #checkNow(): Promise<void> {
    this.#runningCheck ??= this.#checkAll().finally(() => {
      this.#runningCheck = undefined;
      void this.#pingFormerRelays();
      this.#scheduleNextCheck();
    });
    return this.#runningCheck;
  }

  #scheduleNextCheck(): void {
    const isAwaitingRestart = this.#formerRelays.size > 0;
    this.#scheduleCheck(this.#checkedAt + (isAwaitingRestart ? MIN_CHECK_GAP_MS : limits.relayKeepAliveMs));
    // A relay's session may have ended while the last check was running.
    for (const { session } of this.#relays.values()) if (session.endedBy !== undefined) this.#checkSoon();
  }

  /** Drops the relays that no longer answer, fills the free slots with nearby nodes, and publishes any change. */
  async #checkAll(): Promise<void> {
    this.#checkedAt = this.#deps.now();
    await Promise.all(Array.from(this.#relays.values(), (relay) => this.#checkRelay(relay)));
    this.#makeRoomForBridge();
    while (!this.#isClosed && this.#relays.size < limits.relays) {
      const candidates = this.#candidates().slice(0, limits.relays - this.#relays.size);
      if (candidates.length === 0) break;
      await Promise.all(candidates.map((candidate) => this.#tryAsRelay(candidate)));
    }
    if (!this.#isClosed) this.#updateAddresses();
  }

  /**
   * Frees a relay slot if all are taken, none by a bridge, and a bridge is available. A bridge is a node with a
   * transport that we lack. We need one to register and unregister at the holders on that transport.
   */
  #makeRoomForBridge(): void {
    const { isBridge } = this.#deps;
    const relays = this.contacts;
    const relayInLastSlot = relays[limits.relays - 1];
    if (relayInLastSlot === undefined || relays.some(isBridge)) return;
    if (this.#candidates().some(isBridge)) this.#relays.delete(relayInLastSlot.id);
  }

  /** The nearby nodes that are not our relays yet, and have not failed recently. */
  #candidates(): readonly EncodedContact[] {
    const now = this.#deps.now();
    return this.#deps.candidates().filter(({ id }) => {
      const skipUntil = this.#failedRelays.get(id);
      const hasFailedRecently = skipUntil !== undefined && now < skipUntil;
      return !this.#relays.has(id) && !hasFailedRecently;
    });
  }

  /**
   * Pings a relay, and drops it if it does not respond or keeps disconnecting. If it responds over a new session,
   * it has lost its routes to us, so we announce all our registrations to it again.
   */
  async #checkRelay(relay: Relay): Promise<void> {
    const { contact } = relay;
    const session = await this.#pingForSession(contact);
    const wasDroppedMeanwhile = this.#relays.get(contact.id) !== relay;
    if (wasDroppedMeanwhile || session === relay.session) return;
    const now = this.#deps.now();
    const isUnresponsive = session === undefined;
    // The last relay stays, because without one the holders would give this host up.
    const keepsDisconnecting = now - relay.reconnectedAt < limits.relayKeepAliveMs && this.size > 1;
    if (isUnresponsive || keepsDisconnecting) {
      this.#drop(relay, { mayRestart: isUnresponsive });
      return;
    }
    relay.session = session;
    relay.reconnectedAt = now;
    await this.#deps.announceAll(contact);
  }

  /** Makes the node one of our relays if it answers a ping. */
  async #tryAsRelay(contact: EncodedContact): Promise<void> {
    const session = await this.#pingForSession(contact);
    if (session === undefined) {
      this.#markFailed(contact.id);
      return;
    }
    if (this.#isClosed) return;
    this.#relays.set(contact.id, { contact, session, reconnectedAt: Number.NEGATIVE_INFINITY });
    if (this.#firstRelays !== undefined && this.size === 1)
      this.#deps.alarms.after(OTHER_RELAYS_WAIT_MS, () => this.#goOnWithFirstRelays());
    // A relay that we dropped earlier may still be in our addresses, but may have lost its routes to us. So we
    // send it our registrations again.
    const isReturningRelay = this.#addresses.some(({ via }) => via === contact.id);
    if (isReturningRelay) await this.#deps.announceAll(contact);
  }

  #goOnWithFirstRelays(): void {
    if (this.#firstRelays === undefined || this.size === 0) return;
    this.#updateAddresses();
    this.#firstRelays.resolve();
  }

  /** The session over which the node answers a ping, if it does. */
  async #pingForSession(contact: EncodedContact): Promise<Session | undefined> {
    try {
      const session = await this.#deps.ping(contact);
      return session.endedBy === undefined ? session : undefined;
    } catch {
      return undefined;
    }
  }

  /** Stops using a relay. If it may restart, remembers it for a while, so that we keep pinging it. */
  #drop({ contact }: Relay, { mayRestart }: { mayRestart: boolean }): void {
    this.#relays.delete(contact.id);
    this.#markFailed(contact.id);
    if (mayRestart) this.#formerRelays.set(contact, this.#deps.now() + RESTART_WINDOW_MS);
  }

  /**
   * While we have too few relays, pings the former ones, which puts any that have restarted back into the routing
   * table. Nothing else would soon: they cannot dial us, and our lookups avoid them for a while. Does not reject.
   */
  #pingFormerRelays(): Promise<unknown> {
    this.#pruneFormerRelays();
    const ping = async (contact: EncodedContact) => {
      if ((await this.#pingForSession(contact)) !== undefined) this.#formerRelays.delete(contact);
    };
    return Promise.all(Array.from(this.#formerRelays.keys(), ping));
  }

  /** Pings former relays, and waits only briefly for their responses. Returns `undefined` if there are none. */
  #pingFormerRelaysBriefly(): Promise<unknown> | undefined {
    if (this.#formerRelays.size === 0) return undefined;
    return Promise.race([this.#pingFormerRelays(), this.#deps.alarms.sleep(FORMER_RELAY_WAIT_MS)]);
  }

  /** Forgets the former relays whose restart is no longer worth waiting for. */
  #pruneFormerRelays(): void {
    const hasEnoughRelays = this.size >= limits.relays;
    for (const [contact, giveUpAt] of this.#formerRelays) {
      const isInUseAgain = this.#relays.has(contact.id);
      if (giveUpAt <= this.#deps.now() || isInUseAgain || hasEnoughRelays) this.#formerRelays.delete(contact);
    }
  }

  #markFailed(id: ContactId): void {
    this.#failedRelays.set(id, this.#deps.now() + limits.relayKeepAliveMs);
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

  /** Puts changed relay addresses into our registrations. Postpones that if we did so recently, unless urgent. */
  #publishAddresses(): void {
    const hasRegistrations = this.#deps.isNeeded();
    // Without registrations there is nothing to update, so the addresses count as published.
    if (!hasRegistrations) this.#publishedAddresses = this.#addresses;
    if (this.#publishedAddresses === this.#addresses) return;
    const now = this.#deps.now();
    const hasPublishedRecently = now - this.#publishedAt < MIN_PUBLISH_GAP_MS;
    if (hasPublishedRecently && !this.#isPublishingUrgent()) {
      this.#scheduleCheck(this.#publishedAt + MIN_PUBLISH_GAP_MS);
      return;
    }
    this.#publishedAddresses = this.#addresses;
    this.#publishedAt = now;
    this.#lastAnnounce = this.#deps.onChanged();
  }

  /**
   * Whether failures have left at most one working relay among our published addresses. If that one closed too, as
   * in a rolling deploy, this node would look dead.
   */
  #isPublishingUrgent(): boolean {
    const workingAddresses = this.#publishedAddresses.filter(({ via }) => this.#relays.has(via as ContactId));
    const hasLostRelays = workingAddresses.length < this.#publishedAddresses.length;
    return hasLostRelays && workingAddresses.length <= 1;
  }

  #checkSoon(): void {
    const time = Math.max(this.#deps.now(), this.#hurriedAt + MIN_CHECK_GAP_MS);
    if (this.#runningCheck !== undefined || time >= this.#nextCheckAt) return;
    this.#hurriedAt = time;
    this.#scheduleCheck(time);
  }

  /** Schedules a check of the relays, unless an earlier one is already scheduled. */
  #scheduleCheck(time: number): void {
    if (this.#isClosed || time >= this.#nextCheckAt) return;
    this.#alarm?.cancel();
    this.#nextCheckAt = time;
    this.#alarm = this.#deps.alarms.at(time, () => {
      this.#nextCheckAt = Number.POSITIVE_INFINITY;
      if (this.#deps.isNeeded()) void this.#checkNow();
      else this.releaseAll();
    });
  }
}

/** Picks one address of each relay, covering as many transports as possible. */
export function relayAddresses(relays: readonly EncodedContact[]): readonly TransportInfo[] {
  const coveredTransports = new Set<string>();
  const chosenAddresses: TransportInfo[] = [];
  // Use a fixed order, because reordered addresses would change our contacts and cause new announces.
  const sortedRelays = [...relays].sort((a, b) => compareText(a.id, b.id));
  for (const relay of sortedRelays.slice(0, limits.addressesInContact)) {
    const addresses = addressesOf(relay);
    const address = addresses.find(({ type }) => !coveredTransports.has(type)) ?? addresses[0];
    if (address === undefined) continue;
    coveredTransports.add(address.type);
    chosenAddresses.push({ ...address, via: relay.id });
  }
  return chosenAddresses;
}
