// Tells the peers that we dial whether our port is open, so that they need not dial back (`port-checks.ts`).
//
// A link proves the machine that it comes from, but not the port on which that node listens. If each peer checked the port
// itself, that would be a third of a join's dials. So a joining node first asks one neighbour for the check.
//
// Invariant: a node says that its port is open only if a peer that is not one of its seeds has dialled it lately, no peer has
// failed to, and the neighbour that it has asked is not still trying. A firewall often admits only the seeds and nearby machines.
// A node that cannot say so is checked by each peer, and so stays out of their tables, and learns why.

import { closestOf } from '../../../base/id/closest-list.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { limits } from '../../../base/limits.js';
import { type Resolvers, withResolvers } from '../../../base/runtime/with-resolvers.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { PortReport } from '../../../base/wire/messages.js';
import { UNDIALLED_MS } from '../../../net/session/idle-sessions.js';
import type { RoundTrip } from '../../../net/session/round-trip.js';
import type { Session } from '../../../net/session/session.js';
import type { KademliaDeps } from '../deps.js';
import type { Bootstrap } from './bootstrap.js';
import type { Reachability } from './reachability.js';

export interface OwnPortDeps
  extends Pick<KademliaDeps, 'options' | 'self' | 'alarms' | 'client' | 'routing'> {
  readonly roundTrip: Pick<RoundTrip, 'fewMs'>;
  readonly reachability: Pick<Reachability, 'awaitsCheck' | 'isUndiallable'>;
  readonly bootstrap: Pick<Bootstrap, 'isSeedNode'>;
}

/** Two dials with their handshakes, one after the other. */
const ROUND_TRIPS_OF_CHECK = 8;

export class OwnPort {
  /** Whether a listening peer has ever connected to us, at whichever address. */
  hasAccepted = false;
  readonly #deps: OwnPortDeps;
  #dialledAt = Number.NEGATIVE_INFINITY;
  #unreachedAt = Number.NEGATIVE_INFINITY;
  #check: Resolvers<void> | undefined;
  /** The neighbour that we have asked for a check, until its dial arrives. */
  #awaited: { readonly id: ContactId; readonly since: number } | undefined;

  constructor(deps: OwnPortDeps) {
    this.#deps = deps;
  }

  get report(): PortReport | undefined {
    if (this.#check !== undefined || this.#needsCheck) return 'unchecked';
    const isAwaiting = this.#awaited !== undefined && this.#isRecent(this.#awaited.since);
    return this.#mayReport && this.wasDialled && !isAwaiting ? 'open' : undefined;
  }

  /** Whether a peer that is no seed has dialled us lately. */
  get wasDialled(): boolean {
    return this.#isRecent(this.#dialledAt);
  }

  /** A peer has connected to an address in our contact. */
  onDialledBy(peer: EncodedContact): void {
    if (this.#deps.bootstrap.isSeedNode(peer)) return;
    this.#dialledAt = this.#deps.options.runtime.now();
    this.#endCheckBy(peer);
  }

  #endCheckBy({ id }: EncodedContact): void {
    if (id !== this.#awaited?.id) return;
    this.#awaited = undefined;
    this.#check?.resolve();
  }

  /**
   * A peer that dials us as its seed does not say at which address, and need not dial again. So if we still need a
   * check, a visit asks the peer for it.
   */
  onAccepted(session: Session): void {
    const peer = session.peer as EncodedContact;
    this.hasAccepted ||= peer.addresses.length > 0;
    if (session.isAddressProved && this.#needsCheck) this.#deps.client.visit(peer).catch(() => {});
  }

  /** A peer has failed to connect to our address. */
  onUnreached(): void {
    this.#unreachedAt = this.#deps.options.runtime.now();
  }

  /**
   * Asks the nearest of these nodes to dial us, if that can save dials. Resolves when it has done so, or after a few
   * round trips. Never rejects.
   */
  askForCheck(nodes: readonly EncodedContact[]): Promise<void> | undefined {
    const { options, self, alarms, client, routing, roundTrip, bootstrap } = this.#deps;
    if (nodes.length <= options.k || !this.#mayReport || this.wasDialled) return undefined;
    const neighbour = closestOf(self.contact.key, nodes, options.k).find(
      (node) => routing.get(node.id) === undefined && !bootstrap.isSeedNode(node),
    );
    if (neighbour === undefined) return undefined;
    const check = withResolvers<void>();
    this.#check = check;
    this.#awaited = { id: neighbour.id, since: options.runtime.now() };
    const waitMs = Math.min(roundTrip.fewMs(ROUND_TRIPS_OF_CHECK), limits.requestFirstMs);
    const alarm = alarms.after(waitMs, check.resolve);
    client.ping(neighbour, neighbour.idBytes, {}).catch(() => this.#endCheckBy(neighbour));
    return check.promise.then(() => {
      alarm.cancel();
      this.#check = undefined;
    });
  }

  get #needsCheck(): boolean {
    const { awaitsCheck, isUndiallable } = this.#deps.reachability;
    return awaitsCheck || isUndiallable;
  }

  /** A dial shows that one address works, but not which. */
  get #mayReport(): boolean {
    return this.#deps.self.contact.addresses.length === 1 && !this.#isRecent(this.#unreachedAt);
  }

  #isRecent(time: number): boolean {
    return this.#deps.options.runtime.now() - time < UNDIALLED_MS;
  }
}
