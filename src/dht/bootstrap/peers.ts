// Connects the network layer to the routing table. It reports which peers were met, answered or failed, and
// sends the requests that maintain the table and join the group.

import type { Fallback } from '../../base/contracts/bootstrap-source.js';
import type { TransportInfo } from '../../base/contracts/transport.js';
import { DisgoverError, Refusal } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { compareDistance } from '../../base/id/distance.js';
import type { Key } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import type { FindNode, Nodes, Pong } from '../../base/wire/messages.js';
import { isBridging } from '../../base/wire/reach.js';
import type { RpcClient } from '../../net/rpc/client.js';
import { type DialPolicy, type DialTarget, wasNotDialled } from '../../net/session/dial-policy.js';
import type { RateLimiter } from '../../net/session/rate-limiter.js';
import type { Session } from '../../net/session/session.js';
import type { SessionPool } from '../../net/session/session-pool.js';
import type { Share } from '../holder/share.js';
import type { LookupRunner } from '../lookup/lookup-runner.js';
import type { QueryStep } from '../lookup/run-lookup.js';
import type { ResolvedOptions } from '../options.js';
import type { OwnNode } from '../own-node.js';
import type { Bridges } from '../relay/bridges.js';
import type { Routing } from '../routing/routing.js';
import { ConcurrentJoins, type ConcurrentJoinsDeps } from './concurrent-joins.js';
import type { SeedAnswer } from './join.js';

/**
 * Request options that close the session after the reply: maintenance asks a node only every 15 minutes or
 * so.
 */
const MAINTENANCE = Object.freeze({ once: true });

/**
 * A peer adds us to its routing table only after dialling us back. We assume that this takes at most this
 * many times as long as our request to the peer.
 */
const DIAL_BACK_FACTOR = 1.5;

/** A node that knows fewer nodes than this may be in an isolated subgroup, so it keeps asking its seeds for more. */
const ISLAND_NODES = 20;

export interface PeersDeps extends ConcurrentJoinsDeps {
  readonly options: ResolvedOptions;
  readonly self: OwnNode;
  readonly dialPolicy: DialPolicy;
  readonly rateLimiter: RateLimiter;
  readonly pool: SessionPool;
  readonly client: RpcClient;
  readonly routing: Routing;
  readonly bridges: Bridges;
  readonly lookupRunner: LookupRunner;
  readonly handoff: {
    readonly share: Pick<Share, 'onSeed' | 'begin' | 'finish'>;
    readonly shareSender: { sendAgain(session: Session): void };
  };
  readonly selfLookup: { readonly listedBySeeds: readonly EncodedContact[] };
}

export class Peers {
  readonly #deps: PeersDeps;
  readonly #concurrentJoins: ConcurrentJoins;
  // The sessions over which a peer has said that it is joining: at most limits.sessions.
  readonly #joiners = new LazyMap<Session, ContactId>();

  constructor(deps: PeersDeps) {
    this.#deps = deps;
    this.#concurrentJoins = new ConcurrentJoins(deps);
  }

  /**
   * Offers a peer that dialled us to the routing table. A peer that we dialled must respond first, as it may
   * refuse us.
   */
  onSession(session: Session): void {
    if (!session.isDialled) this.#offerToTable(session);
    this.#concurrentJoins.onJoinerDone(session);
  }

  /** Records a joining peer, and returns a promise if our reply to it has to wait; see `ConcurrentJoins`. */
  delayReplyToJoiner(request: FindNode, session: Session): Promise<void> | undefined {
    const { routing, options } = this.#deps;
    if (request.isJoining && !session.endedBy)
      this.#joiners.set(session, (session.peer as EncodedContact).id);
    // A reply lists k nodes. If the table has that many, there is no need to wait for other joining nodes.
    return routing.size < options.k ? this.#concurrentJoins.awaitEarlierJoiners(request, session) : undefined;
  }

