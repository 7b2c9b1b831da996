// Forwards incoming links, session events and requests to the parts of the node that handle them.

import { areDifferentArbiters } from '../base/arbiter/described.js';
import type { Refusal } from '../base/errors.js';
import type { ContactId } from '../base/id/contact-id.js';
import type { Key } from '../base/id/key.js';
import type { Alarms } from '../base/runtime/alarms.js';
import type { TickBudget } from '../base/runtime/tick-budget.js';
import type { EncodedContact } from '../base/wire/contact-codec.js';
import {
  type Claim,
  type FindNode,
  type HandedOver,
  type Hello,
  type News,
  NONCE_BYTES,
  type Poll,
  type Question,
  type Request,
  type Reserve,
  type Vote,
  type Wanted,
} from '../base/wire/messages.js';
import type { Reservations } from '../dht/claim/reservations.js';
import type { Contacts } from '../dht/contacts/contacts.js';
import type { HandOver } from '../dht/holder/hand-over.js';
import type { Holder } from '../dht/holder/holder.js';
import type { ResolvedOptions } from '../dht/options.js';
import type { OwnNode } from '../dht/own-node.js';
import type { Peers } from '../dht/peers.js';
import type { Registrar } from '../dht/registrar/registrar.js';
import type { RelayService } from '../dht/relay/relay-service.js';
import type { Reports } from '../dht/reports.js';
import { reachOf } from '../dht/routing/reach.js';
import type { Routing } from '../dht/routing/routing.js';
import type { Watchers } from '../dht/watch/watchers.js';
import type { Extensions } from '../net/extensions.js';
import { type ReceiveParts, Receiver } from '../net/rpc/receive.js';
import type { HandshakeContext } from '../net/session/handshake.js';
import type { PeerKeyCache } from '../net/session/peer-key-cache.js';
import type { RateLimiter } from '../net/session/rate-limiter.js';
import { RoundTrip } from '../net/session/round-trip.js';
import type { SeenNonces } from '../net/session/seen-nonces.js';
import type { Session, SessionHost } from '../net/session/session.js';

export interface InboundParts {
  readonly options: ResolvedOptions;
  readonly self: OwnNode;
  readonly reports: Reports;
  readonly extensions: Extensions;
  readonly alarms: Alarms;
  readonly tickBudget: TickBudget;
  readonly peerKeys: PeerKeyCache;
  readonly seenNonces: SeenNonces;
  readonly rateLimiter: RateLimiter;
  readonly contacts: Contacts;
  readonly routing: Routing;
  readonly peers: Peers;
  readonly holder: Holder;
  readonly handOver: HandOver;
  readonly relayService: RelayService;
  readonly registrar: Registrar;
  readonly reservations: Reservations;
  readonly watchers: Watchers;
}

export class Inbound implements SessionHost, ReceiveParts {
  readonly k: number;
  readonly now: () => number;
  readonly alarms: Alarms;
  readonly admit: ResolvedOptions['admit'];
  readonly extensions: Extensions;
  readonly handshake: HandshakeContext;
  readonly roundTrip: RoundTrip;
  readonly #receiver = new Receiver(this);
  readonly #parts: InboundParts;

  constructor(parts: InboundParts) {
    this.#parts = parts;
    const { options, self, reports, alarms, peerKeys, seenNonces, extensions } = parts;
    const { runtime } = options;
    this.k = options.k;
    this.now = () => runtime.now();
    this.alarms = alarms;
    this.admit = options.admit;
    this.extensions = extensions;
    this.roundTrip = new RoundTrip(reports.isTimed ? (ms) => reports.took('request', ms) : undefined);
    this.handshake = {
      own: () => self.contact,
      group: options.group,
      nonce: () => runtime.randomBytes(NONCE_BYTES),
      identity: options.identity,
      requiresIdentity: options.requireIdentity,
      secrets: options.secrets,
      peerKeys,
      seenNonces,
      arbiter: options.arbiterText,
      replicas: options.replicas === options.k ? undefined : options.replicas,
      greeting: (isForTwin) => extensions.greeting(isForTwin),
      onAdmitted: (hello) => this.#compareOptions(hello),
      onSignature: (what) => reports.count(what === 'made' ? 'signatureMade' : 'signatureChecked'),
    };
  }

  // Links and sessions

  mayConnect(remote: string): boolean {
    return this.#parts.rateLimiter.mayConnect(remote);
  }

  onOpen(session: Session): void {
    if (!session.isGuest) this.#parts.peers.onSession(session);
    this.extensions.opened(session);
  }

