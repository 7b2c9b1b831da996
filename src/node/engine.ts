// Creates the parts of one node and connects them. The public API is in disgover.ts.

import { isPage } from '#platform';
import { usePledges } from '#proving';
import { serve } from '#serving';
import type { Contact } from '../base/contracts/contact.js';
import type { TransportInfo } from '../base/contracts/transport.js';
import { DisgoverError, Refusal } from '../base/errors.js';
import { limits } from '../base/limits.js';
import type { Abortable } from '../base/runtime/abort.js';
import { Alarms } from '../base/runtime/alarms.js';
import { ElapsedClock } from '../base/runtime/elapsed-clock.js';
import { LazyMap } from '../base/runtime/lazy-map.js';
import { TickBudget } from '../base/runtime/tick-budget.js';
import { wallClock } from '../base/runtime/wall-clock.js';
import { addressesOf, haveSameAddresses, isRelayedOnly } from '../base/wire/addresses.js';
import type { EncodedContact } from '../base/wire/contact-codec.js';
import { type InternerUse, interner } from '../base/wire/contact-interner.js';
import type { Nodes, Ping, Pong } from '../base/wire/messages.js';
import { Admission } from '../dht/arbitration/admission.js';
import { Arbitration } from '../dht/arbitration/arbitrate.js';
import { arbitrateNode } from '../dht/arbitration/node-conflicts.js';
import { Confirmer } from '../dht/entities/confirm/confirmer.js';
import { HostChecks } from '../dht/entities/confirm/host-checks.js';
import { Notices } from '../dht/entities/confirm/notices.js';
import { reannouncePastTombstones } from '../dht/entities/confirm/released.js';
import { Contacts } from '../dht/entities/contacts/contacts.js';
import { CacheConflicts } from '../dht/entities/find/cache-conflicts.js';
import { EarlierReads } from '../dht/entities/find/earlier-reads.js';
import { Finder } from '../dht/entities/find/find.js';
import type { ClaimHooks, WatchHooks } from '../dht/entities/hooks.js';
import { Registrar } from '../dht/entities/registrar/registrar.js';
import { BlockingCopies } from '../dht/features/claim/blocking-copies.js';
import { Claims } from '../dht/features/claim/claims.js';
import { FormerOwners } from '../dht/features/claim/former-owners.js';
import { GroupSize } from '../dht/features/claim/group-size.js';
import { IndirectProbes } from '../dht/features/claim/indirect-probes.js';
import { UnevenPartitions } from '../dht/features/claim/uneven-partitions.js';
import { Watches } from '../dht/features/watch/watches.js';
import { Bridges } from '../dht/kademlia/bridges/bridges.js';
import { OutOfReach } from '../dht/kademlia/bridges/out-of-reach.js';
import { Bootstrap } from '../dht/kademlia/join/bootstrap.js';
import { Peers } from '../dht/kademlia/join/peers.js';
import { SelfLookup } from '../dht/kademlia/join/self-lookup.js';
import { Liveness } from '../dht/kademlia/liveness/liveness.js';
import { PeerReports } from '../dht/kademlia/liveness/peer-reports.js';
import { Quarantine } from '../dht/kademlia/liveness/quarantine.js';
import { LookupRunner } from '../dht/kademlia/lookup/lookup-runner.js';
import { Quorum } from '../dht/kademlia/quorum/quorum.js';
import { Routing } from '../dht/kademlia/routing/routing.js';
import type { ResolvedOptions } from '../dht/options.js';
import { OwnNode } from '../dht/own-node.js';
import { Reports } from '../dht/reports.js';
import { answerAsClient } from '../dht/requests/client-only.js';
import { answerPing } from '../dht/requests/ping.js';
import { Extensions } from '../net/extensions.js';
import { type NodesQuery, type RequestOptions, RpcClient } from '../net/rpc/client.js';
import { DialPolicy } from '../net/session/dial-policy.js';
import { PeerKeyCache } from '../net/session/peer-key-cache.js';
import { RateLimiter } from '../net/session/rate-limiter.js';
import { SharedRoundTrip } from '../net/session/round-trip.js';
import { SeenNonces } from '../net/session/seen-nonces.js';
import type { Session } from '../net/session/session.js';
import { SessionPool } from '../net/session/session-pool.js';
import { watchCertificates } from './certificate-expiry.js';
import { Dispatcher } from './dispatcher.js';
import { sessionHostOf } from './inbound.js';
import type { ProvingParts } from './proving.js';
import type { ServingParts } from './serving.js';