  /** Whether the node has recently told us that it is joining. */
  isJoiner({ id }: EncodedContact): boolean {
    return [...this.#joiners.values()].includes(id);
  }

  /**
   * Several processes can use one key pair, as when a deploy starts new processes with the old keys. Returns
   * the contact of the last one that joined and has a verified address, or else `node`. This lets the new
   * processes meet each other before the old ones close.
   */
  latestProcessOf(node: EncodedContact): EncodedContact {
    const { routing } = this.#deps;
    let latest = node;
    for (const [{ peer, hasProvedKey }, id] of this.#joiners)
      if (id === node.id && hasProvedKey && peer?.addresses.some((at) => routing.hasAnsweredAt(at, peer)))
        latest = peer;
    return haveSameAddresses(latest, node) ? node : latest;
  }

  /** Updates the routing table if the peer has said goodbye, or if the link to it broke. */
  onSessionClosed(session: Session): void {
    this.#joiners.delete(session);
    this.#concurrentJoins.onJoinerDone(session);
    const { isProved, endedBy } = session;
    const peer = session.peer as EncodedContact;
    // A peer sends CLOSE before it hangs up. Without one, it was killed or the network has failed.
    const isLost = isProved && endedBy?.code === 'LINK_LOST';
    if (session.isGoodbye) this.#onGoodbye(session);
    else if (isLost) this.#deps.routing.checkLiveness(peer);
    if (session.hasProvedKey && (session.isGoodbye || isLost)) void this.#refillTwinsOf(peer);
  }

  /** Records a response in the routing table, and offers the peer to the table if it is new or missing. */
  onAnswered(target: DialTarget, session: Session): void {
    const { routing, bridges } = this.#deps;
    const isFirstAnswer = session.isDialled && !session.hasAnswered;
    // A connected peer can be missing from the routing table, for example if one side was waiting for
    // admission.
    const isMissing = session.reachedAt.length > 0 && routing.couldAdd(session.peer as EncodedContact);
    if (session.isProved && !session.isGuest && (isFirstAnswer || isMissing)) {
      session.hasAnswered = true;
      this.#offerToTable(session);
    }
    if (!(target instanceof EncodedContact)) return;
    routing.recordResponse(target);
    // A bridge is a node that also has a transport that we lack, so it has several addresses. `onFailed` removes
    // it from `bridges`. Add it back here, because `#offerToTable` does not run again if the session stayed open.
    const known = target.addresses.length > 1 ? routing.known(target) : undefined;
    if (known !== undefined) bridges.recordResponse(known);
  }

  onFailed(target: DialTarget, error: DisgoverError, askedAt: number): void {
    if (!(target instanceof EncodedContact)) return;
    const { bridges, routing } = this.#deps;
    bridges.recordFailure(target.id);
    // A dial that was refused locally is not a failure of the node.
    if (wasNotDialled(error)) routing.removeUndiallable(target);
    else routing.recordFailure(target, askedAt);
  }

  /**
   * Called when a node has left the routing table. The table has one entry per id, so another connected
   * process with the same key pair can now take its place.
   */
  onRemoved(node: EncodedContact): void {
    for (const { peer } of this.#twinsOf(node)) this.#deps.routing.verify(peer as EncodedContact);
  }

  /** The sessions of the node's twins: other processes that use its key pair at a different address. */
  #twinsOf(node: EncodedContact): readonly Session[] {
    // Skip visits (links that only probe an address) and guests (peers with limited rights). Neither kind enters
    // the routing table.
    return [...this.#deps.pool.open()].filter(
      ({ peer, isVisit, isGuest }) =>
        peer?.id === node.id && !isVisit && !isGuest && !haveSameAddresses(peer, node),
    );
  }

  /**
   * Called when a process has exited. Resends replicas to its twins, the other processes with its key pair. A
   * twin can lack replicas, because hosts send them to only one process per key pair, and twins cannot dial
   * each other to hand them over.
   */
  async #refillTwinsOf(ended: EncodedContact): Promise<void> {
    const { routing, handoff } = this.#deps;
    // If the table has a twin to which we have no session, ping it to open one.
    const entry = routing.hasOtherAddress(ended) ? routing.get(ended.id) : undefined;
    if (entry !== undefined && this.#twinsOf(ended).length === 0)
      await this.pingAddress(entry).catch(() => {});
    for (const session of this.#twinsOf(ended)) handoff.shareSender.sendAgain(session);
  }

  /**
   * Removes a peer that says it is closing. If the peer has proved neither its key nor its address, it could
   * be impersonating another node, so we check that node instead of removing it.
   */
  #onGoodbye({ peer, hasProvedKey, reachedAt }: Session): void {
    const { routing } = this.#deps;
    const contact = peer as EncodedContact;
    if (hasProvedKey || reachedAt.length > 0) routing.onGoodbye(contact);
    else routing.checkLiveness(contact);
  }

  /**
   * Adds the peer to the routing table if we have reached it at its address. Otherwise asks `routing` to
   * verify that address first.
   */
  #offerToTable(session: Session): void {
    if (session.isVisit) return;
    const { routing, dialPolicy, bridges, self } = this.#deps;
    const peer = session.peer as EncodedContact;
    // The peer dialled us, and the table has its id at another address. An incoming connection does not prove
    // that the peer listens at the new address, so that must be verified first.
    const isElsewhere = !session.isDialled && routing.hasOtherAddress(peer);
    if (isElsewhere) session.isAddressProved = false;
    if (isElsewhere || session.reachedAt.length === 0) {
      // Verify a peer that we dialled, or that has a transport that we lack. For any other peer, `routing.onDialledBy`
      // decides. Dialling back is rate-limited, unless the link itself proves the peer's address.
      if (session.isDialled || isBridging(self.transportNames, peer))
        routing.verify(peer, session.isAddressProved);
      else if (session.isAddressProved || this.#deps.rateLimiter.mayDialBack(session))
        routing.onDialledBy(peer, session.isAddressProved, this.#isBeingAsked(peer));
      return;
    }
    // If the application gave us a contact of this peer, trust the peer's current contact too.
    if (dialPolicy.isGiven(peer)) dialPolicy.trust(peer);
    routing.addAt(peer, session.reachedAt);
    bridges.recordResponse(peer);
  }

  /** Whether our first request to the peer is in flight. The peer may be dialling us because of it. */
  #isBeingAsked(peer: EncodedContact): boolean {
    const session = this.#deps.pool.getAt(peer);
    return session !== undefined && !session.hasAnswered && session.pending.size > 0;
  }

  /**
   * The nodes that a lookup starts from: the closest in our table, for each transport. Until this node has
   * looked up its own key, the table has little but the seed, so the nodes from the seed's reply are added.
   */
  startNodes(target: Key, count: number): readonly EncodedContact[] {
    const { options, routing, lookupRunner } = this.#deps;
    const { transports } = options;
    const known =
      transports.length === 1
        ? routing.start(target, count)
        : transports.flatMap(({ name }) => routing.start(target, count, new Set([name])));
    const { listedBySeeds: named } = this.#deps.selfLookup;
    return named.length === 0 ? known : [...known, ...named.filter((node) => lookupRunner.isEligible(node))];
  }

  /** Checks that a node of the table is alive. Resolves to its own contact. @throws as `RpcClient.ping`. */
  async ping(contact: EncodedContact): Promise<EncodedContact> {
    return verifiedContact(contact, await this.#deps.client.ping(contact, contact.idBytes, MAINTENANCE));
  }

  /**
   * Verifies that the contact's id answers at the contact's address. Resolves to the node's own contact.
   * @throws as `RpcClient.ping`, or `ERR_ID_MISMATCH`.
   */
  async pingAddress(contact: EncodedContact): Promise<EncodedContact> {
    const { dialPolicy, client } = this.#deps;
    // The dial policy trusts contacts that the application gave us. If this is one, and the node answers, its
    // table entry is trusted too, because later dials use that entry.
    const isGiven = dialPolicy.isGiven(contact);
    const pong = checkId(contact, await client.pingAt(contact));
    if (isGiven) dialPolicy.trustKnown(contact);
    return verifiedContact(contact, pong);
  }

  /** Verifies one address of the contact. @throws as `pingAddress`. */
  async pingAt(address: TransportInfo, contact: EncodedContact): Promise<void> {
    checkId(contact, await this.#deps.client.ping([address], contact.idBytes, MAINTENANCE));
  }

  /** Asks a node for the nodes closest to a key, to fill the table. @throws as `RpcClient.ping`. */
  findNode(contact: EncodedContact, target: Key): Promise<readonly EncodedContact[]> {
    const { client, routing, options } = this.#deps;
    // In a small group the same nodes are asked repeatedly, so their sessions stay open.
    const once = routing.size >= options.k;
    return client.findNode(contact, { target: { key: target } }, { once }, ({ contacts }) => {
      this.#meetBridges(contacts);
      return contacts;
    });
  }

  /** Asks a seed for the nodes closest to this one. @throws as `pingAddress`. */
  async askSeed(seed: DialTarget, fallback: Fallback | undefined, isWatch: boolean): Promise<SeedAnswer> {
    const { self, dialPolicy, client, routing } = this.#deps;
    dialPolicy.trust(seed);
    // `isWatch` marks a periodic check of whether the seed has restarted. If our session to it is still open, it
    // has not. A PING is then enough, unless we know so few nodes that we want more.
    if (isWatch && routing.size >= ISLAND_NODES && this.idAt(seed) !== undefined)
      return client.ping(seed, self.contact.idBytes, {}, (_pong, { peer }) => ({ id: peer?.id, named: [] }));
    // A seed from a source of last resort may belong to another cluster by now, so its source checks it first.
    // With `visit`, neither node adds the other to its routing table.
    if (fallback !== undefined && seed instanceof EncodedContact) {
      const isInOurCluster = await fallback.accepts((tag, bytes) =>
        client.askExtension(seed, tag, bytes, { visit: true }),
      );
      if (!isInOurCluster) throw new DisgoverError('CLUSTER_MISMATCH', 'the node has joined another cluster');
    }
    const query = { target: { key: self.contact.key } };
    const read = ({ contacts }: Nodes, session: Session) => ({ named: contacts, session });
    const { named, session } = await client.findNode(seed, query, {}, read);
    const peer = session.peer as EncodedContact;
    // A seed that was dialled by name or at a mapped port must also answer at the address in its contact.
    if (session.reachedAt.length === 0) await this.pingAddress(peer);
    this.#deps.handoff.share.onSeed(peer);
    return { id: peer.id, named };
  }

  /** The id of the peer with an open session at the target. */
  idAt(target: DialTarget): ContactId | undefined {
    const session = this.#deps.pool.get(target);
    return session?.isProved ? session.peer?.id : undefined;
  }

  /**
   * Looks up our own key, so that we and our neighbours learn of each other. Never rejects.
   * `named`: the nodes from a seed's reply. `isJoining`: also fetch the replicas that this node should hold.
   * Resolves to the estimated time from which others can find us. That is when our nearest neighbour knows us,
   * because lookups of our id end there.
   */
  async lookUpSelf(named: readonly EncodedContact[], isJoining: boolean): Promise<number> {
    const { self, options, routing, lookupRunner } = this.#deps;
    const { key } = self.contact;
    const eligible = named.filter((contact) => lookupRunner.isEligible(contact));
    // When merging with another network, start only from its nodes. Our own neighbours would crowd them out.
    const isMerge = eligible.length > 0 && routing.size >= options.k;
    const start = isMerge ? eligible : [...eligible, ...this.startNodes(key, options.k)];
    let nearest: { readonly key: Key; readonly knowsUsAt: number } | undefined;
    // Our share is the set of replicas that we should hold. `fetch` asks for it in the lookup's requests.
    const { share } = this.#deps.handoff;
    const fetch = share.begin(isJoining);
    // Two processes can share an id, but the lookup asks each id only once. So remember the first contact of each
    // id, and separately verify a later one at another address. The lookup's request limit caps the map's size.
    const firstNamed = new Map(start.map((node) => [node.id, node]));
    const visit = (step: QueryStep) => {
      fetch?.onStep(step);
      if (step.type === 'failed') return false;
      this.#meetBridges(step.nodes.contacts);
      for (const node of isJoining ? step.nodes.contacts : []) {
        const first = routing.known(node) ?? firstNamed.get(node.id);
        if (first === undefined) firstNamed.set(node.id, node);
        else if (!haveSameAddresses(first, node) && lookupRunner.isEligible(node)) routing.verify(node);
      }
      const knowsUsAt = options.runtime.now() + Math.min(DIAL_BACK_FACTOR * step.ms, limits.requestFirstMs);
      if (nearest === undefined || compareDistance(key, step.peer.key, nearest.key) < 0)
        nearest = { key: step.peer.key, knowsUsAt };
      return false;
    };
    try {
      // The lookup's sessions stay open until idle, so a node that closes soon can say goodbye over them.
      await lookupRunner.run(
        { target: { key }, isJoining, share: fetch?.part },
        { start, burst: true },
        visit,
      );
    } catch {
      // No node answered, or this node is closing. The table keeps the nodes that it has.
    }
    if (fetch !== undefined) void share.finish(fetch);
    return self.isClientOnly ? 0 : (nearest?.knowsUsAt ?? 0);
  }

  /** Verifies a few bridges (nodes with a transport that we lack), even if the table has no room for them. */
  #meetBridges(named: readonly EncodedContact[]): void {
    const { self, bridges, routing } = this.#deps;
    for (const contact of named) {
      if (bridges.size >= limits.onBehalfAsked) return;
      if (isBridging(self.transportNames, contact) && !routing.isQuarantined(contact.id, contact))
        routing.verify(contact);
    }
  }
}

/** Returns the PONG if it has the contact's id. @throws DisgoverError `ERR_ID_MISMATCH` otherwise. */
function checkId({ id }: EncodedContact, pong: Pong): Pong {
  if (pong.contact?.id === id) return pong;
  throw new DisgoverError('ID_MISMATCH', 'another node responds there');
}

/** The contact in the PONG, if it is valid and has the id and addresses of `asked`. Otherwise `asked`. */
function verifiedContact(asked: EncodedContact, { contact }: Pong): EncodedContact {
  const isVerified =
    contact?.id === asked.id && !(contact.parse() instanceof Refusal) && haveSameAddresses(contact, asked);
  return isVerified ? contact : asked;
}
