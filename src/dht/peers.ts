// Tells the parts that keep nodes what sessions and requests show: which nodes were met, which have answered and which have not. Makes the
// requests that serve no other purpose.

import type { Fallback } from '../base/contracts/bootstrap-source.js';
import type { TransportInfo } from '../base/contracts/transport.js';
import { DisgoverError, Refusal } from '../base/errors.js';
import type { ContactId } from '../base/id/contact-id.js';
import type { Key } from '../base/id/key.js';
import { limits } from '../base/limits.js';
import type { Alarms } from '../base/runtime/alarms.js';
import { haveSameAddresses } from '../base/wire/addresses.js';
import { EncodedContact } from '../base/wire/contact-codec.js';
import type { FindNode, Nodes, Pong } from '../base/wire/messages.js';
import type { RpcClient } from '../net/rpc/client.js';
import type { DialTarget } from '../net/session/dial-policy.js';
import { type DialPolicy, wasNotDialled } from '../net/session/dial-policy.js';
import type { RateLimiter } from '../net/session/rate-limiter.js';
import type { Session } from '../net/session/session.js';
import type { SessionPool } from '../net/session/session-pool.js';
import { Arrivals } from './arrivals.js';
import type { SeedAnswer } from './bootstrap/join.js';
import type { LookupRunner } from './lookup/lookup-runner.js';
import type { ResolvedOptions } from './options.js';
import type { OwnNode } from './own-node.js';
import type { Bridges } from './relay/bridges.js';
import { isBridging } from './routing/reach.js';
import type { Routing } from './routing/routing.js';

/** What keeps the table in order asks once and again in a quarter of an hour: its sessions would only stand about. */
const UPKEEP = Object.freeze({ once: true });

/** The neighbours of this part in the node. Its constructor may use only those that `Engine` makes earlier. */
export interface PeersParts {
  readonly options: ResolvedOptions;
  readonly self: OwnNode;
  readonly alarms: Alarms;
  readonly dialPolicy: DialPolicy;
  readonly rateLimiter: RateLimiter;
  readonly pool: SessionPool;
  readonly client: RpcClient;
  readonly routing: Routing;
  readonly bridges: Bridges;
  readonly lookupRunner: LookupRunner;
}

export class Peers {
  readonly #parts: PeersParts;
  /** Sessions on which this node was a guest. Their peers enter the table again when they answer. */
  readonly #turnedAway = new WeakSet<Session>();
  readonly #arrivals: Arrivals;

  constructor(parts: PeersParts) {
    this.#parts = parts;
    this.#arrivals = new Arrivals({ alarms: parts.alarms, checks: () => parts.routing.settled() });
  }

  /** A dialling node is known now. A dialled one may yet refuse us: it counts once it has answered. */
  onSession(session: Session): void {
    if (!session.isDialled) this.#met(session);
    this.#arrivals.end(session);
  }

  /** Resolves when what the request asks can be answered. `undefined` where that is now. */
  ready(request: FindNode, session: Session): Promise<void> | undefined {
    const { routing, options } = this.#parts;
    // A node that knows k others has enough to name.
    return routing.size < options.k ? this.#arrivals.ready(request, session) : undefined;
  }

  onSessionClosed(session: Session): void {
    this.#arrivals.end(session);
    const { isProved, endedBy } = session;
    if (session.isGoodbye) this.#left(session);
    // A node that ends a session, or closes, says so: this one was killed, or the way to it is gone.
    else if (isProved && endedBy?.code === 'LINK_LOST')
      this.#parts.routing.doubt(session.peer as EncodedContact);
  }

  onAnswered(target: DialTarget, session: Session): void {
    const isFirst = this.#turnedAway.delete(session) || (session.isDialled && !session.hasAnswered);
    if (session.isProved && !session.isGuest && isFirst) {
      session.hasAnswered = true;
      this.#met(session);
    }
    if (target instanceof EncodedContact) this.#parts.routing.answered(target);
  }

  onFailed(target: DialTarget, fault: DisgoverError, askedAt: number): void {
    const session = fault.code === 'ERR_GUEST' ? this.#parts.pool.get(target) : undefined;
    if (session !== undefined) this.#turnedAway.add(session);
    if (!(target instanceof EncodedContact)) return;
    const { bridges, routing } = this.#parts;
    bridges.failed(target.id);
    // Nobody was asked, so nobody has failed.
    if (wasNotDialled(fault)) routing.denied(target);
    else routing.failed(target.id, target, askedAt);
  }

