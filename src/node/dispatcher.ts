// Forwards request outcomes and routing table events to the parts of the node that react to them.

import type { DisgoverError } from '../base/errors.js';
import { EncodedContact } from '../base/wire/contact-codec.js';
import type { Bootstrap } from '../dht/bootstrap/bootstrap.js';
import type { Contacts } from '../dht/contacts/contacts.js';
import type { HandOver } from '../dht/holder/hand-over.js';
import type { Peers } from '../dht/peers.js';
import type { Registrar } from '../dht/registrar/registrar.js';
import type { Bridges } from '../dht/relay/bridges.js';
import type { Reports } from '../dht/reports.js';
import type { RoutingEvents } from '../dht/routing/parts.js';
import type { ClientEvents } from '../net/rpc/rpc-call.js';
import type { DialTarget } from '../net/session/dial-policy.js';
import { wasNotDialled } from '../net/session/dial-policy.js';
import type { Session } from '../net/session/session.js';

export interface DispatcherParts {
  readonly reports: Reports;
  readonly contacts: Contacts;
  readonly bridges: Bridges;
  readonly peers: Peers;
  readonly handOver: HandOver;
  readonly registrar: Registrar;
  readonly bootstrap: Bootstrap;
}

export class Dispatcher implements ClientEvents, RoutingEvents {
  readonly #parts: DispatcherParts;

  constructor(parts: DispatcherParts) {
    this.#parts = parts;
  }

  onAnswered(target: DialTarget, session: Session): void {
    const { peers, registrar, contacts } = this.#parts;
    if (target instanceof EncodedContact) contacts.deadHosts.delete(target);
    peers.onAnswered(target, session);
    registrar.triggers.onAnswered();
  }

  onFailed(target: DialTarget, error: DisgoverError, askedAt: number): void {
    const { reports, peers, registrar } = this.#parts;
    reports.count('requestFailed', error.fault);
    peers.onFailed(target, error, askedAt);
    if (target instanceof EncodedContact && !wasNotDialled(error)) registrar.triggers.onSilent(target.id);
  }

  onTick(): void {
    const { contacts, registrar, handOver } = this.#parts;
    contacts.held.dropExpired();
    handOver.onNodesChanged();
    registrar.triggers.onTick();
  }

  onAdded(node: EncodedContact): void {
    const { reports, bootstrap, registrar, handOver } = this.#parts;
    reports.table('nodeAdded', node);
    bootstrap.onNode(node);
    registrar.onNode(node);
    handOver.onNodesChanged();
  }

  onRemoved(node: EncodedContact): void {
    const { reports, contacts, registrar, handOver, bootstrap } = this.#parts;
    reports.table('nodeRemoved', node);
    contacts.cache.forgetHost(node);
    registrar.triggers.onTableChanged('removed');
    handOver.left(node);
    bootstrap.onNodeGone(node.id);
  }

  onReplaced(former: EncodedContact, by?: EncodedContact): void {
    const { bridges, contacts } = this.#parts;
    bridges.failed(former.id);
    contacts.cache.delete(former.id);
    if (by !== undefined) contacts.replaced(former);
  }
}
