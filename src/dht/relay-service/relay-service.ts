// The services of a relay: it passes PINGs on to hosts that cannot be dialled, forwards their announces, and
// runs finds for nodes that have fewer transports.

import { Refusal } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Exact } from '../../base/wire/messages.js';
import { reachOf } from '../../base/wire/reach.js';
import { findNodeOf } from '../../net/rpc/client.js';
import type { Session } from '../../net/session/session.js';
import { exactOf } from '../confirm/wire-copies.js';
import type { Arbitration } from '../contacts/arbitrate.js';
import type { NodeDeps } from '../deps.js';
import { announceFor, withdraw } from '../registrar/publish/announce.js';
import { RelayedHosts } from '../relay/relayed-hosts.js';
import { times } from '../times.js';
import { FindsForOthers } from './finds-for-others.js';
import { Forwarder } from './forwarder.js';

export type RelayServiceDeps = Pick<
  NodeDeps,
  'options' | 'self' | 'alarms' | 'arbitration' | 'contacts' | 'routing' | 'lookupRunner' | 'finder'
>;

export class RelayService {
  readonly hosts: RelayedHosts;
  readonly #forwarder: Forwarder;
  readonly finds: FindsForOthers<Exact>;
  readonly #arbitration: Arbitration;
  readonly #alarms: RelayServiceDeps['alarms'];

  constructor(deps: RelayServiceDeps) {
    const { alarms, arbitration, self } = deps;
    const { runtime } = deps.options;
    this.#arbitration = arbitration;
    this.#alarms = alarms;
    this.hosts = new RelayedHosts(self.contact.id);
    this.finds = new FindsForOthers(async (id, { maxAgeMs, alive }, signal) => {
      const now = runtime.now();
      // A very high `maxAgeMs` would let the find return a cached contact of any age, so bypass the cache then.
      const fresh = maxAgeMs > limits.cacheMs;
      const asked = { maxAgeMs, fresh, alive, signal, timeoutMs: limits.onBehalfMs, onBehalf: false };
      const value = await deps.finder.valueOf(id, asked);
      return value && exactOf(value, now);
    });
    this.#forwarder = new Forwarder({
      now: () => runtime.now(),
      alarms,
      randomBytes: (count) => runtime.randomBytes(count),
      isBeyond: (host) => deps.routing.hasNodeOutside(reachOf(host)),
      announce: (contact, host) => announceFor(contact, host, deps),
      withdraw: (contact, host) => withdraw(contact, deps, {}, host),
    });
  }

  /** Whether a connected host has announced exactly this contact and has not withdrawn it. */
  isRelayed(contact: EncodedContact): boolean {
    return this.hosts.get(contact.id)?.contact.equals(contact) === true;
  }

  /**
   * Handles an accepted announce. If the contact names this relay, the announce is forwarded, and PINGs for the
   * id are routed to the session. But another host with a better contact keeps the route if it still responds.
   */
  handleAnnounce(contact: EncodedContact, session: Session): void {
    if (this.hosts.serves(contact, session)) this.#forwarder.add('announced', contact, session);
    const host = this.hosts.get(contact.id);
    const hasOtherHost = host !== undefined && host.session.peer?.id !== session.peer?.id;
    if (hasOtherHost && this.#arbitration.decide(host.contact, contact) === host.contact)
      void this.#rerouteIfHostIsSilent(contact, session);
    else this.hosts.add(contact, session);
  }

  /** Removes the id's route to the session, and forwards the withdrawal if this node is a relay for the contact. */
  handleWithdrawal(contact: EncodedContact, session: Session): void {
    const wasRouted = this.hosts.remove(contact.id, session);
    if (wasRouted || this.hosts.serves(contact, session)) this.#forwarder.add('withdrawn', contact, session);
  }

  /** Drops the routes, queued announces and running finds of a session that has ended. */
  forget(session: Session): void {
    for (const service of [this.hosts, this.#forwarder, this.finds]) service.forget(session);
  }

  /**
   * Tells the hosts that this relay is closing. Each host responds once it is reachable through other relays.
   * Resolves when all have responded, or after times.closeSilenceMs, and never rejects. Returns `undefined` if
   * there are no hosts.
   */
  dismissHosts(): Promise<unknown> | undefined {
    const answers = this.hosts.sessions.map(({ peer, pending }) => {
      const query = { target: { id: (peer as EncodedContact).idBytes }, closing: { withdrawsAll: false } };
      return pending.request((requestId) => ({ ...findNodeOf(query), requestId }), 'nodes', {
        extraMs: times.closeSilenceMs,
      });
    });
    return answers.length === 0
      ? undefined
      : Promise.race([Promise.allSettled(answers), this.#alarms.sleep(times.closeSilenceMs)]);
  }

  sizes() {
    const { size: waiting, hosts, shares } = this.#forwarder;
    return { finds: this.finds.size, relayed: this.hosts.size, onward: { waiting, hosts, shares } };
  }

  close(): void {
    this.#forwarder.close();
  }

  /**
   * Called when a second host announces a relayed id, and the arbiter prefers the first host's contact. Routes
   * the id to the second host only if the first no longer answers a ping with its contact.
   */
  async #rerouteIfHostIsSilent(contact: EncodedContact, session: Session): Promise<void> {
    const answer = await this.hosts.ping(contact.id);
    const isSilent = !(answer instanceof Refusal) && answer?.contact === undefined;
    if (isSilent && session.endedBy === undefined) this.hosts.add(contact, session);
  }
}
