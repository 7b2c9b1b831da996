// The nodes whose responses renew an owner's leases (`leases.ts`): the k nodes closest to the owner.
//
// An unresponsive node remains a witness after the routing table drops it. Otherwise an owner that is cut off
// would soon renew with just the few nodes on its side. A node that refuses connections remains a witness until
// some other node responds, because a firewall may be refusing all our connections. Only an owner that may run
// alone (`expect: 1`) drops such a node at once.
//
// With the option `quorum`, a renewal also needs that many nodes, whatever has become of the others (`group-size.ts`).
//
// A client-only owner must also reach one of its relays, because claimants can probe it only through them. Joining
// nodes cannot dial it, so it asks a relay for new nodes at each renewal. Otherwise its witnesses would be only
// the older nodes, which may have become a minority.

import { closestOf } from '../../../../base/id/closest-list.js';
import { mark } from '../../../../base/mark.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { NodeDeps } from '../../../entities/deps.js';
import type { Registrar } from '../../../entities/registrar/registrar.js';
import type { Peers } from '../../../kademlia/join/peers.js';
import type { Liveness } from '../../../kademlia/liveness/liveness.js';
import { closestAndSilentNodes } from '../../../kademlia/majority/counted-nodes.js';
import type { Majority } from '../../../kademlia/majority/majority.js';

export interface WitnessesDeps extends Pick<NodeDeps, 'options' | 'self' | 'routing'> {
  readonly liveness: Liveness;
  readonly peers: Pick<Peers, 'offerConnectedPeers'>;
  readonly majority: Pick<Majority, 'ping' | 'isAlone'>;
  readonly registrar: Pick<Registrar, 'relays'>;
}

/** A renewal needs half of the closest nodes. With fewer than three, the owner alone would be enough. */
const MIN_NODES = 3;
const NEVER = Number.NEGATIVE_INFINITY;

/** How many nodes are an owner's witnesses, including the owner. With `quorum`, that is the largest valid group. */
export function witnessCountOf({ k, quorum = 0 }: Pick<WitnessesDeps['options'], 'k' | 'quorum'>): number {
  return Math.max(k, MIN_NODES, 2 * quorum - 1);
}

export class Witnesses {
  /** When we sent the latest requests that half of the witnesses responded to. */
  reachedAt = NEVER;
  pingedAt = NEVER;
  readonly #deps: WitnessesDeps;
  /** Most recently reached first. */
  #nodes: readonly EncodedContact[] = [];
  #formerNodes: readonly EncodedContact[] = [];

  constructor(deps: WitnessesDeps) {
    this.#deps = deps;
  }

  /** Includes those that the last `update` has dropped. */
  get presentAndFormer(): readonly EncodedContact[] {
    return [...this.#formerNodes, ...this.#nodes];
  }

  get whyNotReached(): 'noRelay' | 'noQuorum' | 'cutOff' {
    const { options, self } = this.#deps;
    if (self.isClientOnly && this.#enoughReachedAt() > this.reachedAt) return 'noRelay';
    return (options.quorum ?? 0) > this.#halfOfNodes ? 'noQuorum' : 'cutOff';
  }

  /** These witnesses, or a copy without those that a ballot at that time no longer had to count. */
  thatCountedAt(time: number): Witnesses {
    const nodes = this.#nodes.filter((node) => !this.#deps.liveness.isSilentTooLong(node, time));
    if (nodes.length === this.#nodes.length) return this;
    mark('a new lease goes without the vanished witnesses of an older one');
    const copy = new Witnesses(this.#deps);
    copy.#nodes = nodes;
    copy.reachedAt = this.reachedAt;
    copy.pingedAt = this.pingedAt;
    return copy;
  }

  /** Chooses the witnesses anew, and reads their latest responses. */
  update(): void {
    const { self, registrar, liveness } = this.#deps;
    this.#choose();
    let reachedAt = this.#enoughReachedAt();
    if (self.isClientOnly) {
      const relayReachedAt = Math.max(...registrar.relays.map((relay) => liveness.reachedAt(relay)));
      reachedAt = Math.min(reachedAt, relayReachedAt);
    }
    this.reachedAt = Math.max(this.reachedAt, reachedAt);
  }

  /** `enough` means the nodes that a renewal needs, plus a spare. The most recently reached have open sessions. */
  ping(which: 'relays' | 'enough' | 'all', now: number): void {
    const { registrar, majority, routing, options } = this.#deps;
    const { relays } = registrar;
    const nodes = this.#nodes.slice(0, { relays: 0, enough: this.#needed + 1, all: undefined }[which]);
    this.pingedAt = now;
    // A node that the table lacks would count for a claimant, but not for us.
    this.#deps.peers.offerConnectedPeers();
    routing.verifyWaitingNodes();
    for (const node of [...nodes, ...relays]) void majority.ping(node);
    // For a neighbour, `checkLiveness` asks for the nodes near us, and adds the new ones to the routing table.
    if (relays[0] !== undefined && routing.size < options.k) routing.checkLiveness(relays[0]);
  }

  /** This node counts as one of its own k closest nodes, unless it is client-only. */
  get #selfCount(): number {
    return this.#deps.self.isClientOnly ? 0 : 1;
  }

  /** How many other nodes must respond to renew a lease. */
  get #needed(): number {
    return Math.max(this.#halfOfNodes, this.#deps.options.quorum ?? 0) - this.#selfCount;
  }

  get #halfOfNodes(): number {
    return Math.max(Math.ceil((this.#nodes.length + this.#selfCount) / 2), 1);
  }

  #choose(): void {
    const { self, liveness, options } = this.#deps;
    const { key } = self.contact;
    const count = witnessCountOf(options) - this.#selfCount;
    const remaining = this.#nodes.filter((node) => !this.#hasLeftGroup(node));
    const nodes = closestOf(key, [...closestAndSilentNodes(this.#deps, key, count), ...remaining], count);
    for (const node of nodes) liveness.track(node);
    this.#formerNodes = this.#nodes;
    // `|| 0` replaces the NaN from two nodes that were never reached.
    this.#nodes = nodes.sort((a, b) => Math.sign(liveness.reachedAt(b) - liveness.reachedAt(a)) || 0);
  }

  #hasLeftGroup(node: EncodedContact): boolean {
    const { liveness, options, majority } = this.#deps;
    if (majority.isAlone) return true;
    const mayRunAlone = options.expected === 1;
    // A refused connection can mean an exit or a firewall. `isGone` assumes an exit at once, and `isSurelyGone`
    // only after some other node has responded.
    const hasExited = mayRunAlone ? liveness.isGone(node) : liveness.isSurelyGone(node);
    // Measure the node's silence only up to our last renewal. Since then, we may be the one that is cut off.
    return hasExited || liveness.isSilentTooLong(node, this.reachedAt);
  }

  /** When we last reached enough nodes to renew a lease. NEVER if there are too few that have ever responded. */
  #enoughReachedAt(): number {
    // If no response is needed, each attempt counts as a renewal. Returning the current time would be wrong: a
    // paused process must lose its lease, because new nodes may have joined and taken over meanwhile.
    mark(
      'an owner has lost its last witness, and needs none',
      () => this.#needed === 0 && this.#formerNodes.length > 0,
    );
    if (this.#needed === 0) return this.pingedAt;
    const lastNeeded = this.#nodes[this.#needed - 1];
    return lastNeeded === undefined ? NEVER : this.#deps.liveness.reachedAt(lastNeeded);
  }
}
