// Forwards incoming links, session events and frames to the parts of the node that handle them.

import { areDifferentArbiters } from '../base/arbiter/described.js';
import type { Alarms } from '../base/runtime/alarms.js';
import { NONCE_BYTES } from '../base/wire/layout.js';
import type { Hello } from '../base/wire/messages.js';
import type { EarlierReads } from '../dht/entities/find/earlier-reads.js';
import type { Handoff } from '../dht/entities/holder/handoff.js';
import type { Registrar } from '../dht/entities/registrar/registrar.js';
import type { GroupSize } from '../dht/features/claim/group-size.js';
import type { GroupTerms } from '../dht/features/claim/pledges/terms.js';
import type { RelayService } from '../dht/features/relay-service/relay-service.js';
import type { Watches } from '../dht/features/watch/watches.js';
import type { OwnPort } from '../dht/kademlia/join/own-port.js';
import type { Peers } from '../dht/kademlia/join/peers.js';
import type { Reachability } from '../dht/kademlia/join/reachability.js';
import type { SelfLookup } from '../dht/kademlia/join/self-lookup.js';
import type { ResolvedOptions } from '../dht/options.js';
import type { OwnNode } from '../dht/own-node.js';
import type { Reports } from '../dht/reports.js';
import type { Extensions } from '../net/extensions.js';
import { type ReceiveDeps, Receiver } from '../net/rpc/receive.js';
import type { PeerKeyCache } from '../net/session/peer-key-cache.js';
import type { RateLimiter } from '../net/session/rate-limiter.js';
import type { SharedRoundTrip } from '../net/session/round-trip.js';
import type { SeenNonces } from '../net/session/seen-nonces.js';
import type { SessionHost } from '../net/session/session.js';
import type { SessionPool } from '../net/session/session-pool.js';

export type InboundDeps = ReceiveDeps & {
  readonly options: ResolvedOptions;
  readonly self: OwnNode;
  readonly reports: Reports;
  readonly groupTerms: GroupTerms | undefined;
  readonly extensions: Extensions;
  readonly alarms: Alarms;
  readonly peerKeys: PeerKeyCache;
  readonly seenNonces: SeenNonces;
  readonly rateLimiter: RateLimiter;
  readonly roundTrip: SharedRoundTrip;
  readonly pool: Pick<SessionPool, 'idle'>;
  readonly peers: Peers;
  readonly selfLookup: SelfLookup;
  readonly ownPort: OwnPort | undefined;
  readonly reachability: Reachability | undefined;
  readonly groupSize: GroupSize;
  readonly relayService: RelayService | undefined;
  readonly registrar: Registrar;
  readonly handoff: Handoff | undefined;
  readonly watches: Watches;
  readonly earlierReads: EarlierReads;
};

/** The parts above the sessions are created later, so the handlers read them from `parts`. */
export function sessionHostOf(deps: InboundDeps): SessionHost {
  const { options, self, reports, alarms, peerKeys, seenNonces, extensions, rateLimiter, roundTrip } = deps;
  const { runtime } = options;
  const receiver = new Receiver(deps);
  return {
    now: () => runtime.now(),
    alarms,
    idleMs: options.sessionIdleMs,
    maxSessions: options.maxSessions,
    admit: options.admit,
    extensions,
    roundTrip,
    handshake: {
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
      quorum: options.quorum,
      maxLeaseMs: options.maxLeaseMs,
      sendsOwnShare: true,
      isForming: () => deps.groupSize.isForming,
      portReport: () => deps.ownPort?.report,
      greeting: (isForTwin) => extensions.greeting(isForTwin),
      onAdmitted: (hello) => onAdmitted(hello, deps),
      onSignature: (what) => reports.count(what === 'made' ? 'signatureMade' : 'signatureChecked'),
    },
    mayConnect: (remote) => rateLimiter.mayConnect(remote),
    onOpen: (session) => {
      if (!session.isGuest) deps.peers.onSession(session);
      extensions.opened(session);
    },
    onFrame: (session, frame) => receiver.receive(session, frame),
    onMember: (session) => deps.peers.onSession(session),
    onIdleChanged: (session) => {
      if (session.isIdle) deps.peers.onSessionIdle(session);
    },
    onClosed: (session) => {
      deps.peers.onSessionClosed(session);
      deps.relayService?.forget(session);
      deps.handoff?.shareSender.forget(session);
      deps.registrar.onSessionClosed(session);
      const { peer, isProved, endedBy } = session;
      if (peer !== undefined && isProved && endedBy?.code === 'LINK_LOST') deps.watches.onLinkLost(peer);
      if (peer !== undefined && session.isGoodbye) deps.earlierReads.onGoodbye(peer);
      extensions.closed(session);
    },
    onRefused: (session, refusal, by) => reports.refused(session.remote, refusal, by),
    onFull: () => reports.sessionsFull(options.maxSessions),
    onError: (error) => reports.fault(error),
  };
}

/** Learns what the peer says of the group, and warns if its options differ. Peers that cannot be dialled hold nothing, and may. */
function onAdmitted(
  hello: Hello,
  { options, reports, groupSize, groupTerms, reachability, ownPort, selfLookup, pool }: InboundDeps,
): void {
  const { contact: peer, arbiter, replicas = options.k } = hello;
  // Only a peer that has dialled our contact expects our id. A seed's address may differ from the advertised one.
  if (hello.expectedId !== undefined) {
    reachability?.onDialled();
    ownPort?.onDialledBy(peer);
    pool.idle.onDialled();
  }
  if (peer.contact.transport === undefined) return;
  if (!hello.isForming && groupSize.isForming) {
    // So far we have met only nodes that grant no claims. The peer's part of the group may have owners, so we join it anew.
    if (selfLookup.isRequested) void selfLookup.request([peer]);
    groupSize.onFormedPeer();
  }
  if (groupTerms !== undefined) groupTerms.onHello(hello);
  else if (hello.quorum !== options.quorum) reports.warnOfOtherQuorum(peer, options.quorum, hello.quorum);
  if (arbiter !== undefined && areDifferentArbiters(options.arbiterText, arbiter))
    reports.warnOfOtherArbiter(peer, options.arbiterText, arbiter);
  if (replicas !== options.replicas) reports.warnOfOtherReplicas(peer, options.replicas, replicas);
}
