// Forwards request outcomes and routing table events to the parts of the node that react to them.

import type { Runtime } from '../base/contracts/runtime.js';
import type { DisgoverError } from '../base/errors.js';
import { EncodedContact } from '../base/wire/contact-codec.js';
import type { Bootstrap } from '../dht/bootstrap/bootstrap.js';
import type { Contacts } from '../dht/contacts/contacts.js';
import type { HandOver } from '../dht/holder/hand-over.js';
import type { SilentNodes } from '../dht/lookup/silent-nodes.js';
import type { Peers } from '../dht/peers.js';
import type { Registrar } from '../dht/registrar/registrar.js';
import type { Bridges } from '../dht/relay/bridges.js';
import type { Reports } from '../dht/reports.js';
import type { RoutingEvents } from '../dht/routing/parts.js';
import type { ClientEvents } from '../net/rpc/rpc-call.js';
import { type DialTarget, wasNotDialled } from '../net/session/dial-policy.js';
import type { Session } from '../net/session/session.js';

export interface DispatcherParts {
  readonly options: { readonly runtime: Pick<Runtime, 'now'> };
  readonly routing: { known(node: EncodedContact): EncodedContact | undefined };
  readonly silentNodes: SilentNodes;
  readonly reports: Reports;
  readonly contacts: Contacts;
  readonly bridges: Bridges;
  readonly peers: Peers;
  readonly handOver: HandOver;
  readonly registrar: Registrar;
  readonly reservations: { dropExpired(): void };
  readonly bootstrap: Bootstrap;
}

export class Dispatcher implements ClientEvents, RoutingEvents {
  readonly #parts: DispatcherParts;

  constructor(parts: DispatcherParts) {
    this.#parts = parts;
  }

  onAnswered(target: DialTarget, session: Session): void {
    const { peers, registrar, contacts } = this.#parts;
    if (target instanceof EncodedContact) {
      contacts.hostAnswered(target);
      this.#parts.silentNodes.forget(target);
    }
    peers.onAnswered(target, session);
    registrar.triggers.onAnswered();
  }

  onFailed(target: DialTarget, error: DisgoverError, askedAt: number): void {
    const { reports, peers, registrar, silentNodes, routing, options } = this.#parts;
    reports.count('requestFailed', error.fault);
    if (target instanceof EncodedContact)
      silentNodes.failed(target, error, options.runtime.now(), routing.known(target) !== undefined);
    peers.onFailed(target, error, askedAt);
    if (target instanceof EncodedContact && !wasNotDialled(error)) registrar.triggers.onSilent(target.id);
  }

  onTick(): void {
    const { contacts, registrar, reservations } = this.#parts;
    contacts.dropExpired();
    reservations.dropExpired();
    registrar.triggers.onTick();
  }

  onAdded(node: EncodedContact): void {
    const { reports, bootstrap, registrar, handOver } = this.#parts;
    reports.table('nodeAdded', node);
    bootstrap.onNode(node);
    registrar.onNode(node);
    handOver.sender.joined(node);
  }

  onRemoved(node: EncodedContact): void {
    const { reports, contacts, registrar, handOver, bootstrap } = this.#parts;
    reports.table('nodeRemoved', node);
    contacts.hostLeft(node);
    registrar.triggers.onTableChanged('removed');
    handOver.sender.left(node);
    bootstrap.onNodeGone(node.id);
  }

  onReplaced(former: EncodedContact, by?: EncodedContact): void {
    const { bridges, contacts } = this.#parts;
    bridges.failed(former.id);
    this.#parts.silentNodes.forget(former);
    contacts.doubt(former.id);
    if (by !== undefined) contacts.replicas.replaced(former);
  }
}
