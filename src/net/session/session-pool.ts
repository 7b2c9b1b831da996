// Dial or reuse: requests to a peer share one session, and callers that dial it at the same time share one dial.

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
import { addressesOf, addressKey } from '../../base/wire/addresses.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import type { DialTarget } from './dial-policy.js';
import { Dialler, type DialRulings } from './dialler.js';
import { GuardedLink } from './guarded-link.js';
import type { RoundTrip } from './round-trip.js';
import { type Dialled, Session, type SessionHost } from './session.js';

/** The least time between two looks for idle sessions: one may live so much longer. */
const IDLE_CHECK_MS = 5_000;

export class SessionPool {
  readonly #host: SessionHost;
  readonly #dialler: Dialler;
  // Every session, also those not open yet. Bounded by limits.sessions: beyond it one goes, see #makeRoomFor.
  readonly #sessions = new Set<Session>();
  // Accepted sessions whose peer has not proved its id yet. Bounded by limits.unprovedSessions.
  readonly #strangers = new Set<Session>();
  // The session that is used for a peer whose id is known. Bounded by limits.sessions.
  readonly #byId = new LazyMap<ContactId, Session>();
  // The same by the address that was dialled, for targets whose id is not known: the host of an entity. The address that a peer names
  // itself is not enough: it would receive requests for the node at that address. Bounded as above.
  readonly #byAddress = new LazyMap<string, Session>();
  // Dialled sessions whose peer has not answered yet, by the id and the address that were dialled. Only requests to the same id at the
  // same address share them: another node may answer there, or none. Bounded as above.
  readonly #unanswered = new LazyMap<string, Session>();
  // Dialled visits, by the id and the address that were dialled. They are in none of the three maps above. Bounded likewise.
  readonly #visits = new LazyMap<string, Session>();
  #idleAlarm: Alarm | undefined;
  #isClosed = false;

