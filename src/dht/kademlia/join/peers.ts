// Connects the network layer to the routing table. It reports which peers were met, answered or failed, and
// sends the requests that maintain the table and join the group.

import type { Fallback } from '../../../base/contracts/bootstrap-source.ts';
import type { TransportInfo } from '../../../base/contracts/transport.ts';
import { asDisgoverError, DisgoverError, Refusal } from '../../../base/errors.ts';
import { evidenceOf, isRefusedDial } from '../../../base/evidence.ts';
import type { ContactId } from '../../../base/id/contact-id.ts';
import { compareDistance } from '../../../base/id/distance.ts';
import type { Key } from '../../../base/id/key.ts';
import { limits } from '../../../base/limits.ts';
import { mark } from '../../../base/mark.ts';
import type { Alarm, Alarms } from '../../../base/runtime/alarms.ts';
import { haveSameAddresses, placeTextOf } from '../../../base/wire/addresses.ts';
import { EncodedContact } from '../../../base/wire/contact-codec.ts';
import type { Nodes, Pong } from '../../../base/wire/messages.ts';
import { isBridging } from '../../../base/wire/reach.ts';
import type { RpcClient } from '../../../net/rpc/client.ts';
import { type DialPolicy, type DialTarget, wasNotDialled } from '../../../net/session/dial-policy.ts';
import type { RateLimiter } from '../../../net/session/rate-limiter.ts';
import type { RoundTrip } from '../../../net/session/round-trip.ts';
import type { Session } from '../../../net/session/session.ts';
import type { SessionPool } from '../../../net/session/session-pool.ts';
import type { ResolvedOptions } from '../../options.ts';
import type { OwnNode } from '../../own-node.ts';
import type { Bridges } from '../bridges/bridges.ts';
import type { ReplicaHooks } from '../hooks.ts';
import type { LookupRunner } from '../lookup/lookup-runner.ts';
import type { QueryStep } from '../lookup/run-lookup.ts';
import type { LostLinks } from '../routing/lost-links.ts';
import type { Routing } from '../routing/routing.ts';
import type { SeedAnswer, SeedRequest } from './join.ts';
import type { Joiners } from './joiners.ts';
import type { OwnPort } from './own-port.ts';
import type { PortChecks } from './port-checks.ts';
import type { SelfLookup } from './self-lookup.ts';

/** Leaves no active session. The next routine ping of the same node is about 15 minutes away. */
const ONCE = Object.freeze({ once: true });

/**
 * A peer dials our address before adding us to its routing table. We estimate that this takes as long as our own
 * request to that peer took, multiplied by this factor.
 */
const DIAL_BACK_FACTOR = 1.5;

/** While we know fewer nodes than this, we may be cut off from the rest, so we keep asking our seeds for more. */
export const ENOUGH_NODES = 20;

/** The lookup of our own key has stalled if no response arrives for this long, and for twice its slowest request. */
const STALLED_MS = 1_000;

/** A connection, TLS, the handshake and the request. */
const ROUND_TRIPS_OF_FIRST_PING = 4;

/** A time in the past, which `lookUpSelf` returns if there is nothing to wait for. */
const AT_ONCE = 0;

/** What a lookup of our own key has learnt so far. */
interface SelfLookupProgress {
  readonly isJoining: boolean;
  /**
   * Used to notice an id that appears at two addresses. Bounded, because a lookup sends a limited number of
   * requests.
   */
  readonly firstContactById: Map<ContactId, EncodedContact>;
  /** The closest node that has responded, and when it will probably have us in its routing table. */
  nearest?: { readonly key: Key; readonly knowsUsAt: number };
}

export interface PeersDeps {
  readonly alarms: Alarms;
  readonly options: ResolvedOptions;
  readonly self: OwnNode;
  readonly dialPolicy: DialPolicy;
  readonly rateLimiter: RateLimiter;
  readonly pool: SessionPool;
  readonly client: RpcClient;
  readonly roundTrip: Pick<RoundTrip, 'deadlineMs' | 'fewMs'>;
  readonly routing: Routing;
  readonly bridges: Bridges;
  readonly lookupRunner: LookupRunner;
  readonly replicaHooks: ReplicaHooks | undefined;
  /** These four are absent at a client-only node. */
  readonly lostLinks: LostLinks | undefined;
  readonly ownPort: OwnPort | undefined;
  readonly joiners: Joiners | undefined;
  readonly portChecks: PortChecks | undefined;
  readonly selfLookup: Pick<SelfLookup, 'listedBySeeds'>;
}

