// At a relay: which session leads to the host of an id, and PINGs that are passed on over it. One step and no further: a host
// that announces over a session of its own is asked there, and nobody else.

import { Refusal } from '../../base/errors.js';
import { bytesOfContactId, type ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { relaysOf } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Session } from '../../net/session/session.js';

/** The host of an id, and what it has announced. */
export interface RelayedHost {
  readonly session: Session;
  readonly contact: EncodedContact;
}

export class RelayedHosts {
  readonly #own: ContactId;
  // Bounded by limits.relayedIds: beyond it the session that has most gives up its oldest.
  readonly #hosts = new LazyMap<ContactId, RelayedHost>();
  // The ids of each session, in the order in which they came. Bounded by limits.sessions and limits.relayedIdsPerSession.
  readonly #ids = new LazyMap<Session, Set<ContactId>>();
  // How many PINGs of each asker are being passed on. Bounded by limits.sessions, each by limits.requestsInFlightPerPeer.
  readonly #inFlight = new LazyMap<Session, number>();

  constructor(own: ContactId) {
    this.#own = own;
  }

  get size(): number {
    return this.#hosts.size;
  }

  /**
   * The contact has been announced over the session. Where it names this node as a relay, and its host has no address of its own, the id is
   * asked for over the session from now on: the latest host of an id counts. Returns whether that is so.
   */
  add(contact: EncodedContact, session: Session): boolean {
    const { id } = contact;
    const isDialled = session.peer?.contact.transport !== undefined;
    if (isDialled || !relaysOf(contact).some(({ via }) => via === this.#own)) {
      this.remove(id, session);
      return false;
    }
    const ids = this.#ids.get(session) ?? new Set();
    if (!ids.has(id) && ids.size >= limits.relayedIdsPerSession) return false;
    if (!ids.has(id)) this.#drop(id);
    this.#ids.set(session, ids.add(id));
    this.#hosts.set(id, { session, contact });
    if (this.#hosts.size > limits.relayedIds) this.#dropOne();
    return true;
  }

  get(id: ContactId): RelayedHost | undefined {
    return this.#hosts.get(id);
  }

  /** The host has withdrawn the contact. Returns false, and changes nothing, where the id is asked for over another session. */
  remove(id: ContactId, session: Session): boolean {
    if (this.#hosts.get(id)?.session !== session) return false;
    this.#drop(id);
    return true;
  }

  /** The session has ended. */
  forget(session: Session): void {
    for (const id of this.#ids.get(session) ?? []) this.#hosts.delete(id);
    this.#ids.delete(session);
  }

  /**
   * Asks the host. Resolves to its contact, or to nothing where the host does not have the id, does not answer, is gone, or is the asker.
   * `asker`: the session that the PING came over, absent where this node asks for itself. A Refusal where it asks for too much.
   */
  ping(id: ContactId, asker?: Session): Promise<EncodedContact | undefined> | Refusal | undefined {
    const host = this.#hosts.get(id)?.session;
    if (host === undefined || host === asker) return undefined;
    const isTooMuch = asker !== undefined && this.#inFlightOf(asker) >= limits.requestsInFlightPerPeer;
    if (isTooMuch || host.pending.size >= limits.requestsInFlightPerPeer)
      return new Refusal('RATE_LIMITED', 'PINGs to be passed on');
    return this.#ask(host, id, asker);
  }

  async #ask(host: Session, id: ContactId, asker: Session | undefined): Promise<EncodedContact | undefined> {
    if (asker !== undefined) this.#inFlight.set(asker, this.#inFlightOf(asker) + 1);
    try {
      const make = (requestId: number) => ({ type: 'ping', requestId, id: bytesOfContactId(id) }) as const;
      const { contact } = await host.pending.request(make, 'pong', {});
      return contact?.id === id ? contact : undefined;
    } catch {
      return undefined; // no answer, an ERROR, the end of the session: to the asker all the same
    } finally {
      if (asker !== undefined) this.#answered(asker);
    }
  }

  #inFlightOf(asker: Session): number {
    return this.#inFlight.get(asker) ?? 0;
  }

  #answered(asker: Session): void {
    const left = this.#inFlightOf(asker) - 1;
    if (left > 0) this.#inFlight.set(asker, left);
    else this.#inFlight.delete(asker);
  }

  #drop(id: ContactId): void {
    const session = this.#hosts.get(id)?.session;
    if (session === undefined) return;
    this.#hosts.delete(id);
    const ids = this.#ids.get(session);
    ids?.delete(id);
    if (ids?.size === 0) this.#ids.delete(session);
  }

  /** Takes the oldest id of the host that has most: a host with many ids does not push out those of others. */
  #dropOne(): void {
    let largest = new Set<ContactId>();
    for (const ids of this.#ids.values()) if (ids.size > largest.size) largest = ids;
    const [oldest] = largest;
    if (oldest !== undefined) this.#drop(oldest);
  }
}
