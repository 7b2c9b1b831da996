// Forwards request outcomes, and the events of the routing table and the contacts, to the parts of the node that react to them.

import type { DisgoverError } from '../base/errors.js';
import type { ContactId } from '../base/id/contact-id.js';
import { EncodedContact } from '../base/wire/contact-codec.js';
import type { Notices } from '../dht/entities/confirm/notices.js';
import type { Contacts } from '../dht/entities/contacts/contacts.js';
import type { HostCopy } from '../dht/entities/contacts/copy.js';
import type { ContactEvents } from '../dht/entities/contacts/deps.js';
import type { Handoff } from '../dht/entities/holder/handoff.js';
import type { Registrar } from '../dht/entities/registrar/registrar.js';
import type { GroupSize } from '../dht/features/claim/group-size.js';
import type { Leases } from '../dht/features/claim/leases.js';
import type { Bridges } from '../dht/kademlia/bridges/bridges.js';
import type { Bootstrap } from '../dht/kademlia/join/bootstrap.js';
import type { Peers } from '../dht/kademlia/join/peers.js';
import type { Liveness } from '../dht/kademlia/liveness/liveness.js';
import type { PeerReports } from '../dht/kademlia/liveness/peer-reports.js';
import type { RoutingEvents } from '../dht/kademlia/routing/deps.js';
import type { Reports } from '../dht/reports.js';
import type { ClientEvents } from '../net/rpc/rpc-call.js';
import type { DialTarget } from '../net/session/dial-policy.js';
import type { Session } from '../net/session/session.js';

export interface DispatcherDeps {
  readonly options: { readonly runtime: { now(): number } };
  readonly routing: {
    storedContactOf(node: EncodedContact): EncodedContact | undefined;
    checkNeighbours(): void;
  };
  readonly liveness: Liveness;
  readonly self: { readonly contact: EncodedContact };
  readonly groupSize: Pick<GroupSize, 'onNodeAdded' | 'onNodeRemoved'>;
  readonly peerReports: PeerReports;
  readonly indirectProbes: { onFailure(): void };
  readonly reports: Reports;
  readonly contacts: Contacts;
  readonly bridges: Bridges;
  readonly peers: Peers;
  readonly notices: Notices;
  readonly handoff: Handoff | undefined;
  readonly registrar: Registrar;
  readonly interner: { dropUnused(now: number): void };
  readonly reservations: { dropExpired(): void } | undefined;
  readonly formerOwners: { dropExpired(): void };
  readonly groupTerms: { onNodeAdded(node: EncodedContact): void; recount(): void } | undefined;
  readonly books: { dropEmpty(): void } | undefined;
  readonly ledger: { dropExpired(): void } | undefined;
  readonly claims: { readonly size: number; readonly ownerships?: { readonly leases: Leases } };
  readonly bootstrap: Bootstrap;
}

export class Dispatcher implements ClientEvents, RoutingEvents, ContactEvents {
  readonly #deps: DispatcherDeps;

  constructor(deps: DispatcherDeps) {
    this.#deps = deps;
  }

  onAnswered(target: DialTarget, session: Session, askedAt: number): void {
    const { peers, registrar, contacts, liveness } = this.#deps;
    const node = target instanceof EncodedContact ? target : undefined;
    if (node !== undefined) contacts.onHostAnswered(node);
    this.#deps.claims.ownerships?.leases.beforeResponse();
    const outage = liveness.recordResponse(node, askedAt);
    peers.onAnswered(target, session);
    if (outage !== undefined) registrar.triggers.onOutageEnded(outage);
  }

  onFailed(target: DialTarget, error: DisgoverError, askedAt: number): void {
    const { reports, peers, liveness, routing } = this.#deps;
    reports.count('requestFailed', error.fault);
    if (target instanceof EncodedContact) {
      const isInTable = routing.storedContactOf(target) !== undefined;
      liveness.recordFailure(target, error, isInTable);
      if (isInTable) this.#deps.peerReports.onFailed(target, error);
    }
    this.#deps.indirectProbes.onFailure();
    peers.onFailed(target, error, askedAt);
  }

  /** The process was stopped for a while. Holders may have given up on it, and it may have missed goodbyes. */
  onStalled(): void {
    this.#deps.registrar.triggers.onStalled();
    this.#deps.routing.checkNeighbours();
  }

  onTick(): void {
    const { contacts, registrar, reservations, formerOwners, claims, peers } = this.#deps;
    contacts.dropExpired();
    this.#deps.interner.dropUnused(this.#deps.options.runtime.now());
    this.#deps.liveness.dropExpired();
    reservations?.dropExpired();
    formerOwners.dropExpired();
    claims.ownerships?.leases.renewOrExpire();
    if (claims.size === 0) this.#deps.books?.dropEmpty();
    this.#deps.groupTerms?.recount();
    this.#deps.ledger?.dropExpired();
    registrar.triggers.onTick();
    peers.onTick();
  }

  onAdded(node: EncodedContact): void {
    const { reports, bootstrap, registrar, handoff } = this.#deps;
    reports.emitTableChange('nodeAdded', node);
    this.#deps.groupSize.onNodeAdded(node);
    this.#deps.groupTerms?.onNodeAdded(node);
    bootstrap.onNodeAdded(node);
    registrar.onNodeAdded(node);
    handoff?.onNodeAdded(node);
  }

  onRemoved(node: EncodedContact): void {
    const { reports, peers, contacts, registrar, handoff, bootstrap } = this.#deps;
    reports.emitTableChange('nodeRemoved', node);
    this.#deps.groupTerms?.recount();
    this.#deps.groupSize.onNodeRemoved();
    peers.onRemoved(node);
    contacts.onHostLeft(node);
    registrar.triggers.onTableChanged('removed');
    handoff?.onNodeLeft(node);
    bootstrap.onNodeGone(node.id);
  }

  onRanked(id: ContactId, isConfirmed: boolean): void {
    this.#deps.registrar.winners.checkDisplacement(id, isConfirmed);
  }

  onChallenged(id: ContactId): void {
    this.#deps.registrar.triggers.onChallenged(id);
  }

  onOutranked(loser: HostCopy, afterMs?: number): void {
    void this.#deps.notices.notifyLoser(loser, afterMs);
  }

  onSetFull(id: ContactId): void {
    this.#deps.reports.registrationRefused({ id, holder: this.#deps.self.contact.id, code: 'SET_FULL' });
  }

  onSetStored(id: ContactId): void {
    this.#deps.handoff?.setRepair.onSetStored(id);
  }

  onKeyReused(earlier: HostCopy): void {
    void this.#deps.notices.checkEarlierProcess(earlier);
  }

  onReplaced(former: EncodedContact, by?: EncodedContact): void {
    const { bridges, contacts } = this.#deps;
    bridges.recordFailure(former.id);
    this.#deps.liveness.recordDeparture(former);
    contacts.dropCached(former.id);
    if (by !== undefined) contacts.replicas.removeEndedWith(former, by);
  }
}
