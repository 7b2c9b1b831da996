// The connection pool. Requests to a peer share one session; the pool evicts idle and surplus sessions.

import { hostOfEndpoint } from '../../base/address/host.js';
import { oldestOfMost } from '../../base/address/oldest-of-most.js';
import type { Link, Transport, TransportInfo } from '../../base/contracts/transport.js';
import { DisgoverError } from '../../base/errors.js';
import { equalBytes } from '../../base/id/bytes.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { type Abortable, withTimeout } from '../../base/runtime/abort.js';
import type { Alarm } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { addressesOf, addressKey, idOfTarget } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { DialTarget } from './dial-policy.js';
import { type DialChecks, type DialKind, Dialler } from './dialler.js';
import { GuardedLink } from './guarded-link.js';
import type { RoundTrip } from './round-trip.js';
import { type Dialled, Session, type SessionHost } from './session.js';

/** The minimum time between two checks for idle sessions. A session may outlive its limit by this much. */
const IDLE_CHECK_MS = 5_000;

export class SessionPool {
  readonly #host: SessionHost;
  readonly #dialler: Dialler;
  // All sessions, even in the handshake. limits.sessions bounds this set and the maps (see #makeRoomFor).
  readonly #sessions = new Set<Session>();
  // Accepted sessions whose peer has not proved its id yet. Bounded by limits.unprovedSessions.
  readonly #unproved = new Set<Session>();
  // The session to use for a peer whose id is known.
  readonly #byId = new LazyMap<ContactId, Session>();
  // By dialled address, for targets without an id, such as the host of an entity. An address that a peer
  // merely claims is not indexed, or that peer would receive requests meant for another node.
  readonly #byAddress = new LazyMap<string, Session>();
  // Dialled sessions that are not open yet, by id and address. Only requests to the same id at the same
  // address share one, because another node may answer there.
  readonly #unanswered = new LazyMap<string, Session>();
  // Dialled visits (see `Session.isVisit`), by id and address. They are in none of the maps above.
  readonly #visits = new LazyMap<string, Session>();
  #idleAlarm: Alarm | undefined;
  #isClosed = false;

