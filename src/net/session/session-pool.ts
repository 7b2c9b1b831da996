// The connection pool. Requests to a peer share one session; unused sessions become idle, or close.

import { hostOfEndpoint } from '../../base/address/host.ts';
import { oldestOfMost } from '../../base/address/oldest-of-most.ts';
import type { Link, Transport, TransportInfo } from '../../base/contracts/transport.ts';
import { DisgoverError, type Refusal } from '../../base/errors.ts';
import { equalBytes } from '../../base/id/bytes.ts';
import type { ContactId } from '../../base/id/contact-id.ts';
import { limits } from '../../base/limits.ts';
import { type Abortable, withTimeout } from '../../base/runtime/abort.ts';
import type { Alarm } from '../../base/runtime/alarms.ts';
import { LazyMap } from '../../base/runtime/lazy-map.ts';
import { addressesOf, addressKey, idOfTarget } from '../../base/wire/addresses.ts';
import type { EncodedContact } from '../../base/wire/contact-codec.ts';
import type { DialTarget } from './dial-policy.ts';
import { type DialChecks, type DialKind, Dialler } from './dialler.ts';
import { GuardedLink } from './guarded-link.ts';
import { IdleSessions } from './idle-sessions.ts';
import type { RoundTrip } from './round-trip.ts';
import { type Dialled, Session, type SessionHost } from './session.ts';

/** The minimum time between two checks for unused sessions. A session may stay active for this much longer. */
const IDLE_CHECK_MS = 5_000;
/** The check of a peer ends within this time after its link was lost. */
const LOSS_CHECK_MS = 10_000;