export class Peers {
  /** Whether any peer has ever responded to us. */
  hasResponse = false;
  readonly #deps: PeersDeps;

  constructor(deps: PeersDeps) {
    this.#deps = deps;
  }

  /**
   * Offers a peer that dialled us to the routing table. A peer that we dialled must respond first, as it may
   * refuse us.
   */
  onSession(session: Session): void {
    if (this.#deps.portChecks?.believesPort(session))
      this.#addToTable(session, (session.peer as EncodedContact).addresses);
    else if (!session.isDialled) this.#offerToTable(session);
    this.#deps.joiners?.onHandshakeEnded(session);
    this.#deps.portChecks?.onSession(session);
    if (!session.isDialled) this.#deps.ownPort?.onAccepted(session);
  }

  /**
   * Offers a peer that we have dialled to the routing table, if we have dropped the request that we dialled it for. The
   * peer's own request shows that it has accepted us, and it will not dial us while this session is open.
   */
  onFindNode(session: Session): void {
    const isUnused = session.isDialled && !session.hasAnswered && session.pending.size === 0;
    if (isUnused) this.#offerAfterAnswer(session);
  }

  /** A kept session replaces the dials that would verify the peer's address again. */
  onSessionIdle(session: Session): void {
    this.#deps.joiners?.forget(session);
    const peer = session.peer as EncodedContact;
    const attested = session.isAddressProved ? peer.addresses : [];
    for (const address of session.isDialled ? session.reachedAt : attested)
      this.#deps.routing.renewAddress(address, peer);
  }

  /**
   * Removes a guest from the routing table. It may have entered before this node knew who is admitted. It responds to
   * PINGs, so no check would remove it, and finds would count it as a holder that does not respond.
   */
  onGuest(session: Session): void {
    const { routing } = this.#deps;
    const peer = session.peer as EncodedContact;
    if (routing.storedContactOf(peer) === undefined) return;
    mark('a node of the routing table turns out to be a guest');
    routing.onGoodbye(peer);
  }

  /**
   * If the peer has shut down or its link broke, updates the routing table and resends replicas to any other
   * process with the peer's id.
   */
  onSessionClosed(session: Session): void {
    this.#deps.joiners?.forget(session);
    this.#deps.joiners?.onHandshakeEnded(session);
    const { isProved, endedBy } = session;
    const peer = session.peer as EncodedContact;
    // LINK_LOST means that no CLOSE message came: the peer was killed, or the network has failed.
    const isLinkLost = isProved && endedBy?.code === 'LINK_LOST';
    if (session.isGoodbye) this.#onGoodbye(session);
    else if (isLinkLost) (this.#deps.lostLinks ?? this.#deps.routing).checkLiveness(peer);
    const mayHaveExited = session.isGoodbye || isLinkLost;
    if (session.hasProvedKey && mayHaveExited) void this.#resendReplicasToSuccessors(peer);
  }

  onTick(): void {
    this.#offerConnectedPeers();
    this.#deps.portChecks?.onTick();
  }

  /**
   * Offers the connected peers that the table lacks again. Their first check may have failed, as when a firewall opens
   * late, and they do not dial again while their sessions last.
   */
  #offerConnectedPeers(): void {
    const { pool, routing } = this.#deps;
    for (const session of pool.active()) {
      const peer = session.peer as EncodedContact;
      const mayBeListed = !session.isDialled && !session.isGuest && peer.addresses.length > 0;
      if (mayBeListed && routing.couldAdd(peer) && !routing.hasJustFailed(peer)) {
        mark('a connected peer that the table lacks is offered to it again');
        this.#offerToTable(session);
      }
    }
  }

  /** Records that a peer has answered us. If the routing table may lack the peer, tries to add it. */
  onAnswered(target: DialTarget, session: Session): void {
    this.hasResponse = true;
    this.#offerAfterAnswer(session);
    if (!(target instanceof EncodedContact)) return;
    this.#deps.routing.recordResponse(target);
    this.#restoreBridge(target);
  }

  #offerAfterAnswer(session: Session): void {
    if (!this.#shouldOfferAfterAnswer(session)) return;
    session.hasAnswered = true;
    this.#offerToTable(session);
  }

  /** Called when a peer has answered. Returns whether to offer that peer to the routing table. */
  #shouldOfferAfterAnswer(session: Session): boolean {
    const isAcceptedPeer = session.isProved && !session.isGuest;
    if (!isAcceptedPeer) return false;
    const isFirstAnswer = session.isDialled && !session.hasAnswered;
    if (isFirstAnswer) return true;
    mark(
      'a node with an empty table gets a response over an old session',
      () => session.hasAnswered && wasReachedAtOwnAddress(session) && this.#deps.routing.size === 0,
    );
    // The table can lack a connected peer, for example if the peer connected before it was allowed to join.
    return wasReachedAtOwnAddress(session) && this.#deps.routing.couldAdd(session.peer as EncodedContact);
  }

