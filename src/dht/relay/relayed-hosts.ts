// Runs on a relay. Maps each relayed id to the session of its host, and passes PINGs on over that session. A
// PING travels one hop only: relays are never chained.

import { Refusal } from '../../base/errors.js';
import { bytesOfContactId, type ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { relaysOf } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Question } from '../../base/wire/messages.js';
import type { HostAnswer } from '../../net/rpc/handlers/ping.js';
import type { Session } from '../../net/session/session.js';

export interface RelayedHost {
  readonly session: Session;
  readonly contact: EncodedContact;
}

export class RelayedHosts {
  readonly #ownId: ContactId;
  // The host of each relayed id. Above limits.relayedIds entries, the host with the most ids loses its oldest
  // id.
  readonly #hosts = new LazyMap<ContactId, RelayedHost>();
  // The ids of each session, oldest first. At most limits.sessions sets of limits.relayedIdsPerSession ids.
  readonly #ids = new LazyMap<Session, Set<ContactId>>();
  // The latest session of each host, even if its ids are routed to another host. At most limits.sessions.
  readonly #sessionOfHost = new LazyMap<ContactId, Session>();
  // PINGs in flight per requester. At most limits.sessions entries, each up to limits.requestsInFlightPerPeer.
  readonly #inFlight = new LazyMap<Session, number>();

  constructor(own: ContactId) {
    this.#ownId = own;
  }

  get size(): number {
    return this.#hosts.size;
  }

  get sessions(): readonly Session[] {
    return [...this.#ids.keys()];
  }

  /**
   * Whether this node is a relay for the contact: the contact names it, and the session's peer has no address of
   * its own. If so, also records the session as the route to that peer.
   */
  serves(contact: EncodedContact, session: Session): boolean {
    const peer = session.peer as EncodedContact;
    const hasOwnAddress = peer.contact.transport !== undefined;
    if (hasOwnAddress || !relaysOf(contact).some(({ via }) => via === this.#ownId)) return false;
    if (session.endedBy === undefined) this.#sessionOfHost.set(peer.id, session);
    return true;
  }

  /** Routes the id to the session if this relay serves the contact. The latest host of an id wins. */
  add(contact: EncodedContact, session: Session): void {
    const { id } = contact;
    if (!this.serves(contact, session)) return void this.remove(id, session);
    const ids = this.#ids.get(session) ?? new Set();
    if (!ids.has(id) && ids.size >= limits.relayedIdsPerSession) return;
    if (!ids.has(id)) this.#dropRoute(id);
    this.#ids.set(session, ids.add(id));
    this.#hosts.set(id, { session, contact });
    if (this.#hosts.size > limits.relayedIds) this.#evictFromLargestHost();
  }

  get(id: ContactId): RelayedHost | undefined {
    return this.#hosts.get(id);
  }

  /** Removes the route of a withdrawn id. Returns false if the id is not routed to this session. */
  remove(id: ContactId, session: Session): boolean {
    if (this.#hosts.get(id)?.session !== session) return false;
    this.#dropRoute(id);
    return true;
  }

  /** Removes the routes of a session that has ended. */
  forget(session: Session): void {
    for (const id of this.#ids.get(session) ?? []) this.#hosts.delete(id);
    this.#ids.delete(session);
    if (session.peer && this.#sessionOfHost.get(session.peer.id) === session)
      this.#sessionOfHost.delete(session.peer.id);
  }

  /**
   * Passes a PING on to the host that `question` names, or else to the host of the id. Returns `undefined` if
   * that host is not connected or is the requester, and a Refusal if too many PINGs are in flight. Resolves to an
   * empty response if the host is unresponsive. `asker` is the requester's session, and is absent if this node
   * itself asks.
   */
  ping(id: ContactId, asker?: Session, question?: Question): Promise<HostAnswer> | Refusal | undefined {
    const host =
      question?.host === undefined ? this.#hosts.get(id)?.session : this.#sessionOfHost.get(question.host);
    if (host === undefined || host === asker) return undefined;
    const isAskerAtLimit = asker && (this.#inFlight.get(asker) ?? 0) >= limits.requestsInFlightPerPeer;
    if (isAskerAtLimit || host.pending.size >= limits.requestsInFlightPerPeer)
      return new Refusal('RATE_LIMITED', 'relayed PINGs');
    return this.#ask(host, id, asker, question);
  }

  /** Sends the PING over the host's session. Resolves to an empty answer if that fails. */
  async #ask(host: Session, id: ContactId, asker?: Session, question?: Question): Promise<HostAnswer> {
    if (asker !== undefined) this.#countInFlight(asker, 1);
    try {
      const makePing = (requestId: number) =>
        ({ type: 'ping', requestId, id: bytesOfContactId(id), question }) as const;
      const { contact, confirmation } = await host.pending.request(makePing, 'pong', {});
      // Take the host's id from the session, which has proved it, and not from the response.
      return {
        ...(contact?.id === id && { contact }),
        ...(confirmation && { confirmation: { ...confirmation, host: host.peer?.id } }),
      };
    } catch {
      return {}; // a timeout, an ERROR and a closed session look the same to the asker
    } finally {
      if (asker !== undefined) this.#countInFlight(asker, -1);
    }
  }

  #countInFlight(asker: Session, change: 1 | -1): void {
    const count = (this.#inFlight.get(asker) ?? 0) + change;
    if (count > 0) this.#inFlight.set(asker, count);
    else this.#inFlight.delete(asker);
  }

  #dropRoute(id: ContactId): void {
    const session = this.#hosts.get(id)?.session;
    if (session === undefined) return;
    this.#hosts.delete(id);
    const ids = this.#ids.get(session);
    ids?.delete(id);
    if (ids?.size === 0) this.#ids.delete(session);
  }

  /** Evicts from the host with the most ids, so that one large host cannot push out the others. */
  #evictFromLargestHost(): void {
    let largest = new Set<ContactId>();
    for (const ids of this.#ids.values()) if (ids.size > largest.size) largest = ids;
    const [oldest] = largest;
    if (oldest !== undefined) this.#dropRoute(oldest);
  }
}
