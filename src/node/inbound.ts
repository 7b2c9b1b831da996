// Forwards incoming links, session events and frames to the parts of the node that handle them.

import { areDifferentArbiters } from '../base/arbiter/described.js';
import type { Refusal } from '../base/errors.js';
import type { Alarms } from '../base/runtime/alarms.js';
import { type Hello, NONCE_BYTES } from '../base/wire/messages.js';
import type { ResolvedOptions } from '../dht/options.js';
import type { OwnNode } from '../dht/own-node.js';
import type { Peers } from '../dht/peers.js';
import type { Registrar } from '../dht/registrar/registrar.js';
import type { RelayService } from '../dht/relay/relay-service.js';
import type { Reports } from '../dht/reports.js';
import type { Extensions } from '../net/extensions.js';
import { type ReceiveParts, Receiver } from '../net/rpc/receive.js';
import type { HandshakeContext } from '../net/session/handshake.js';
import type { PeerKeyCache } from '../net/session/peer-key-cache.js';
import type { RateLimiter } from '../net/session/rate-limiter.js';
import { RoundTrip } from '../net/session/round-trip.js';
import type { SeenNonces } from '../net/session/seen-nonces.js';
import type { Session, SessionHost } from '../net/session/session.js';

export type InboundParts = ReceiveParts & {
  readonly options: ResolvedOptions;
  readonly self: OwnNode;
  readonly reports: Reports;
  readonly extensions: Extensions;
  readonly alarms: Alarms;
  readonly peerKeys: PeerKeyCache;
  readonly seenNonces: SeenNonces;
  readonly rateLimiter: RateLimiter;
  readonly peers: Peers;
  readonly relayService: RelayService;
  readonly registrar: Registrar;
};

export class Inbound implements SessionHost {
  readonly now: () => number;
  readonly alarms: Alarms;
  readonly admit: ResolvedOptions['admit'];
  readonly extensions: Extensions;
  readonly handshake: HandshakeContext;
  readonly roundTrip: RoundTrip;
  readonly #receiver: Receiver;
  readonly #parts: InboundParts;

  constructor(parts: InboundParts) {
    this.#parts = parts;
    const { options, self, reports, alarms, peerKeys, seenNonces, extensions } = parts;
    const { runtime } = options;
    this.#receiver = new Receiver(parts);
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

  /** Warns if the peer has other options of the group. Peers that cannot be dialled hold nothing, and may. */
  #compareOptions({ contact: peer, arbiter, replicas = this.#parts.options.k }: Hello): void {
    const { options, reports } = this.#parts;
    if (peer.contact.transport === undefined) return;
    if (arbiter !== undefined && areDifferentArbiters(options.arbiterText, arbiter))
      reports.otherArbiter(peer, options.arbiterText, arbiter);
    if (replicas !== options.replicas) reports.otherReplicas(peer, options.replicas, replicas);
  }
}