  onFrame(session: Session, frame: Uint8Array): void {
    this.#receiver.receive(session, frame);
  }

  onMember(session: Session): void {
    this.#parts.peers.onSession(session);
  }

  onClosed(session: Session): void {
    const { peers, relayService, registrar } = this.#parts;
    peers.onSessionClosed(session);
    relayService.forget(session);
    registrar.onSessionClosed(session);
    this.extensions.closed(session);
  }

  onRefused(session: Session, refusal: Refusal): void {
    this.#parts.reports.refused(session.remote, refusal);
  }

  onError(error: unknown): void {
    this.#parts.reports.fault(error);
  }

  onUnknownPart(): void {
    this.#parts.reports.count('unknownPart');
  }

  /** Warns if the peer has other options of the group. Peers that cannot be dialled hold nothing, and may. */
  #compareOptions({ contact: peer, arbiter, replicas = this.k }: Hello): void {
    const { options, reports } = this.#parts;
    if (peer.contact.transport === undefined) return;
    if (arbiter !== undefined && areDifferentArbiters(options.arbiterText, arbiter))
      reports.otherArbiter(peer, options.arbiterText, arbiter);
    if (replicas !== options.replicas) reports.otherReplicas(peer, options.replicas, replicas);
  }

  // Requests

  throttle(request: Request, session: Session): Promise<Refusal> | undefined {
    return this.#parts.rateLimiter.throttle(request, session);
  }

  turn(): Promise<void> | undefined {
    return this.#parts.tickBudget.next();
  }

  own(): EncodedContact {
    return this.#parts.self.contact;
  }

  hosted(id: ContactId): EncodedContact | undefined {
    return this.#parts.registrar.standing.current(id);
  }

  wordOn(id: ContactId, question: Question): ReturnType<Registrar['wordOn']> {
    return this.#parts.registrar.wordOn(id, question);
  }

  exact(id: ContactId, wanted?: Wanted): ReturnType<Holder['exact']> {
    return this.#parts.holder.exact(id, wanted);
  }

  closest(target: Key, count: number, asker: Session): readonly EncodedContact[] {
    return this.#parts.routing.closest(target, count, reachOf(asker));
  }

  isHolder(target: Key, asker: Session): boolean {
    return !this.#parts.routing.isTooFarToHold(target, reachOf(asker));
  }

  isBeyond(asker: Session): boolean {
    return this.#parts.routing.isBeyond(reachOf(asker));
  }

  isNew(): boolean {
    const { options, holder } = this.#parts;
    return options.replicas < options.k && holder.isNew;
  }

  isUnreached(asker: Session): boolean {
    return this.#parts.holder.isUnreached(asker);
  }

  isDeferred(asker: Session): boolean {
    return this.#parts.holder.isDeferred(asker);
  }

  isDeclined(contact: EncodedContact): boolean {
    return this.#parts.contacts.held.isDeclined(contact);
  }

  findFor(id: ContactId, asker: Session, wanted: Wanted): ReturnType<RelayService['finds']['run']> {
    return this.#parts.relayService.finds.run(id, asker, wanted);
  }

  passOn(id: ContactId, asker: Session, question?: Question): ReturnType<RelayService['hosts']['ping']> {
    return this.#parts.relayService.hosts.ping(id, asker, question);
  }

  ready(request: FindNode, session: Session): Promise<void> | undefined {
    const { holder, peers } = this.#parts;
    return holder.ready(request, session) ?? peers.ready(request, session);
  }

  announced(contact: EncodedContact, session: Session, request: FindNode): ReturnType<Holder['announced']> {
    return this.#parts.holder.announced(contact, session, request);
  }

  withdrawn(contact: EncodedContact, session: Session, request: FindNode): Refusal | undefined {
    return this.#parts.holder.withdrawn(contact, session, request);
  }

  vote(reserve: Reserve, claimant: Session): Vote {
    return this.#parts.reservations.vote(reserve, claimant);
  }

  watch(id: ContactId, { peer }: Session, answer: ReturnType<Holder['exact']>): number {
    return this.#parts.watchers.add(id, (peer as EncodedContact).id, answer);
  }

  poll(poll: Poll, watcher: Session): Promise<News> {
    return this.#parts.watchers.poll(poll, watcher);
  }

  joined({ peer }: Session): void {
    this.#parts.handOver.sender.joined(peer as EncodedContact);
  }

  handedOver(contacts: readonly HandedOver[]): void {
    this.#parts.handOver.receiver.take(contacts);
  }

  isAnnounced(claim: Claim): boolean {
    return this.#parts.handOver.isAnnounced(claim);
  }
}