  constructor(transports: readonly Transport[], host: SessionHost, policy?: DialChecks) {
    this.#host = {
      ...host,
      onOpen: (session) => this.#onOpen(session, host),
      onRefused: (session, refusal, by) => {
        // It is no error if a seed leads to this node itself.
        const isSelfDial = session.isOurselves || this.#detectSelfDial(session);
        if (!isSelfDial) host.onRefused(session, refusal, by);
      },
      onClosed: (session) => this.#onClosed(session, host),
    };
    this.#dialler = new Dialler({
      transports,
      alarms: host.alarms,
      policy,
      onError: host.onError,
      start: (link, dialled) => this.#startDialled(link, dialled),
    });
  }

  now(): number {
    return this.#host.now();
  }

  get size(): number {
    return this.#sessions.size;
  }

  /** Sessions whose handshake is complete. */
  *open(): Iterable<Session> {
    for (const session of this.#sessions) if (session.isOpen) yield session;
  }

  get(target: DialTarget): Session | undefined {
    const id = idOfTarget(target);
    const known = id && this.#byId.get(id);
    if (known !== undefined || (id !== undefined && this.#unanswered.size === 0)) return known;
    return this.#dialledAt(addressesOf(target), id, id === undefined);
  }

  visitTo(target: DialTarget): Session | undefined {
    if (this.#visits.size === 0) return undefined;
    const id = idOfTarget(target);
    for (const address of addressesOf(target)) {
      const session = this.#visits.get(dialKey({ address, id }));
      if (session !== undefined) return session;
    }
    return undefined;
  }

  /**
   * Like `get`, but also returns a session that the peer opened, which is the only way to reach a node that
   * cannot be dialled. A peer with the contact's id but other addresses is another process and never matches.
   */
  withProcess(contact: EncodedContact): Session | undefined {
    const known = this.get(contact);
    if (known !== undefined && (known.peer === undefined || isSameProcess(known, contact))) return known;
    for (const session of this.open())
      if (session.peer?.id === contact.id && !session.isVisit && isSameProcess(session, contact))
        return session;
    return undefined;
  }

  /** The time since the node's process has last sent a frame, if it has an open session. */
  msSinceFrameOf(node: EncodedContact): number | undefined {
    const sessions = [...this.open()].filter(
      (session) => session.peer?.id === node.id && isSameProcess(session, node),
    );
    if (sessions.length === 0) return undefined;
    return Math.floor(this.now() - Math.max(...sessions.map(({ lastUsedAt }) => lastUsedAt)));
  }

  /** Like `get`, but only sessions that we dialled at an address of the contact. */
  getAt({ id, addresses }: EncodedContact): Session | undefined {
    return this.#dialledAt(addresses, id, true);
  }

  /** A session still in its handshake with `id` at one of the addresses. With `anyId`, any open one there. */
  #dialledAt(addresses: readonly TransportInfo[], id: ContactId | undefined, anyId: boolean) {
    for (const address of addresses) {
      const open = anyId ? this.#byAddress.get(addressKey(address)) : undefined;
      const session = open ?? this.#unanswered.get(dialKey({ address, id }));
      if (session !== undefined) return session;
    }
    return undefined;
  }

  /** The peer's round-trip estimate or, before its first sample, the estimate over all peers. */
  roundTripOf(id: ContactId): RoundTrip {
    const known = this.#byId.get(id)?.roundTrip;
    return known?.ms === undefined ? this.#host.roundTrip : known;
  }

  /** Starts a session on an incoming link. `type`: the name of the transport. */
  accept(accepted: Link, type: string): void {
    const link = new GuardedLink(accepted, this.#host.onError);
    if (this.#isClosed) return link.close();
    if (this.#unproved.size >= limits.unprovedSessions) {
      const evicted = oldestOfMost([...this.#unproved], ({ remote }) => hostOfEndpoint(remote));
      evicted?.close('TOO_MANY_SESSIONS', `more than ${limits.unprovedSessions} unfinished handshakes`);
    }
    const session = new Session(link, type, this.#host);
    if (this.#host.mayConnect?.(link.remote) === false)
      return session.close('RATE_LIMITED', 'too many connections');
    this.#unproved.add(session);
    this.#start(session);
  }

  /**
   * Opens a session, which concurrent callers for the same target share. Resolves once HELLO is sent, so the
   * first request can travel with it; that request fails if the handshake does. `maxMs`: the time limit for
   * opening the link, default limits.handshakeMs.
   * @throws DisgoverError `ERR_NO_TRANSPORT_FOR`, `ERR_DIAL_FAILED`, `ERR_SELF_CONNECT`, `ERR_BUSY`,
   * `ERR_CLOSED`, the transport's error for the address; or the signal's reason.
   */
  dial(target: DialTarget, signal?: Abortable, maxMs?: number, kind?: DialKind): Promise<Session> {
    if (maxMs === undefined) return this.#dialler.dial(target, signal, kind);
    const reason = () => new DisgoverError('DIAL_FAILED', `no link in ${maxMs} ms`);
    return withTimeout({ timers: this.#host.alarms, ms: maxMs, signal, reason }, (scope) =>
      this.#dialler.dial(target, scope, kind),
    );
  }

  /** Marks an address as this node's own, so that it is never dialled. */
  rememberOwn(address: TransportInfo): void {
    this.#dialler.rememberOwn(address);
  }

  close(): void {
    this.#isClosed = true;
    this.#dialler.close(new DisgoverError('CLOSED', 'the node is closed'));
    for (const session of [...this.#sessions]) session.close('CLOSED', 'the node is closed');
    this.#idleAlarm?.cancel();
  }

  #startDialled(link: Link, dialled: Dialled): Session {
    const session = new Session(link, dialled.address.type, this.#host, dialled);
    const key = dialKey(dialled);
    const index = session.isVisit ? this.#visits : this.#unanswered;
    if (!index.has(key)) index.set(key, session);
    this.#start(session);
    // `ERR_BUSY` does not count against the peer.
    if (session.endedBy?.code === 'TOO_MANY_SESSIONS')
      throw new DisgoverError('BUSY', `${limits.sessions} sessions, all with requests in flight`);
    return session;
  }

  #start(session: Session): void {
    this.#sessions.add(session);
    this.#makeRoomFor(session);
    if (session.endedBy !== undefined) return;
    this.#watchIdle();
    session.start();
  }

  #onOpen(session: Session, host: SessionHost): void {
    this.#unproved.delete(session);
    host.onOpen(session);
    this.#index(session);
    this.#forgetDial(session);
  }

  #onClosed(session: Session, host: SessionHost): void {
    this.#sessions.delete(session);
    this.#unproved.delete(session);
    this.#forgetDial(session);
    const { peer, dialledAddress: address, dialledId: id } = session;
    if (peer !== undefined && forget(this.#byId, peer.id, session)) this.#useAnother(peer.id);
    if (address !== undefined) {
      forget(this.#byAddress, addressKey(address), session);
      forget(this.#visits, dialKey({ address, id }), session);
    }
    host.onClosed(session);
  }

  /** Makes an open session available for requests, unless the peer already has one. */
  #index(session: Session): void {
    const { peer, dialledId, dialledAddress, isAddressProved } = session;
    if (session.isVisit) return;
    // A peer that dialled us, or that we dialled only by address, may claim the id of another node.
    const isThePeer = isAddressProved || dialledId !== undefined;
    if (isThePeer && peer !== undefined && !this.#byId.has(peer.id)) this.#byId.set(peer.id, session);
    const key = dialledAddress && addressKey(dialledAddress);
    if (key !== undefined && !this.#byAddress.has(key)) this.#byAddress.set(key, session);
  }

  /** Indexes another open session with the peer. There is one if both nodes have dialled each other. */
  #useAnother(id: ContactId): void {
    for (const session of this.#sessions) if (session.isOpen && session.peer?.id === id) this.#index(session);
  }

  #forgetDial(session: Session): void {
    const { dialledAddress: address, dialledId: id } = session;
    if (address !== undefined) forget(this.#unanswered, dialKey({ address, id }), session);
  }

  /** Whether the accepted session got a nonce that we have sent. If so, marks the dialled session and address as our own. */
  #detectSelfDial({ selfDialNonce: nonce }: Session): boolean {
    if (nonce === undefined) return false;
    for (const session of this.#sessions) {
      if (!session.isDialled || session.nonce === undefined || !equalBytes(session.nonce, nonce)) continue;
      session.isOurselves = true;
      if (session.dialledAddress !== undefined) this.#dialler.rememberOwn(session.dialledAddress, 'reached');
      return true;
    }
    return false;
  }

  /**
   * Evicts the least recently used session without requests in flight. If all are busy, a busy one or the new
   * one closes. Otherwise peers could exceed the limit by keeping relayed requests in flight.
   */
  #makeRoomFor(newcomer: Session): void {
    if (this.#sessions.size <= limits.sessions) return;
    const others = [...this.#sessions].filter((session) => session !== newcomer);
    const quiet = others.filter(({ pending }) => pending.size === 0);
    // Our own dial has priority over an accepted session.
    const accepted = newcomer.isDialled ? others.filter(({ isDialled }) => !isDialled) : [];
    const evicted = leastRecentlyUsed(quiet) ?? leastRecentlyUsed(accepted) ?? newcomer;
    evicted.close('TOO_MANY_SESSIONS', `more than ${limits.sessions}`);
  }

  get #idleMs(): number {
    return this.#host.idleMs ?? limits.idleMs;
  }

  /** Sets one alarm for the time when the least recently used session becomes idle. */
  #watchIdle(): void {
    if (this.#idleAlarm !== undefined || this.#isClosed) return;
    const now = this.#host.now();
    let oldest = now;
    for (const { lastUsedAt } of this.#sessions) if (lastUsedAt < oldest) oldest = lastUsedAt;
    // An idle session with requests in flight is checked again later.
    const at = Math.max(oldest + this.#idleMs, now + IDLE_CHECK_MS);
    this.#idleAlarm = this.#host.alarms.at(at, () => {
      this.#idleAlarm = undefined;
      this.#closeIdle();
      if (this.#sessions.size > 0) this.#watchIdle();
    });
  }

  #closeIdle(): void {
    const now = this.#host.now();
    for (const session of this.#sessions) {
      const unusedMs = now - session.lastUsedAt;
      if (unusedMs < this.#idleMs) continue;
      // Relayed requests must not keep a silent session open for ever.
      if (session.pending.size === 0 || unusedMs >= 2 * this.#idleMs)
        session.close('IDLE', `unused for ${unusedMs} ms`);
    }
  }
}

function leastRecentlyUsed(sessions: readonly Session[]): Session | undefined {
  let oldest = sessions[0];
  for (const session of sessions)
    if (oldest !== undefined && session.lastUsedAt < oldest.lastUsedAt) oldest = session;
  return oldest;
}

/** Whether peer and contact share a direct address, or both have none. Relays change, so they are ignored. */
function isSameProcess({ peer, dialledAddress }: Session, contact: EncodedContact): boolean {
  const named = addressesOf(peer as EncodedContact);
  const wanted = addressesOf(contact);
  const keys = [...named, ...(dialledAddress ? [dialledAddress] : [])].map(addressKey);
  if (wanted.length === 0) return named.length === 0;
  return wanted.some((address) => keys.includes(addressKey(address)));
}

function dialKey({ address, id }: Dialled): string {
  return `${id ?? ''} ${addressKey(address)}`;
}

/** Removes the entry if it is this session. Returns whether it was. */
function forget<Key>(index: LazyMap<Key, Session>, key: Key, session: Session): boolean {
  return index.get(key) === session && index.delete(key);
}
