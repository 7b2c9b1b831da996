// Finds out whether peers can dial this node.
//
// A node with a wrong advertised address joins like any other, since it makes the connections. But it enters no routing
// table, and no holder keeps its registrations. A peer that has failed to dial it back says so in its responses.
//
// A firewall can also begin to block a node that peers have dialled before. Its open connections then hide that from it.
//
// Invariant: a node that has ever been dialled counts as undiallable only if several peers say so, they are most of its peers,
// and nobody has dialled it for BLOCKED_MS since. So a few broken or lying peers cannot change its state. They get a warning.

import { DisgoverError } from '../../../base/errors.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { limits } from '../../../base/limits.js';
import { LatestMap } from '../../../base/runtime/latest-map.js';
import { placeTextOf } from '../../../base/wire/addresses.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { KademliaDeps } from '../deps.js';
import type { Bootstrap } from './bootstrap.js';
import type { OwnPort } from './own-port.js';

export interface ReachabilityDeps
  extends Pick<KademliaDeps, 'options' | 'self' | 'alarms' | 'reports' | 'routing'> {
  readonly ownPort: Pick<OwnPort, 'wasDialled' | 'hasAccepted'>;
  readonly bootstrap: Pick<Bootstrap, 'updateState' | 'isSeedNode'>;
}

/** By this time after the join, a neighbour's dial to us has succeeded or timed out. */
const DIAL_BACK_MS = limits.handshakeMs + limits.requestFirstMs;
/** After a partition, peers still say that their last dial has failed. They try again within about a minute. */
const BLOCKED_MS = 75_000;
/** A node that nobody can dial has learnt that by then. */
const FIRST_CHECK_MS = 30_000;
const UNDIALLABLE_HINT =
  'other nodes cannot connect to the address of this node, so they do not find it or its registrations: check the firewall and the option `advertise`';

export class Reachability {
  readonly #deps: ReachabilityDeps;
  readonly #listensSince: number;
  #status: 'unknown' | 'dialled' | 'undiallable' = 'unknown';
  #dialledAt = Number.NEGATIVE_INFINITY;
  /** The peers that have failed to dial this node since one last succeeded. */
  #failedDiallers: { readonly since: number; readonly peers: LatestMap<ContactId, true> } | undefined;

  constructor(deps: ReachabilityDeps) {
    this.#deps = deps;
    this.#listensSince = deps.options.runtime.now();
  }

  /** A deploy relies on each new keeper. So a node that may be one asks its peers to dial it. */
  get awaitsCheck(): boolean {
    const { keepers, runtime } = this.#deps.options;
    const isNew = runtime.now() < this.#listensSince + FIRST_CHECK_MS;
    return typeof keepers === 'object' && this.#status === 'unknown' && isNew;
  }

  get isUndiallable(): boolean {
    return this.#status === 'undiallable';
  }

  get whyUndiallable(): string | undefined {
    return this.isUndiallable ? UNDIALLABLE_HINT : undefined;
  }

  /** Why hosts cannot rely on this node as a keeper. */
  get whyUnchecked(): string | undefined {
    const { routing, ownPort } = this.#deps;
    return this.isUndiallable || (this.awaitsCheck && routing.size > 0 && !ownPort.hasAccepted)
      ? 'no peer can connect to this node so far: check the firewall and its advertised address'
      : undefined;
  }

  /** Raises the condition, unless a peer connects within `afterMs`. */
  reportUndiallable(afterMs: number): void {
    const { reports, self } = this.#deps;
    reports.raise({
      name: 'undiallable',
      warning: new DisgoverError('DIAL_FAILED', UNDIALLABLE_HINT),
      fields: { address: placeTextOf(self.contact) },
      afterMs,
      lasts: () => this.isUndiallable,
      isLoud: true,
    });
  }

  /** A peer has connected to an address in our contact. */
  onDialled(): void {
    const wasUndiallable = this.isUndiallable;
    this.#status = 'dialled';
    this.#dialledAt = this.#deps.options.runtime.now();
    this.#failedDiallers = undefined;
    if (wasUndiallable) this.#deps.bootstrap.updateState();
  }

  /** A peer has failed to connect to our address. */
  onUnreached(peer: EncodedContact): void {
    if (this.isUndiallable) return;
    if (this.#status === 'dialled') this.#onBlockedFor(peer);
    else this.#becomeUndiallable();
  }

  /** A new neighbour checks our address. If no dial arrives, its response to us says whether it has tried in vain. */
  onNodeAdded(node: EncodedContact): void {
    const { options, alarms, routing } = this.#deps;
    const since = options.runtime.now() - DIAL_BACK_MS;
    if (this.#status !== 'dialled' || this.#dialledAt >= since) return;
    // That may take two dials.
    alarms.after(2 * DIAL_BACK_MS, () => {
      if (this.#dialledAt < since && routing.isNeighbour(node)) routing.checkLiveness(node);
    });
  }

  #becomeUndiallable(): void {
    this.#status = 'undiallable';
    this.#deps.bootstrap.updateState();
  }

  #becomeUndiallableIfMostFail(): void {
    const { options, routing } = this.#deps;
    const failed = this.#failedDiallers;
    if (failed === undefined || this.isUndiallable || options.runtime.now() < failed.since + BLOCKED_MS)
      return;
    const count = [...failed.peers.keys()].filter((id) => routing.get(id) !== undefined).length;
    if (count > Math.max(1, Math.min(routing.size, options.k) / 2)) this.#becomeUndiallable();
  }

  /** Records the failure of a peer after others have succeeded. */
  #onBlockedFor(peer: EncodedContact): void {
    const { options, alarms, routing, reports, self } = this.#deps;
    if (this.#failedDiallers === undefined)
      alarms.after(BLOCKED_MS + 1, () => this.#becomeUndiallableIfMostFail());
    this.#failedDiallers ??= { since: options.runtime.now(), peers: new LatestMap(options.k) };
    const failed = this.#failedDiallers;
    failed.peers.set(peer.id, true);
    const detail = `the peer at ${placeTextOf(peer)} cannot connect to this node, and no other has connected since: check the firewalls between them`;
    reports.raise({
      name: 'undiallable',
      key: 'by a peer',
      warning: new DisgoverError('DIAL_FAILED', detail),
      fields: { address: placeTextOf(self.contact), peer: peer.id },
      afterMs: BLOCKED_MS,
      lasts: () =>
        this.#failedDiallers === failed && !this.isUndiallable && routing.get(peer.id) !== undefined,
      isLoud: true,
    });
    this.#becomeUndiallableIfMostFail();
  }

  /**
   * Unless a peer that is no seed dials us soon, asks the nearest of those, whose response says whether it has tried in vain.
   * If all neighbours are seeds, any dial will do.
   */
  askNeighbourLater(): void {
    const { self, options, alarms, routing, ownPort, bootstrap } = this.#deps;
    if (ownPort.wasDialled) return;
    alarms.after(DIAL_BACK_MS, () => {
      const neighbours = ownPort.wasDialled ? [] : routing.closest(self.contact.key, options.k);
      const other = neighbours.find((node) => !bootstrap.isSeedNode(node));
      const asked = other ?? (this.#status === 'unknown' ? neighbours[0] : undefined);
      if (asked !== undefined) routing.checkLiveness(asked);
    });
  }
}