  /** A peer without a key that has not answered at its address may say goodbye for another node: then that node is asked. */
  #left({ peer, hasProvedKey, reachedAt }: Session): void {
    const { routing } = this.#parts;
    const contact = peer as EncodedContact;
    if (hasProvedKey || reachedAt.length > 0) routing.left(contact);
    else routing.doubt(contact);
  }

  #met(session: Session): void {
    if (session.isVisit) return;
    const { routing, dialPolicy, bridges, self } = this.#parts;
    const peer = session.peer as EncodedContact;
    // A link shows the host that has dialled, not that the peer answers there: a claim does not move an id that is known elsewhere.
    const isElsewhere = !session.isDialled && routing.isElsewhere(peer);
    if (isElsewhere) session.isAddressProved = false;
    if (isElsewhere || session.reachedAt.length === 0) {
      if (session.isDialled || isBridging(self.transportNames, peer))
        routing.verify(peer, session.isAddressProved);
      else if (session.isAddressProved || this.#parts.rateLimiter.mayClaim(session))
        routing.called(peer, session.isAddressProved, this.#isBeingAsked(peer));
      return;
    }
    // Its newer word of itself takes the place of what the application has named.
    if (dialPolicy.isGiven(peer)) dialPolicy.trust(peer);
    routing.addAt(peer, session.reachedAt);
    bridges.met(peer);
  }

  /** Whether this node has dialled the peer at its address, and waits for the first answer: the peer may call for the same reason. */
  #isBeingAsked(peer: EncodedContact): boolean {
    const session = this.#parts.pool.getAt(peer);
    return session !== undefined && !session.hasAnswered && session.pending.size > 0;
  }

  /** The nodes that a walk asks first: the closest of our table, for each transport. */
  start(target: Key, count: number): readonly EncodedContact[] {
    const { options, routing } = this.#parts;
    const { transports } = options;
    if (transports.length === 1) return routing.start(target, count);
    return transports.flatMap(({ name }) => routing.start(target, count, new Set([name])));
  }

  /** Asks a node of the table whether it is there. Resolves to what it says of itself. @throws as a request. */
  async ping(contact: EncodedContact): Promise<EncodedContact> {
    return wordOf(contact, await this.#parts.client.ping(contact, contact.idBytes, UPKEEP));
  }

  /**
   * Asks whether the contact's id answers at the contact's address, over a link of its own. Resolves to what the node says of itself.
   * @throws as a request; `ERR_ID_MISMATCH`.
   */
  async pingAddress(contact: EncodedContact): Promise<EncodedContact> {
    const { dialPolicy, client, routing } = this.#parts;
    const isGiven = dialPolicy.isGiven(contact);
    const pong = checkId(contact, await client.pingAt(contact));
    // The table may have the node by its own word: it is dialled there all the same.
    const known = routing.known(contact);
    if (isGiven && known !== undefined && haveSameAddresses(known, contact)) dialPolicy.trust(known);
    return wordOf(contact, pong);
  }

  /** Asks for the contact's id at one of its addresses. @throws as `pingAddress`. */
  async pingAt(address: TransportInfo, contact: EncodedContact): Promise<void> {
    checkId(contact, await this.#parts.client.ping([address], contact.idBytes, UPKEEP));
  }

  /** The nodes that a node names, for the table. @throws as a request. */
  findNode(contact: EncodedContact, target: Key): Promise<readonly EncodedContact[]> {
    const { client, routing, options } = this.#parts;
    // Of a few nodes, the same are asked again and again.
    const once = routing.size >= options.k;
    return client.findNode(contact, { target: { key: target } }, { once }, ({ contacts }) => {
      this.#meetBridges(contacts);
      return contacts;
    });
  }

  /**
   * The nodes that the seed names. A seed that was dialled by a name, or at a mapped port, is known once it has answered at the address in its
   * contact. @throws as `pingAddress`.
   */
  async askSeed(seed: DialTarget, fallback?: Fallback): Promise<SeedAnswer> {
    const { self, dialPolicy, client } = this.#parts;
    dialPolicy.trust(seed);
    if (fallback !== undefined && seed instanceof EncodedContact) {
      const isOurs = await fallback.accepts((tag, bytes) =>
        client.askExtension(seed, tag, bytes, { visit: true }),
      );
      if (!isOurs) throw new DisgoverError('CLUSTER_MISMATCH', 'the node has joined another cluster');
    }
    const query = { target: { key: self.contact.key } };
    const read = ({ contacts }: Nodes, session: Session) => ({ named: contacts, session });
    const { named, session } = await client.findNode(seed, query, {}, read);
    const peer = session.peer as EncodedContact;
    // Or else it is nobody to start from: another seed may be.
    if (session.reachedAt.length === 0) await this.pingAddress(peer);
    return { id: peer.id, named };
  }

  /** The peer of the open session at an address. */
  idAt(target: DialTarget): ContactId | undefined {
    const session = this.#parts.pool.get(target);
    return session?.isProved ? session.peer?.id : undefined;
  }

  /**
   * Our neighbours learn of us, and we of them. `named`: by a seed, which need not be asked again for it. `isJoining`: we hold nothing yet.
   * Does not reject.
   */
  async selfLookup(named: readonly EncodedContact[], isJoining: boolean): Promise<void> {
    const { self, options, lookupRunner } = this.#parts;
    const { key } = self.contact;
    const eligible = named.filter((contact) => lookupRunner.isEligible(contact));
    const start = [...eligible, ...this.start(key, options.k)];
    try {
      // These sessions stay until they are idle: a node that closes soon says goodbye over them.
      await lookupRunner.run({ target: { key }, isJoining }, { start, burst: true }, (step) => {
        if (step.type === 'answered') this.#meetBridges(step.nodes.contacts);
        return false;
      });
    } catch {
      // Nobody was there, or we are closing: the table is what it is.
    }
  }

  /** The table need not have a place for nodes that speak what we do not: a few are met all the same, for finds beyond our reach. */
  #meetBridges(named: readonly EncodedContact[]): void {
    const { self, bridges, routing } = this.#parts;
    for (const contact of named) {
      if (bridges.size >= limits.onBehalfAsked) return;
      if (isBridging(self.transportNames, contact) && !routing.isQuarantined(contact.id, contact))
        routing.verify(contact);
    }
  }
}

function checkId({ id }: EncodedContact, pong: Pong): Pong {
  if (pong.contact?.id === id) return pong;
  throw new DisgoverError('ID_MISMATCH', 'another node answers there');
}

/** The node's own contact as its PONG has it; the contact that was asked where that names another address, which is only a claim. */
function wordOf(asked: EncodedContact, { contact }: Pong): EncodedContact {
  const isWord =
    contact?.id === asked.id && !(contact.parse() instanceof Refusal) && haveSameAddresses(contact, asked);
  return isWord ? contact : asked;
}