export class SessionPool {
  /** Set by a closing node that ends its registrations. Its goodbyes say so, for the holders that miss the withdrawals. */
  hasWithdrawn = false;
  readonly idle: IdleSessions;
  readonly #host: SessionHost;
  readonly #dialler: Dialler;
  readonly #maxSessions: number;
  // The sessions that are not idle, even in the handshake. `maxSessions` bounds all sessions and the maps (see #makeRoomFor).
  readonly #active = new Set<Session>();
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
  #linkLostAt = Number.NEGATIVE_INFINITY;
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
      onIdleChanged: (session) => this.#onIdleChanged(session, host),
      onClosed: (session) => this.#onClosed(session, host),
    };
    this.#maxSessions = host.maxSessions ?? limits.sessions;
    this.idle = new IdleSessions(host);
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
    return this.#active.size + this.idle.all.size;
  }

  /** Sessions whose handshake is complete. */
  *open(): Iterable<Session> {
    yield* this.active();
    yield* this.idle.all;
  }

  /** Open sessions that are not idle. */
  *active(): Iterable<Session> {
    for (const session of this.#active) if (session.isOpen) yield session;
  }

  /** The session for a request to the target. It may be idle, or in its handshake. */
  get(target: DialTarget): Session | undefined {
    const id = idOfTarget(target);
    const known = id && this.#byId.get(id);
    // Another process may have taken the id to a new address, which a dial would reach.
    if (known && (!known.isIdle || isSameProcess(known, target as EncodedContact))) return known;
    if (id !== undefined && this.#unanswered.size === 0) return undefined;
    return this.#dialledAt(addressesOf(target), id, id === undefined);
  }

  /** Like `get`, but never an idle session, which does not show that the target is alive. */
  getActive(target: DialTarget): Session | undefined {
    const session = this.get(target);
    return session?.isIdle ? undefined : session;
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

  /**
   * The time since the node's process has last sent a frame, if it has an active session. A guest's frames do not
   * count: it keeps asking for admission, but serves no requests.
   */
  msSinceFrameOf(node: EncodedContact): number | undefined {
    const sessions = [...this.active()].filter(
      (session) => session.peer?.id === node.id && !session.isGuest && isSameProcess(session, node),
    );
    if (sessions.length === 0) return undefined;
    return Math.floor(this.now() - Math.max(...sessions.map(({ lastUsedAt }) => lastUsedAt)));
  }

  /** Like `getActive`, but only sessions that we dialled at an address of the contact. */
  getAt({ id, addresses }: EncodedContact): Session | undefined {
    const session = this.#dialledAt(addresses, id, true);
    return session?.isIdle ? this.#dialledAt(addresses, id, false) : session;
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

  /** Starts a session on an incoming link. `type`: the name of the transport. With a `refusal`, the peer gets only that. */
  accept(accepted: Link, type: string, refusal?: Refusal): void {
    const link = new GuardedLink(accepted, this.#host.onError);
    if (this.#isClosed) return link.close();
    if (this.#unproved.size >= limits.unprovedSessions) {
      const evicted = oldestOfMost([...this.#unproved], ({ remote }) => hostOfEndpoint(remote));
      evicted?.close('TOO_MANY_SESSIONS', `more than ${limits.unprovedSessions} unfinished handshakes`);
    }
    const session = new Session(link, type, this.#host);
    if (this.#host.mayConnect?.(link.remote) === false)
      return session.close('RATE_LIMITED', 'too many connections');
    if (refusal !== undefined) return session.refuse(refusal.code, refusal.detail);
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

  /** Makes a session idle after its only request, or closes it. */
  release(session: Session): void {
    // If a proxy ends links within a minute, each check after a lost link would leave another one to lose.
    const mayFollowLoss = !session.hasBeenIdle && this.now() - this.#linkLostAt < LOSS_CHECK_MS;
    if (mayFollowLoss) session.closeIdle();
    else this.#keepOrClose(session);
  }

  onSecretsChanged(): void {
    for (const session of [...this.#active, ...this.idle.all]) session.checkSecret();
  }

  /** Marks an address as this node's own, so that it is never dialled. */
  rememberOwn(address: TransportInfo): void {
    this.#dialler.rememberOwn(address);
  }

  close(): void {
    this.#isClosed = true;
    this.#dialler.close(new DisgoverError('CLOSED', 'the node is closed'));
    // These peers get no goodbye. Their next check finds a node that has restarted without seeds.
    this.idle.closeAll();
    for (const session of [...this.#active])
      session.close('CLOSED', 'the node is closed', 'CLOSED', this.hasWithdrawn);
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
      throw new DisgoverError('BUSY', `${this.#maxSessions} sessions, all with requests in flight`);
    return session;
  }

  #start(session: Session): void {
    this.#active.add(session);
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

  #onIdleChanged(session: Session, host: SessionHost): void {
    if (session.isIdle) this.#active.delete(session);
    else {
      this.idle.delete(session);
      this.#active.add(session);
    }
    host.onIdleChanged?.(session);
  }

  #onClosed(session: Session, host: SessionHost): void {
    if (session.isProved && session.endedBy?.code === 'LINK_LOST') this.#linkLostAt = this.now();
    this.idle.delete(session);
    this.#active.delete(session);
    this.#unproved.delete(session);
    this.#forgetDial(session);
    const { peer, dialledAddress: address, dialledId: id } = session;
    if (address !== undefined) {
      forget(this.#byAddress, addressKey(address), session);
      forget(this.#visits, dialKey({ address, id }), session);
    }
    if (peer !== undefined && forget(this.#byId, peer.id, session)) this.#useAnother(peer.id);
    host.onClosed(session);
  }

  /** Makes an open session available for requests, unless the peer already has an active one. */
  #index(session: Session): void {
    const { peer, dialledAddress } = session;
    if (session.isVisit) return;
    if (isWithKnownPeer(session) && peer !== undefined) offer(this.#byId, peer.id, session);
    if (dialledAddress !== undefined) offer(this.#byAddress, addressKey(dialledAddress), session);
  }

  /** Indexes another open session with the peer. There is one if both nodes have dialled each other. */
  #useAnother(id: ContactId): void {
    if (this.#isClosed) return;
    for (const sessions of [this.#active, this.idle.all])
      for (const session of sessions) if (session.peer?.id === id && session.isOpen) this.#index(session);
  }

  #forgetDial(session: Session): void {
    const { dialledAddress: address, dialledId: id } = session;
    if (address !== undefined) forget(this.#unanswered, dialKey({ address, id }), session);
  }

  /** Whether the accepted session got a nonce that we have sent. If so, marks the dialled session and address as our own. */
  #detectSelfDial({ selfDialNonce: nonce }: Session): boolean {
    if (nonce === undefined) return false;
    for (const session of this.#active) {
      if (!session.isDialled || session.nonce === undefined || !equalBytes(session.nonce, nonce)) continue;
      session.isOurselves = true;
      // Anybody on the way can turn a dial back. That must not hide another node's address for good.
      const { dialledAddress: address, dialledId: id } = session;
      if (address !== undefined && id === undefined) this.#dialler.rememberOwn(address, 'reached');
      return true;
    }
    return false;
  }

  /**
   * Evicts an idle session, or the least recently used one without requests in flight. If all are busy, a busy one or the new
   * one closes. Otherwise peers could exceed the limit by keeping relayed requests in flight.
   */
  #makeRoomFor(newcomer: Session): void {
    if (this.size <= this.#maxSessions) return;
    const [longestIdle] = this.idle.all;
    if (longestIdle !== undefined) return longestIdle.closeIdle();
    const others = [...this.#active].filter((session) => session !== newcomer);
    const quiet = others.filter(({ pending }) => pending.size === 0);
    // Our own dial has priority over an accepted session.
    const accepted = newcomer.isDialled ? others.filter(({ isDialled }) => !isDialled) : [];
    const evicted = leastRecentlyUsed(quiet) ?? leastRecentlyUsed(accepted) ?? newcomer;
    // A quiet peer that listens is simply dialled again when it is needed.
    if (quiet.length === 0 || evicted.peer?.addresses.length === 0) this.#host.onFull?.();
    evicted.close('TOO_MANY_SESSIONS', `more than ${this.#maxSessions}`);
  }

  /** Sets one alarm for the time when the least recently used session becomes idle. */
  #watchIdle(): void {
    if (this.#idleAlarm !== undefined || this.#isClosed) return;
    const now = this.#host.now();
    let oldest = now;
    for (const { lastUsedAt } of this.#active) if (lastUsedAt < oldest) oldest = lastUsedAt;
    // An idle session with requests in flight is checked again later.
    const at = Math.max(oldest + limits.idleMs, now + IDLE_CHECK_MS);
    this.#idleAlarm = this.#host.alarms.at(at, () => {
      this.#idleAlarm = undefined;
      this.#checkUnused();
      if (this.size > 0) this.#watchIdle();
    });
  }

  #checkUnused(): void {
    const now = this.#host.now();
    for (const session of this.#active) {
      const unusedMs = now - session.lastUsedAt;
      if (unusedMs < limits.idleMs) continue;
      if (session.pending.size === 0) this.#keepOrClose(session);
      // Relayed requests must not keep a silent session open for ever.
      else if (unusedMs >= 2 * limits.idleMs) session.closeIdle();
    }
    this.idle.closeExpired();
  }

  /** Two nodes need only one idle session. Its dialler closes a spare one, and a new one replaces an earlier one. */
  #keepOrClose(session: Session): void {
    const id = session.peer?.id as ContactId;
    const isUsed = this.#byId.get(id) === session;
    const isNew = !session.hasBeenIdle;
    if ((session.isDialled && !isUsed) || !this.idle.keep(session)) return session.closeIdle();
    if (!isNew || !isUsed || !session.isOpen) return;
    for (const other of this.idle.all)
      if (other.peer?.id === id && other !== session && isWithKnownPeer(other)) other.closeIdle();
  }
}

/** A peer that dialled us, or that we dialled only by address, may claim the id of another node. */
function isWithKnownPeer({ isAddressProved, dialledId }: Session): boolean {
  return isAddressProved || dialledId !== undefined;
}

function leastRecentlyUsed(sessions: readonly Session[]): Session | undefined {
  let oldest = sessions[0];
  for (const session of sessions)
    if (oldest !== undefined && session.lastUsedAt < oldest.lastUsedAt) oldest = session;
  return oldest;
}

/** Whether peer and contact share a direct address, or both have none. Relays change, so they are ignored. */
function isSameProcess({ peer, dialledAddress }: Session, contact: EncodedContact): boolean {
  if (peer === contact) return true;
  const named = addressesOf(peer as EncodedContact);
  const wanted = addressesOf(contact);
  const keys = [...named, ...(dialledAddress ? [dialledAddress] : [])].map(addressKey);
  if (wanted.length === 0) return named.length === 0;
  return wanted.some((address) => keys.includes(addressKey(address)));
}

function dialKey({ address, id }: Dialled): string {
  return `${id ?? ''} ${addressKey(address)}`;
}

/** Sets the entry, unless it is an active session. */
function offer<Key>(index: LazyMap<Key, Session>, key: Key, session: Session): void {
  if (index.get(key)?.isIdle !== false) index.set(key, session);
}

/** Removes the entry if it is this session. Returns whether it was. */
function forget<Key>(index: LazyMap<Key, Session>, key: Key, session: Session): boolean {
  return index.get(key) === session && index.delete(key);
}
