// Creates the parts of one node and connects them. The public API is in disgover.ts.

import { isPage } from '#platform';
import type { Contact } from '../base/contracts/contact.js';
import type { TransportInfo } from '../base/contracts/transport.js';
import { DisgoverError, Refusal } from '../base/errors.js';
import { limits } from '../base/limits.js';
import type { Abortable } from '../base/runtime/abort.js';
import { Alarms } from '../base/runtime/alarms.js';
import { TickBudget } from '../base/runtime/tick-budget.js';
import { wallClock } from '../base/runtime/wall-clock.js';
import { addressesOf, haveSameAddresses, isRelayedOnly } from '../base/wire/addresses.js';
import type { EncodedContact } from '../base/wire/contact-codec.js';
import { retainInterner } from '../base/wire/contact-interner.js';
import type { Nodes } from '../base/wire/messages.js';
import { Bootstrap } from '../dht/bootstrap/bootstrap.js';
import { SelfLookup } from '../dht/bootstrap/self-lookup.js';
import { Claims } from '../dht/claim/claims.js';
import { Reservations } from '../dht/claim/reservations.js';
import { Confirmer } from '../dht/confirm/confirmer.js';
import { HostChecks } from '../dht/confirm/host-checks.js';
import { Notices } from '../dht/confirm/notices.js';
import { liftWithdrawals } from '../dht/confirm/released.js';
import { Admission } from '../dht/contacts/admission.js';
import { Arbitration } from '../dht/contacts/arbitrate.js';
import { Contacts } from '../dht/contacts/contacts.js';
import { HandOver } from '../dht/holder/hand-over.js';
import { Holder } from '../dht/holder/holder.js';
import { Finder } from '../dht/lookup/find.js';
import { LookupRunner } from '../dht/lookup/lookup-runner.js';
import { SilentNodes } from '../dht/lookup/silent-nodes.js';
import type { ResolvedOptions } from '../dht/options.js';
import { OwnNode } from '../dht/own-node.js';
import { Peers } from '../dht/peers.js';
import { Registrar } from '../dht/registrar/registrar.js';
import { Bridges } from '../dht/relay/bridges.js';
import { OutOfReach } from '../dht/relay/out-of-reach.js';
import { RelayService } from '../dht/relay/relay-service.js';
import { Reports } from '../dht/reports.js';
import { Quarantine } from '../dht/routing/quarantine.js';
import { Routing } from '../dht/routing/routing.js';
import { Watchers } from '../dht/watch/watchers.js';
import { Watches } from '../dht/watch/watches.js';
import { Extensions } from '../net/extensions.js';
import { type NodesQuery, type RequestOptions, RpcClient } from '../net/rpc/client.js';
import { DialPolicy } from '../net/session/dial-policy.js';
import { PeerKeyCache } from '../net/session/peer-key-cache.js';
import { RateLimiter } from '../net/session/rate-limiter.js';
import type { RoundTrip } from '../net/session/round-trip.js';
import { SeenNonces } from '../net/session/seen-nonces.js';
import { SessionPool } from '../net/session/session-pool.js';
import { Dispatcher } from './dispatcher.js';
import { Inbound } from './inbound.js';

const SEED_BYTES = 32;

export class Engine {
  readonly options: ResolvedOptions;
  readonly reports: Reports;
  readonly self: OwnNode;
  readonly alarms: Alarms;
  /** Limits the batches of announced contacts that one turn of the event loop stores. */
  readonly tickBudget: TickBudget;
  readonly extensions: Extensions;
  readonly arbitration: Arbitration;
  readonly admission: Admission | undefined;
  readonly contacts: Contacts;
  /** Contacts that the application reported with `unreachable`. */
  readonly unreachable = new Quarantine(limits.unreachableDecayMs);
  readonly peerKeys: PeerKeyCache;
  readonly seenNonces = new SeenNonces();
  readonly dialPolicy: DialPolicy;
  readonly rateLimiter: RateLimiter;
  /** The round-trip estimate over all peers. */
  readonly roundTrip: RoundTrip;
  readonly pool: SessionPool;
  readonly client: RpcClient;
  readonly peers: Peers;
  readonly bridges: Bridges;
  readonly routing: Routing;
  readonly lookupRunner: LookupRunner;
  readonly silentNodes = new SilentNodes();
  readonly dispatcher: Dispatcher = new Dispatcher(this);
  readonly outOfReach: OutOfReach;
  readonly hostChecks: HostChecks;
  readonly confirmer: Confirmer;
  readonly notices: Notices;
  readonly finder: Finder;
  readonly holder: Holder;
  readonly handOver: HandOver;
  readonly relayService: RelayService;
  readonly registrar: Registrar;
  readonly reservations: Reservations;
  readonly claims: Claims;
  readonly watchers: Watchers;
  readonly watches: Watches;
  readonly selfLookup: SelfLookup;
  readonly bootstrap: Bootstrap;
  readonly #releaseInterner: () => void;
  #isClosed = false;