  /**
   * Puts a node back into `bridges`, our list of nodes that have a transport that we lack. One failed request
   * removes a node from that list, even if its session stays open.
   */
  #restoreBridge(node: EncodedContact): void {
    const { routing, bridges } = this.#deps;
    const mayBeBridge = node.addresses.length > 1;
    if (!mayBeBridge) return;
    const tableEntry = routing.storedContactOf(node);
    if (tableEntry !== undefined) bridges.recordResponse(tableEntry);
  }

  /** Records a failed request. Ignores a target that is only an address, because it names no node to blame. */
  onFailed(target: DialTarget, error: DisgoverError, askedAt: number): void {
    if (!(target instanceof EncodedContact)) return;
    const { bridges, routing } = this.#deps;
    bridges.recordFailure(target.id);
    // A dial that was refused locally is not a failure of the node.
    if (wasNotDialled(error)) routing.removeUndiallable(target);
    else routing.recordFailure(target, askedAt, isRefusedDial(error));
    if (error.code === 'ERR_DIAL_FAILED') this.#deps.portChecks?.onDialFailed(target);
  }

  /**
   * Called when a node has left the routing table. The table has one entry per id, so another connected
   * process with the same key pair can now take its place.
   */
  onRemoved(node: EncodedContact): void {
    for (const { peer } of this.#sessionsSharingKeyWith(node))
      this.#deps.routing.verify(peer as EncodedContact);
  }

  /** The sessions of other processes that use the node's key pair at a different address. */
  #sessionsSharingKeyWith(node: EncodedContact): readonly Session[] {
    return [...this.#deps.pool.active()].filter(({ peer, isVisit, isGuest }) => {
      const mayEnterTable = !isVisit && !isGuest;
      if (!mayEnterTable) return false;
      return peer?.id === node.id && !haveSameAddresses(peer, node);
    });
  }

  /**
   * Sends replicas to the other processes that have the exited node's id (its successors). They may lack some: a
   * host sends each replica to one process per id, and processes with the same id cannot dial each other.
   */
  async #resendReplicasToSuccessors(exitedNode: EncodedContact): Promise<void> {
    const { routing, replicaHooks } = this.#deps;
    const successor = routing.hasOtherAddress(exitedNode) ? routing.get(exitedNode.id) : undefined;
    // Replicas are sent over open sessions only. If the successor has none, a ping opens one.
    if (successor !== undefined && this.#sessionsSharingKeyWith(exitedNode).length === 0)
      await this.pingAddress(successor).catch(() => {});
    for (const session of this.#sessionsSharingKeyWith(exitedNode)) replicaHooks?.onSuccessor(session);
  }

  /**
   * Removes a peer that says it is closing. If the peer has proved neither its key nor its address, it could
   * be impersonating another node, so we check that node instead of removing it.
   */
  #onGoodbye(session: Session): void {
    const { routing } = this.#deps;
    const contact = session.peer as EncodedContact;
    if (session.hasProvedKey || wasReachedAtOwnAddress(session)) this.#acceptGoodbye(contact);
    else if (session.isAddressProved && routing.has(contact)) void this.#confirmGoodbye(contact);
    else routing.checkLiveness(contact);
  }

  /**
   * Believes a goodbye from the node's own machine once the node no longer responds. The address of a deleted pod, or
   * one behind a proxy, never refuses a connection, so the node would otherwise count as unresponsive.
   */
  async #confirmGoodbye(contact: EncodedContact): Promise<void> {
    const { pool, alarms, roundTrip } = this.#deps;
    // A dial's own timeout would outlast a lease. If the node responds later, it enters the table again.
    const waitMs = Math.max(roundTrip.deadlineMs, roundTrip.fewMs(ROUND_TRIPS_OF_FIRST_PING));
    const evidence = await Promise.race([
      this.ping(contact).then(() => undefined, evidenceOf),
      alarms.sleep(waitMs).then(() => {
        mark(
          'a goodbye without a key counts before the ping has failed',
          () =>
            !pool.getActive(contact) &&
            this.#deps.routing.has(contact) &&
            !this.#deps.routing.hasJustFailed(contact),
        );
        return 'silent';
      }),
    ]);
    const hasReturned = pool.getActive(contact) !== undefined;
    mark(
      'a goodbye without a key counts because the next ping fails without a refusal',
      () => evidence === 'silent' && !hasReturned,
    );
    if ((evidence === 'silent' || evidence === 'exited') && !hasReturned) this.#acceptGoodbye(contact);
  }

  #acceptGoodbye(contact: EncodedContact): void {
    this.#deps.routing.onGoodbye(contact);
    this.#deps.replicaHooks?.onGoodbye(contact);
  }

  /**
   * Adds the peer to the routing table if we have reached it at its address. Otherwise requests a check of that
   * address.
   */
  #offerToTable(session: Session): void {
    // A visit is a session on which both sides have agreed not to add each other to their routing tables.
    const mayEnterTable = !session.isVisit;
    if (!mayEnterTable) return;
    const peer = session.peer as EncodedContact;
    // If a known peer dials us and claims a new address, we believe it only after dialling that address.
    const claimsNewAddress = !session.isDialled && this.#deps.routing.hasOtherAddress(peer);
    if (claimsNewAddress) session.isAddressProved = false;
    if (claimsNewAddress || !wasReachedAtOwnAddress(session)) this.#requestAddressCheck(peer, session);
    else this.#addToTable(session, session.reachedAt);
  }

  /**
   * Asks `routing` to ping the address in the peer's contact. A check that is not urgent may be delayed or
   * skipped.
   */
  #requestAddressCheck(peer: EncodedContact, session: Session): void {
    const { routing, rateLimiter, self } = this.#deps;
    // We need the peers that we chose to dial, and those that have a transport that we lack.
    const wantsCheck = session.portReport === 'unchecked' && session.isAddressProved;
    const isUrgent = session.isDialled || wantsCheck || isBridging(self.transportNames, peer);
    if (isUrgent) {
      routing.verify(peer, session.isAddressProved);
      return;
    }
    // An unproved address could be someone else's, so dialling it is rate-limited.
    if (session.isAddressProved || rateLimiter.mayDialBack(session))
      routing.onDialledBy(peer, session.isAddressProved, this.#isBeingAsked(peer));
  }

  #addToTable(session: Session, addresses: readonly TransportInfo[]): void {
    const peer = session.peer as EncodedContact;
    const { routing, dialPolicy, bridges } = this.#deps;
    // Contacts given by the application are exempt from most limits on dialling. If the peer was given that way,
    // exempt the contact that it has sent us too, because later dials will use that one.
    if (dialPolicy.isGiven(peer)) dialPolicy.trust(peer);
    routing.addAtAddresses(peer, addresses);
    bridges.recordResponse(peer);
  }

  /** Whether our first request to the peer is in flight. The peer may be dialling us because of it. */
  #isBeingAsked(peer: EncodedContact): boolean {
    const session = this.#deps.pool.getAt(peer);
    return session !== undefined && !session.hasAnswered && session.pending.size > 0;
  }

  /** The nodes that a lookup of `target` starts from. */
  startNodes(target: Key, count: number): readonly EncodedContact[] {
    const { selfLookup, lookupRunner } = this.#deps;
    const tableNodes = this.#closestPerTransport(target, count);
    if (selfLookup.listedBySeeds.length === 0) return tableNodes;
    // A node that is still joining knows little but its seed, so add the nodes from the seed's reply.
    return [...tableNodes, ...selfLookup.listedBySeeds.filter((node) => lookupRunner.isEligible(node))];
  }

  #closestPerTransport(target: Key, count: number): readonly EncodedContact[] {
    const { options, routing } = this.#deps;
    if (options.transports.length === 1) return routing.startNodesFor(target, count);
    return options.transports.flatMap(({ name }) => routing.startNodesFor(target, count, new Set([name])));
  }

  /** Checks that a node of the table is alive. Resolves to its own contact. @throws as `RpcClient.ping`. */
  async ping(contact: EncodedContact): Promise<EncodedContact> {
    return verifiedContact(contact, await this.#deps.client.ping(contact, contact.idBytes, ONCE));
  }

  /**
   * Pings the contact's address, and checks the id of the node that answers. Resolves to that node's contact.
   * @throws as `RpcClient.ping`, or `ERR_ID_MISMATCH`.
   */
  async pingAddress(contact: EncodedContact): Promise<EncodedContact> {
    const { dialPolicy, client } = this.#deps;
    const isFromApplication = dialPolicy.isGiven(contact);
    const pong = checkId(contact, await client.pingAt(contact));
    // The application's contacts are exempt from most limits on dialling. Later dials use the routing table's
    // copy of the contact, so exempt that copy too.
    if (isFromApplication) dialPolicy.trustKnown(contact);
    return verifiedContact(contact, pong);
  }

  /** Verifies one address of the contact. @throws as `pingAddress`. */
  async pingAt(address: TransportInfo, contact: EncodedContact): Promise<void> {
    checkId(contact, await this.#deps.client.ping([address], contact.idBytes, ONCE));
  }

  /** Asks a node for the nodes closest to a key, to fill the table. @throws as `RpcClient.ping`. */
  findNode(contact: EncodedContact, target: Key): Promise<readonly EncodedContact[]> {
    const { client, routing, options } = this.#deps;
    // Leave no active session, except in a small group, where the same nodes are asked repeatedly.
    const isLargeGroup = routing.size >= options.k;
    return client.findNode(
      contact,
      { target: { key: target } },
      { once: isLargeGroup },
      ({ contacts, dialBackFailed }) => {
        if (dialBackFailed) this.#deps.ownPort?.onUnreached(contact);
        this.#verifyBridges(contacts);
        return contacts;
      },
    );
  }

  /**
   * Asks a seed for the nodes closest to us, and verifies the seed's address. A periodic check (`isPoll`) may
   * only ping the seed.
   * @throws as `pingAddress`, or if a fallback seed has joined another cluster.
   */
  async askSeed(seed: DialTarget, { fallback, isPoll }: SeedRequest): Promise<SeedAnswer> {
    const { dialPolicy, replicaHooks } = this.#deps;
    dialPolicy.trust(seed);
    if (isPoll && this.#canPollWithPing(seed)) return this.#pingSeed(seed);
    if (fallback !== undefined && seed instanceof EncodedContact) {
      const isInOurCluster = await this.#isInOurCluster(seed, fallback);
      if (!isInOurCluster) throw new DisgoverError('CLUSTER_MISMATCH', 'the node has joined another cluster');
    }
    const { listedNodes, session } = await this.#askForOurNeighbours(seed);
    const peer = session.peer as EncodedContact;
    // We may have used a host name or a forwarded port. Check that the address in its contact works too.
    if (!wasReachedAtOwnAddress(session)) await this.#checkAddressOfSeed(peer);
    // Remember the seed as a node to fetch replicas from.
    replicaHooks?.onSeedAnswered(peer);
    return { id: peer.id, listedNodes };
  }

  /**
   * The seed has answered, so it is another node even if its address leads to this one. Docker gives containers on
   * different machines the same address. @throws as `pingAddress`, or `ERR_BAD_ADVERTISE`.
   */
  async #checkAddressOfSeed(peer: EncodedContact): Promise<void> {
    try {
      await this.pingAddress(peer);
    } catch (cause) {
      const { fault } = asDisgoverError(cause);
      if (fault !== 'SELF_CONNECT' && fault !== 'ID_MISMATCH') throw cause;
      const reached = fault === 'SELF_CONNECT' ? 'this node' : 'a third node';
      const detail = `the seed advertises ${placeTextOf(peer)}, which leads to ${reached}: give each node an address of its own with the option \`advertise\``;
      throw new DisgoverError('BAD_ADVERTISE', detail, { cause });
    }
  }

  /** Whether the periodic check of a seed can be a PING, instead of a request for nodes. */
  #canPollWithPing(seed: DialTarget): boolean {
    const wantsMoreNodes = this.#deps.routing.size < ENOUGH_NODES;
    if (wantsMoreNodes) return false;
    // A seed that has restarted needs the full request. An open session rules out a restart, so a PING will do.
    const hasOpenSession = this.idAt(seed) !== undefined;
    return hasOpenSession;
  }

  #pingSeed(seed: DialTarget): Promise<SeedAnswer> {
    const { self, client } = this.#deps;
    const toAnswer = (_pong: Pong, { peer }: Session) => ({ id: peer?.id, listedNodes: [] });
    return client.ping(seed, self.contact.idBytes, {}, toAnswer);
  }

  /** Lets the plugin that supplied a fallback seed ask that seed whether it is still in our cluster. */
  #isInOurCluster(seed: EncodedContact, fallback: Fallback): Promise<boolean> {
    // With `visit`, neither node adds the other to its routing table.
    return fallback.accepts((tag, bytes) =>
      this.#deps.client.askExtension(seed, tag, bytes, { visit: true }),
    );
  }

  #askForOurNeighbours(seed: DialTarget) {
    const { self, client } = this.#deps;
    const readReply = ({ contacts, dialBackFailed }: Nodes, session: Session) => {
      if (dialBackFailed) this.#deps.ownPort?.onUnreached(session.peer as EncodedContact);
      return { listedNodes: contacts, session };
    };
    return client.findNode(seed, { target: { key: self.contact.key } }, {}, readReply);
  }

  /**
   * The id of the peer at the target, or `undefined` unless we have a session there whose handshake is complete.
   */
  idAt(target: DialTarget): ContactId | undefined {
    const session = this.#deps.pool.getActive(target);
    return session?.isProved ? session.peer?.id : undefined;
  }

  /**
   * Looks up our own key, so that we and our neighbours learn of each other. Never rejects.
   * @param listedNodes The nodes from a seed's reply.
   * @param isJoining Whether to also fetch the replicas that this node should hold.
   * @param onStalled Called if some nodes have responded, and the others take much longer. The lookup continues.
   * @returns The estimated time from which other nodes can find us.
   */
  async lookUpSelf(
    listedNodes: readonly EncodedContact[],
    isJoining: boolean,
    onStalled: () => void,
  ): Promise<number> {
    const { self, alarms, lookupRunner, replicaHooks } = this.#deps;
    const start = this.#selfLookupStartNodes(listedNodes);
    const replicaFetch = replicaHooks?.beginFetch(isJoining);
    const firstContactById = new Map(start.map((node) => [node.id, node]));
    const progress: SelfLookupProgress = { isJoining, firstContactById };
    let stalledMs = STALLED_MS;
    let stallAlarm: Alarm | undefined;
    const onStep = (step: QueryStep) => {
      replicaFetch?.onStep(step);
      this.#onSelfLookupStep(step, progress);
      if (step.type === 'answered') {
        stalledMs = Math.max(stalledMs, 2 * step.ms);
        stallAlarm?.cancel();
        stallAlarm = alarms.after(stalledMs, onStalled);
      }
      return false; // Never end the lookup early.
    };
    const portCheck = isJoining ? this.#deps.ownPort?.askForCheck(start) : undefined;
    if (portCheck !== undefined) await portCheck;
    try {
      const query = { target: { key: self.contact.key }, isJoining, share: replicaFetch?.shareRequest };
      // The connections stay open until idle. If we shut down soon, we use them to tell our neighbours.
      await lookupRunner.run(query, { start, burst: true }, onStep);
    } catch {
      // No node answered, or this node is closing. The table keeps the nodes that it has.
    }
    stallAlarm?.cancel();
    if (replicaFetch !== undefined) replicaHooks?.finishFetch(replicaFetch);
    // Waiting is pointless if nobody can dial us, or if no node has answered.
    if (self.isClientOnly || progress.nearest === undefined) return AT_ONCE;
    // Lookups of our id end at our nearest neighbour, so they find us as soon as that node knows us.
    return progress.nearest.knowsUsAt;
  }

  #selfLookupStartNodes(listedNodes: readonly EncodedContact[]): readonly EncodedContact[] {
    const { self, options, routing, lookupRunner } = this.#deps;
    const nodesFromSeed = listedNodes.filter((node) => lookupRunner.isEligible(node));
    // If we already have all our neighbours, the seed's nodes may belong to a separate network. Start from those
    // alone, or the lookup would prefer our neighbours and never reach that network.
    const mayBeOtherNetwork = nodesFromSeed.length > 0 && routing.size >= options.k;
    return mayBeOtherNetwork
      ? nodesFromSeed
      : [...nodesFromSeed, ...this.startNodes(self.contact.key, options.k)];
  }

  #onSelfLookupStep(step: QueryStep, progress: SelfLookupProgress): void {
    if (step.type === 'failed') return;
    this.#verifyBridges(step.nodes.contacts);
    if (progress.isJoining) this.#verifyDuplicateIds(step.nodes.contacts, progress);
    this.#recordIfNearest(step, progress);
  }

  /**
   * Pings each node whose id we have already seen at another address. It may be a second process with that id,
   * which the lookup would skip.
   */
  #verifyDuplicateIds(nodes: readonly EncodedContact[], { firstContactById }: SelfLookupProgress): void {
    const { routing, lookupRunner } = this.#deps;
    for (const node of nodes) {
      const firstContact = routing.storedContactOf(node) ?? firstContactById.get(node.id);
      if (firstContact === undefined) firstContactById.set(node.id, node);
      else if (!haveSameAddresses(firstContact, node) && lookupRunner.isEligible(node)) routing.verify(node);
    }
  }

  /** Remembers the closest peer that has responded so far, and estimates when it will have dialled us back. */
  #recordIfNearest({ peer, ms: requestMs }: QueryStep, progress: SelfLookupProgress): void {
    const { self, options } = this.#deps;
    const { nearest } = progress;
    const isNearest = nearest === undefined || compareDistance(self.contact.key, peer.key, nearest.key) < 0;
    if (!isNearest) return;
    const dialBackMs = Math.min(DIAL_BACK_FACTOR * requestMs, limits.requestFirstMs);
    progress.nearest = { key: peer.key, knowsUsAt: options.runtime.now() + dialBackMs };
  }

  /**
   * Pings the listed nodes that have a transport that we lack, even if the table has no room for them. Such a
   * bridge can search on our behalf among nodes that we cannot dial.
   */
  #verifyBridges(listedNodes: readonly EncodedContact[]): void {
    const { self, bridges, routing } = this.#deps;
    for (const contact of listedNodes) {
      const hasEnoughBridges = bridges.size >= limits.onBehalfAsked;
      if (hasEnoughBridges) return;
      if (isBridging(self.transportNames, contact) && !routing.hasJustFailed(contact))
        routing.verify(contact);
    }
  }
}

/** Whether we have reached the session's peer at one of the addresses in its contact. */
function wasReachedAtOwnAddress({ reachedAt }: Session): boolean {
  return reachedAt.length > 0;
}

/** Returns the PONG if it has the contact's id. @throws DisgoverError `ERR_ID_MISMATCH` otherwise. */
function checkId({ id }: EncodedContact, pong: Pong): Pong {
  if (pong.contact?.id === id) return pong;
  throw new DisgoverError('ID_MISMATCH', 'another node responds there');
}

/** The contact in the PONG, if it is valid and has the id and addresses that we pinged. Otherwise our own copy. */
function verifiedContact(pingedContact: EncodedContact, { contact }: Pong): EncodedContact {
  if (contact?.id !== pingedContact.id) return pingedContact;
  if (contact.parse() instanceof Refusal) return pingedContact;
  return haveSameAddresses(contact, pingedContact) ? contact : pingedContact;
}