const SEED_BYTES = 32;

/** Sets the options before the fields of `Engine` are initialised. */
class WithOptions {
  readonly options: ResolvedOptions;

  constructor(options: ResolvedOptions) {
    this.options = options;
  }
}

/** Each part receives the engine as its `deps`. A part's constructor may use only earlier parts. */
export class Engine extends WithOptions {
  isClosed = false;
  readonly dispatcher: Dispatcher = new Dispatcher(this);
  /** Contacts that the application reported with `unreachable`. */
  readonly unreachable = new Quarantine(limits.unreachableDecayMs);
  readonly liveness = new Liveness(this.options.runtime);
  readonly self = new OwnNode(this.options);
  readonly alarms: Alarms = new Alarms(this.options.runtime, () => this.dispatcher.onStalled());
  readonly reports: Reports = new Reports(this);
  readonly peerReports: PeerReports = new PeerReports(this);
  /** Limits the batches of announced contacts that one turn of the event loop stores. */
  readonly tickBudget = new TickBudget(this.options.runtime, limits.partsInTurn);
  readonly extensions = new Extensions((error) => this.reports.fault(error));

  // Contacts
  readonly #onArbiterFault = this.reports.arbiterFault.bind(this.reports);
  readonly arbitration = new Arbitration(
    this.options.arbiter,
    () => this.options.runtime.now(),
    this.#onArbiterFault,
    this.options.arbiterParts,
    (id) => this.reports.warnOfUndeclaredSet(id),
  );
  readonly admission: Admission | undefined =
    this.options.arbiterAdmission &&
    new Admission(this.options.arbiterAdmission, () => wallClock(this.options.runtime), this.#onArbiterFault);
  readonly contacts: Contacts = new Contacts(this);

  // Sessions and requests
  readonly peerKeys = new PeerKeyCache(() => this.options.runtime.randomBytes(SEED_BYTES));
  readonly seenNonces = new SeenNonces();
  readonly dialPolicy: DialPolicy = new DialPolicy(this);
  readonly rateLimiter: RateLimiter = new RateLimiter(this);
  /** The round-trip estimate over all peers. */
  readonly roundTrip = new SharedRoundTrip(
    this.reports.isTimed ? (ms) => this.reports.recordTiming('request', ms) : undefined,
  );
  readonly pool: SessionPool = new SessionPool(this.options.transports, sessionHostOf(this), this.dialPolicy);
  readonly client = new RpcClient(this.pool, this.dispatcher);
  /** For the reserved ids with which hosts of actors complain. Two for each kind of actor. */
  readonly pingListeners = new LazyMap<string, () => void>();

  // Routing
  readonly peers: Peers = new Peers(this);
  readonly bridges = new Bridges(this.self.transportNames);
  readonly routing: Routing = new Routing({
    own: this.self.contact.key,
    k: this.options.k,
    replicas: this.options.replicas,
    runtime: this.options.runtime,
    alarms: this.alarms,
    liveness: this.liveness,
    arbitrate: (entry, latest) => arbitrateNode(this.arbitration, entry, latest),
    isDialable: (contact) => this.self.canDial(contact),
    hintBytes: this.options.hintBytes,
    refreshMs: this.options.refreshMs,
    isClientOnly: () => this.self.isClientOnly,
    peers: this.peers,
    events: this.dispatcher,
  });
  readonly lookupRunner: LookupRunner = new LookupRunner(this);
  readonly selfLookup: SelfLookup = new SelfLookup(this);
  readonly bootstrap: Bootstrap = new Bootstrap(this);
  readonly quorum: Quorum = new Quorum(this);
  readonly groupSize: GroupSize = new GroupSize(this);
  readonly unevenPartitions: UnevenPartitions = new UnevenPartitions(this);
  readonly indirectProbes: IndirectProbes = new IndirectProbes(this);

  // Finding, holding and registering
  readonly outOfReach: OutOfReach = new OutOfReach(this);
  readonly hostChecks: HostChecks = new HostChecks(this);
  readonly confirmer: Confirmer = new Confirmer(this);
  readonly notices: Notices = new Notices(this);
  readonly cacheConflicts: CacheConflicts = new CacheConflicts(this);
  readonly earlierReads: EarlierReads = new EarlierReads(this);
  readonly finder: Finder = new Finder(this);
  readonly registrar: Registrar = new Registrar(this);

  // Claims and watches
  readonly elapsed = new ElapsedClock(this.options.runtime);
  groupTerms: ProvingParts['groupTerms'];
  books: ProvingParts['books'];
  readonly blockingCopies: BlockingCopies = new BlockingCopies(this);
  readonly formerOwners: FormerOwners = new FormerOwners(this);
  readonly claims: Claims = new Claims(this);
  readonly watches: Watches = new Watches(this);
  readonly claimHooks: ClaimHooks = this.claims;
  readonly watchHooks: WatchHooks = this.watches;

  // `listen` adds these if the node has an address.
  handoff: ServingParts['handoff'] | undefined;
  takeoverVotes: ServingParts['takeoverVotes'] | undefined;
  reservations: ServingParts['reservations'] | undefined;
  relayService: ServingParts['relayService'] | undefined;
  watchers: ServingParts['watchers'] | undefined;
  ledger: ServingParts['ledger'];
  joiners: ServingParts['joiners'] | undefined;
  ownPort: ServingParts['ownPort'] | undefined;
  portChecks: ServingParts['portChecks'] | undefined;
  reachability: ServingParts['reachability'] | undefined;
  lostLinks: ServingParts['lostLinks'] | undefined;
  merger: ServingParts['merger'] | undefined;
  replicaHooks: ServingParts['replicaHooks'] | undefined;
  relayHooks: ServingParts['relayHooks'] | undefined;
  answerFindNode: ServingParts['answerFindNode'] = (request, session) =>
    answerAsClient(request, session, this);

  // This comes last, so that a constructor that throws leaves nothing to release.
  readonly interner: InternerUse = interner.open();

  /** Listens on every transport. @throws the errors of the transports. */
  async listen(): Promise<void> {
    if (this.options.maxLeaseMs !== undefined) await usePledges(this);
    const infos: TransportInfo[] = [];
    for (const transport of this.options.transports) {
      if (this.isClosed) throw new DisgoverError('CLOSED', 'the node is closed');
      const info = await transport.listen((link) => this.pool.accept(link, transport.name));
      if (info !== undefined) infos.push(info);
    }
    if (infos.length > 0) await serve(this);
    for (const info of infos) this.pool.rememberOwn(info);
    this.self.setAddresses(infos);
    if (!isPage) watchCertificates(this);
    this.groupSize.reportIfBelowQuorum();
  }

  answerPing(request: Ping, session: Session): Pong | Refusal | Promise<Pong> {
    return answerPing(request, session, this);
  }

  /** Whether this node hosts the contact: it has our addresses, or is our own relayed registration. */
  isHostOf(contact: EncodedContact): boolean {
    if (this.self.canDial(contact)) return this.self.isAt(addressesOf(contact));
    const own = this.contacts.registrations.get(contact.id);
    return own !== undefined && isRelayedOnly(contact) && haveSameAddresses(own, contact);
  }

  /**
   * Sends FIND-NODE to `contact`. `toldBy` named that contact, and is blamed if it is invalid. Only replies
   * for an id become routing hints, because replies for a key rarely name new nodes.
   * @throws as `RpcClient.findNode`, or a contact error.
   */
  findNode(
    contact: EncodedContact,
    query: NodesQuery,
    options: RequestOptions,
    toldBy?: EncodedContact,
  ): Promise<Nodes> {
    // Contacts from replies are parsed lazily, just before they are dialled.
    const parsed = contact.parse();
    if (parsed instanceof Refusal) {
      this.reports.refused((toldBy ?? contact).id, parsed);
      return Promise.reject(DisgoverError.from(parsed));
    }
    return this.client.findNode(contact, query, options, (nodes) => {
      if (nodes.dialBackFailed) this.bootstrap.onUnreached(contact);
      if ('id' in query.target) {
        this.routing.addHints(nodes.contacts, contact);
        this.outOfReach.recordResponse(nodes, contact);
      }
      return nodes.lastTombstone === undefined
        ? nodes
        : reannouncePastTombstones(contact, query, nodes, this, options);
    }) as Promise<Nodes>;
  }

  /** Asks a bridge (a node with transports that we lack) to run the lookup. @throws as `RpcClient.ping`. */
  async findThrough(bridge: EncodedContact, query: NodesQuery, signal: Abortable): Promise<Nodes> {
    try {
      return await this.client.findThrough(bridge, query, { signal });
    } catch (error) {
      // A bridge that limits our rate is alive.
      const isBusy = error instanceof DisgoverError && error.code === 'ERR_RATE_LIMITED';
      if (!signal.aborted && !isBusy) this.bridges.recordFailure(bridge.id);
      throw error;
    }
  }

  /** The contact of the node at an address. @throws as `RpcClient.ping`. */
  async meet(address: TransportInfo, signal: AbortSignal | undefined): Promise<Contact> {
    const own = this.self.contact;
    if (this.self.isAt([address])) return own.contact;
    this.dialPolicy.trust(address);
    // We need only the peer's HELLO. Ask for our own id, which the peer cannot host.
    const peer = await this.client.ping(address, own.idBytes, { signal }, (_pong, session) => session.peer);
    return (peer as EncodedContact).contact;
  }

  /** Lets the dial policy trust a node that the application gave, and pings it for the routing table. */
  add(named: EncodedContact): void {
    const contact = named.apart();
    this.dialPolicy.trust(contact);
    this.dialPolicy.trustKnown(contact);
    this.routing.verify(contact);
  }

  /** Drops a node of the routing table that the application cannot reach. It counts as silent until it responds. */
  suspect(node: EncodedContact): void {
    this.liveness.recordReportedSilence(node);
    void this.quorum.ping(node);
    void this.routing.removeUntilVerified(node);
  }

  /** Ends all timers, sessions and listeners. Idempotent. */
  async close(): Promise<void> {
    const sourcesClosed = this.isClosed ? undefined : this.#end();
    // `async` turns a throw into a rejection, so that the other transports still close.
    const closed = this.options.transports.map(async (transport) => transport.close());
    await Promise.all([sourcesClosed, ...closed]);
  }

  /** Closes everything synchronously except the seed sources, whose promise it returns. */
  #end(): void | Promise<void> {
    this.isClosed = true;
    const closed = new DisgoverError('CLOSED', 'the node is closed');
    this.lookupRunner.close(closed);
    this.registrar.close();
    this.relayService?.close();
    this.handoff?.close();
    const sourcesClosed = this.bootstrap.close();
    this.routing.close();
    this.pool.close();
    this.alarms.close();
    this.tickBudget.close();
    this.interner.release();
    return sourcesClosed;
  }
}