  /** Each part receives the engine as its `parts`. A part's constructor may use only earlier parts. */
  constructor(options: ResolvedOptions) {
    const { runtime, k } = options;
    const now = () => runtime.now();
    this.options = options;
    this.reports = new Reports(options.logger, options.metrics, options.hasLogger);
    this.self = new OwnNode(options);
    this.alarms = new Alarms(runtime, () => this.registrar.triggers.onStalled());
    this.tickBudget = new TickBudget(runtime, limits.partsInTurn);
    const { reports, self, alarms } = this;
    this.extensions = new Extensions((error) => reports.fault(error));

    // Contacts
    const onArbiterFault = reports.arbiterFault.bind(reports);
    this.arbitration = new Arbitration(options.arbiter, now, onArbiterFault, options.arbiterParts);
    const { arbiterAdmission } = options;
    this.admission =
      arbiterAdmission && new Admission(arbiterAdmission, () => wallClock(runtime), onArbiterFault);
    this.contacts = new Contacts(this);

    // Sessions and requests
    const { dispatcher } = this;
    this.peerKeys = new PeerKeyCache(() => runtime.randomBytes(SEED_BYTES));
    this.dialPolicy = new DialPolicy(this);
    this.rateLimiter = new RateLimiter(this);
    const inbound = new Inbound(this);
    this.roundTrip = inbound.roundTrip;
    this.pool = new SessionPool(options.transports, inbound, this.dialPolicy);
    this.client = new RpcClient(this.pool, dispatcher);

    // Routing
    this.peers = new Peers(this);
    this.bridges = new Bridges(self.transportNames);
    this.routing = new Routing({
      own: self.contact.key,
      k,
      replicas: options.replicas,
      runtime,
      alarms,
      arbitrate: (incumbent, candidate) => this.arbitration.decide(incumbent, candidate),
      isDialable: (contact) => self.canDial(contact),
      hintBytes: options.hintBytes,
      fillsBuckets: !isPage,
      isDialOnly: () => self.isDialOnly,
      peers: this.peers,
      events: dispatcher,
    });
    this.lookupRunner = new LookupRunner(this);
    this.selfLookup = new SelfLookup(this);
    this.bootstrap = new Bootstrap(this);

    // Finding, holding and registering
    this.outOfReach = new OutOfReach(this);
    this.hostChecks = new HostChecks(this);
    this.confirmer = new Confirmer(this);
    this.notices = new Notices(this);
    this.finder = new Finder(this);
    this.holder = new Holder(this);
    this.handOver = new HandOver(this);
    this.relayService = new RelayService(this);
    this.registrar = new Registrar(this);

    // Claims and watches
    this.reservations = new Reservations(this);
    this.claims = new Claims(this);
    this.watchers = new Watchers(this);
    this.watches = new Watches(this);
    // This comes last, so that a constructor that throws leaves nothing to release.
    this.#releaseInterner = retainInterner();
  }

  /** Listens on every transport. @throws the errors of the transports. */
  async listen(): Promise<void> {
    const infos: TransportInfo[] = [];
    for (const transport of this.options.transports) {
      if (this.#isClosed) throw new DisgoverError('CLOSED', 'the node is closed');
      const info = await transport.listen((link) => this.pool.accept(link, transport.name));
      if (info !== undefined) infos.push(info);
    }
    for (const info of infos) this.pool.rememberOwn(info);
    this.self.listensAt(infos);
  }

  /** Whether this node hosts the contact: it has our addresses, or is our own relayed registration. */
  isHostOf(contact: EncodedContact): boolean {
    if (this.self.canDial(contact)) return this.self.isAt(addressesOf(contact));
    const own = this.contacts.registrations.own(contact.id);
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
      if ('id' in query.target) {
        this.routing.heard(nodes.contacts, contact);
        this.outOfReach.heard(nodes, contact);
      }
      return nodes.mark === undefined ? nodes : liftWithdrawals(contact, query, nodes, this, options);
    }) as Promise<Nodes>;
  }

  /** Asks a bridge (a node with transports that we lack) to run the lookup. @throws as `RpcClient.ping`. */
  async findThrough(bridge: EncodedContact, query: NodesQuery, signal: Abortable): Promise<Nodes> {
    try {
      return await this.client.findThrough(bridge, query, { signal });
    } catch (error) {
      // A bridge that limits our rate is alive.
      const isBusy = error instanceof DisgoverError && error.code === 'ERR_RATE_LIMITED';
      if (!signal.aborted && !isBusy) this.bridges.failed(bridge.id);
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

  /** Ends all timers, sessions and listeners. Idempotent. */
  async close(): Promise<void> {
    const sourcesClosed = this.#isClosed ? undefined : this.#end();
    // `async` turns a throw into a rejection, so that the other transports still close.
    const closed = this.options.transports.map(async (transport) => transport.close());
    await Promise.all([sourcesClosed, ...closed]);
  }

  /** Closes everything synchronously except the seed sources, whose promise it returns. */
  #end(): void | Promise<void> {
    this.#isClosed = true;
    const closed = new DisgoverError('CLOSED', 'the node is closed');
    this.lookupRunner.close(closed);
    this.registrar.close();
    this.relayService.close();
    this.handOver.close();
    const sourcesClosed = this.bootstrap.close();
    this.routing.close();
    this.pool.close();
    this.alarms.close();
    this.tickBudget.close();
    this.#releaseInterner();
    return sourcesClosed;
  }
}