  constructor(transports: readonly Transport[], host: SessionHost, policy?: DialRulings) {
    const { now, alarms, handshake, admit, extensions, roundTrip } = host;
    this.#host = {
      now,
      alarms,
      handshake,
      admit,
      extensions,
      roundTrip,
      mayConnect: (remote) => host.mayConnect?.(remote) !== false,
      onOpen: (session) => this.#onOpen(session, host),
      onMember: (session) => host.onMember(session),
      onFrame: (session, frame) => host.onFrame(session, frame),
      onRefused: (session, refusal) => host.onRefused(session, refusal),
      onClosed: (session) => this.#onClosed(session, host),
      onFault: (fault) => host.onFault(fault),
    };
    this.#dialler = new Dialler({
      transports,
      alarms: host.alarms,
      policy,
      onFault: this.#host.onFault,
      start: (link, dialled) => this.#startDialled(link, dialled),
    });
  }

  now(): number {
    return this.#host.now();
  }

  get size(): number {
    return this.#sessions.size;
  }

  /** Sessions with known peers. */
  *open(): Iterable<Session> {
    for (const session of this.#sessions) if (session.isOpen) yield session;
  }

  /** The session to use for a peer, if there is one. */
  get(target: DialTarget): Session | undefined {
    const id = target instanceof EncodedContact ? target.id : undefined;
    const known = id && this.#byId.get(id);
    if (known !== undefined || (id !== undefined && this.#unanswered.size === 0)) return known;
    for (const address of addressesOf(target)) {
      const there = id === undefined ? this.#byAddress.get(addressKey(address)) : undefined;
      const session = there ?? this.#unanswered.get(dialKey({ address, id }));
      if (session !== undefined) return session;
    }
    return undefined;
  }

  /** A visit to the target, if there is one. */
  visitTo(target: DialTarget): Session | undefined {
    if (this.#visits.size === 0) return undefined;
    const id = target instanceof EncodedContact ? target.id : undefined;
    for (const address of addressesOf(target)) {
      const session = this.#visits.get(dialKey({ address, id }));
      if (session !== undefined) return session;
    }
    return undefined;
  }

  /**
   * As `get`, or else a session that the peer has opened: the way to a node that nobody can dial. A peer that
   * names other addresses than the contact is another process with its id.
   */
  withProcess(contact: EncodedContact): Session | undefined {
    const known = this.get(contact);
    if (known !== undefined && (known.peer === undefined || isSameProcess(known, contact))) return known;
    for (const session of this.open())
      if (session.peer?.id === contact.id && !session.isVisit && isSameProcess(session, contact))
        return session;
    return undefined;
  }

  /** The same for a request that must lead to an address of the contact: a session that its node has opened shows nothing of that. */
  getAt({ id, addresses }: EncodedContact): Session | undefined {
    for (const address of addresses) {
      const session =
        this.#byAddress.get(addressKey(address)) ?? this.#unanswered.get(dialKey({ address, id }));
      if (session !== undefined) return session;
    }
    return undefined;
  }

  /** How the peer usually answers, where it has; else how all of them together do. */
  roundTripOf(id: ContactId): RoundTrip {
    const known = this.#byId.get(id)?.roundTrip;
    return known?.ms === undefined ? this.#host.roundTrip : known;
  }

  /** A link that the transport of that name accepted. */
  accept(accepted: Link, type: string): void {
    const link = new GuardedLink(accepted, this.#host.onFault);
    if (this.#isClosed) return link.close();
    if (this.#strangers.size >= limits.unprovedSessions) {
      const evicted = oldestOfMost([...this.#strangers], ({ remote }) => hostOfEndpoint(remote));
      evicted?.close('TOO_MANY_SESSIONS', `more than ${limits.unprovedSessions} unfinished handshakes`);
    }
    const session = new Session(link, type, this.#host);
    if (this.#host.mayConnect?.(link.remote) === false)
      return session.close('RATE_LIMITED', 'too many connections');
    this.#strangers.add(session);
    this.#start(session);
  }

  /**
   * Opens a session, which all callers share that dial the same target meanwhile. HELLO has left when it resolves, its answer may not have
   * come: a first request travels with it, and fails with the code of the refusal if another node answers. `mostMs`: how long the link
   * may take, default limits.handshakeMs. `isVisit`: as in `Session`.
   * @throws DisgoverError `ERR_NO_TRANSPORT_FOR`, `ERR_DIAL_FAILED`, `ERR_SELF_CONNECT`, `ERR_BUSY`, `ERR_CLOSED`, what the
   * transport says of the address; or the signal's reason.
   */
  async dial(target: DialTarget, signal?: Abortable, mostMs?: number, isVisit = false): Promise<Session> {
    if (mostMs === undefined) return this.#dialler.dial(target, signal, isVisit);
    const reason = () => new DisgoverError('DIAL_FAILED', `no link in ${mostMs} ms`);
    return withTimeout({ timers: this.#host.alarms, ms: mostMs, signal, reason }, (scope) =>
      this.#dialler.dial(target, scope, isVisit),
    );
  }

  /** The address is our own: it is not dialled. */
  rememberOwn(address: TransportInfo): void {
    this.#dialler.rememberOwn(address);
  }

  /** Ends every session and every dial. */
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
    // No fault of the peer.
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
    this.#strangers.delete(session);
    host.onOpen(session);
    this.#index(session);
    this.#forgetDial(session);
  }

  #onClosed(session: Session, host: SessionHost): void {
    this.#sessions.delete(session);
    this.#strangers.delete(session);
    this.#forgetDial(session);
    const { peer, dialledAddress: address, dialledId: id } = session;
    if (peer !== undefined && forget(this.#byId, peer.id, session)) this.#useAnother(peer.id);
    if (address !== undefined) {
      forget(this.#byAddress, addressKey(address), session);
      forget(this.#visits, dialKey({ address, id }), session);
    }
    if (session.claimedNonce !== undefined) this.#findOurselves(session.claimedNonce);
    host.onClosed(session);
  }

  /** The id of the peer is known: requests to it use this session, unless there is an earlier one. */
  #index(session: Session): void {
    const { peer, dialledId, dialledAddress, isAddressProved } = session;
    if (session.isVisit) return;
    // A peer that came by itself, or was dialled by its address alone, may claim an id that belongs elsewhere.
    const isThePeer = isAddressProved || dialledId !== undefined;
    if (isThePeer && peer !== undefined && !this.#byId.has(peer.id)) this.#byId.set(peer.id, session);
    const key = dialledAddress && addressKey(dialledAddress);
    if (key !== undefined && !this.#byAddress.has(key)) this.#byAddress.set(key, session);
  }

  /** Two nodes that have dialled each other have a second session, which saves a dial. */
  #useAnother(id: ContactId): void {
    for (const session of this.#sessions) if (session.isOpen && session.peer?.id === id) this.#index(session);
  }

  /** The dial has come to its end, in one way or another. */
  #forgetDial(session: Session): void {
    const { dialledAddress: address, dialledId: id } = session;
    if (address !== undefined) forget(this.#unanswered, dialKey({ address, id }), session);
  }

  /** An accepted link brought a HELLO of ours: the address that its other end was dialled at is our own. */
  #findOurselves(nonce: Uint8Array): void {
    for (const session of this.#sessions) {
      if (!session.isDialled || session.nonce === undefined || !equalBytes(session.nonce, nonce)) continue;
      session.isOurselves = true;
      if (session.dialledAddress !== undefined) this.#dialler.rememberOwn(session.dialledAddress);
    }
  }

  /**
   * Closes the oldest session without requests in flight, if there is one. Otherwise another goes: peers can keep requests in flight
   * through a relay, and must not lift the bound.
   */
  #makeRoomFor(newcomer: Session): void {
    if (this.#sessions.size <= limits.sessions) return;
    const others = [...this.#sessions].filter((session) => session !== newcomer);
    const unasked = others.filter(({ pending }) => pending.size === 0);
    // A dial is what we want ourselves: rather than it, one goes that came by itself.
    const accepted = newcomer.isDialled ? others.filter(({ isDialled }) => !isDialled) : [];
    const leaving = oldestOf(unasked) ?? oldestOf(accepted) ?? newcomer;
    leaving.close('TOO_MANY_SESSIONS', `more than ${limits.sessions}`);
  }

  /** One alarm for all: it rings when the session that is unused for longest may be idle. */
  #watchIdle(): void {
    if (this.#idleAlarm !== undefined || this.#isClosed) return;
    const now = this.#host.now();
    let oldest = now;
    for (const { lastUsedAt } of this.#sessions) if (lastUsedAt < oldest) oldest = lastUsedAt;
    // An idle session with requests in flight is looked at again, after their deadlines.
    const at = Math.max(oldest + limits.idleMs, now + IDLE_CHECK_MS);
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
      if (unusedMs < limits.idleMs) continue;
      // Requests that others pass on through this node must not keep a silent session open for ever.
      if (session.pending.size === 0 || unusedMs >= 2 * limits.idleMs)
        session.close('IDLE', `unused for ${unusedMs} ms`);
    }
  }
}

function oldestOf(sessions: readonly Session[]): Session | undefined {
  let oldest = sessions[0];
  for (const session of sessions)
    if (oldest !== undefined && session.lastUsedAt < oldest.lastUsedAt) oldest = session;
  return oldest;
}

/** Relays do not count, since a process changes them. */
function isSameProcess({ peer, dialledAddress }: Session, contact: EncodedContact): boolean {
  const [named, wanted] = [addressesOf(peer as EncodedContact), addressesOf(contact)];
  const keys = [...named, ...(dialledAddress ? [dialledAddress] : [])].map(addressKey);
  return wanted.length === 0
    ? named.length === 0
    : wanted.some((address) => keys.includes(addressKey(address)));
}

function dialKey({ address, id }: Dialled): string {
  return `${id ?? ''} ${addressKey(address)}`;
}

/** Whether the session stood in the index. */
function forget<Key>(index: LazyMap<Key, Session>, key: Key, session: Session): boolean {
  return index.get(key) === session && index.delete(key);
}
