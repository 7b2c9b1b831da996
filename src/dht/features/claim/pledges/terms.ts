// The `quorum` and `maxLeaseMs` that a node goes by. While a deploy changes them, the values of every node that it has met
// count (`met-nodes.ts`): the largest `maxLeaseMs`, and a larger quorum as far as the group can have grown (`rules.ts`).

import type { Reporter } from '../../../../base/conditions.js';
import { DisgoverError } from '../../../../base/errors.js';
import type { ContactId } from '../../../../base/id/contact-id.js';
import { limits } from '../../../../base/limits.js';
import { mark } from '../../../../base/mark.js';
import { LatestMap } from '../../../../base/runtime/latest-map.js';
import { placeTextOf, processOf } from '../../../../base/wire/addresses.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { Hello } from '../../../../base/wire/messages.js';
import type { NodeDeps } from '../../../entities/deps.js';
import type { Liveness } from '../../../kademlia/liveness/liveness.js';
import { MetNodes } from '../group/met-nodes.js';
import { isTooLargeFor, quorumInForce, type Terms } from './rules.js';

export interface GroupTermsDeps extends Pick<NodeDeps, 'options' | 'self' | 'routing'> {
  readonly liveness: Pick<Liveness, 'track' | 'hasDeparted' | 'isSurelyGone'>;
  readonly reports: Pick<Reporter, 'raise'>;
}

/** An option that the peer lacks is 0. */
interface Peer extends Terms {
  readonly node: EncodedContact;
}

export class GroupTerms {
  readonly #deps: GroupTermsDeps;
  readonly #own: Terms;
  readonly #met: MetNodes;
  // Peers with other terms: those that have only sent HELLO, and by process those that have been in the routing table.
  readonly #greeted = new LatestMap<ContactId, Peer>(limits.sessions);
  readonly #differing = new LatestMap<string, Peer>(limits.sessions);
  /** Since when this node has known of too few nodes for two of its quorums. Infinite while it knows of more. */
  #smallSince: number;
  #soughtAt = Number.NEGATIVE_INFINITY;

  constructor(deps: GroupTermsDeps) {
    const { quorum = 0, maxLeaseMs = 0, runtime } = deps.options;
    this.#deps = deps;
    this.#own = { quorum, maxLeaseMs };
    this.#met = new MetNodes(deps.liveness);
    this.#smallSince = runtime.now();
  }

  get current(): Terms {
    if (this.#differing.size === 0) return this.#own;
    const peers = this.#differingPeers();
    const maxLeaseMs = Math.max(this.#own.maxLeaseMs, ...peers.map((peer) => peer.maxLeaseMs));
    const hasBeenSmall =
      this.#isUpToDate && this.#deps.options.runtime.now() >= this.#smallSince + maxLeaseMs;
    const quorums = peers.map(({ quorum }) => quorum);
    mark(
      "a small group goes on without a peer's larger quorum",
      () => hasBeenSmall && quorums.some((quorum) => quorum > this.#own.quorum),
    );
    mark(
      "a peer's larger quorum stays although its connections are refused",
      () =>
        !hasBeenSmall &&
        peers.some(({ node, quorum }) => quorum > this.#own.quorum && this.#deps.liveness.isSurelyGone(node)),
    );
    return { quorum: quorumInForce(this.#own.quorum, quorums, hasBeenSmall), maxLeaseMs };
  }

  /** Whether all listening nodes keep books, as far as this one knows. Pledges alone then decide. */
  get doAllPledge(): boolean {
    return this.#differing.size === 0 || this.#differingPeers().every(({ maxLeaseMs }) => maxLeaseMs > 0);
  }

  /** The longest lease that the nodes pledge. They follow the `maxLeaseMs` of a listening peer, but not of a client-only one. */
  get longestPledgeMs(): number {
    const peers = this.#differing.size === 0 ? [] : this.#differingPeers();
    const doAllDiffer = this.#deps.self.isClientOnly && peers.length > 0 && peers.length === this.#met.size;
    return doAllDiffer ? Math.max(...peers.map(({ maxLeaseMs }) => maxLeaseMs || Infinity)) : Infinity;
  }

  get hasDifferingPeers(): boolean {
    return this.#greeted.size > 0;
  }

  get hasPeerWithLargerQuorum(): boolean {
    return this.#differing.size > 0 && this.#differingPeers().some(({ quorum }) => quorum > this.#own.quorum);
  }

  /** Joining nodes cannot dial a client-only node, so its count holds only while it keeps asking for them. */
  get #isUpToDate(): boolean {
    const { options, self } = this.#deps;
    return !self.isClientOnly || options.runtime.now() < this.#soughtAt + this.#own.maxLeaseMs;
  }

  /** Called when this node asks a peer for the nodes that it lacks. */
  onSeekingNodes(): void {
    const now = this.#deps.options.runtime.now();
    if (!this.#isUpToDate) this.#smallSince = Math.max(this.#smallSince, now);
    this.#soughtAt = now;
  }

  /** Called for the HELLO of a listening peer. */
  onHello({ contact: node, quorum = 0, maxLeaseMs = 0 }: Hello): void {
    if (quorum === this.#own.quorum && maxLeaseMs === this.#own.maxLeaseMs) {
      this.#greeted.delete(node.id);
      this.#differing.delete(processOf(node));
      return;
    }
    this.#greeted.set(node.id, { node, quorum, maxLeaseMs: Math.min(maxLeaseMs, limits.republishMs) });
    if (this.#deps.routing.get(node.id) !== undefined) this.onNodeAdded(node);
  }

  onNodeAdded(node: EncodedContact): void {
    const { id } = node;
    this.#met.add(node);
    this.recount(node);
    const peer = this.#greeted.get(id);
    if (peer === undefined) return;
    const { reports } = this.#deps;
    this.#differing.set(processOf(node), { ...peer, node });
    const theirs = textOf(peer);
    const effect =
      peer.maxLeaseMs === 0 ? 'so claims are not proved yet' : 'so claims may need more nodes or more time';
    const detail = `a peer has ${theirs}, and this node ${textOf(this.#own)}, ${effect}: start all with the same values`;
    reports.raise({
      name: 'unproved',
      key: theirs,
      warning: new DisgoverError('QUORUM_MISMATCH', detail),
      fields: { peer: id, address: placeTextOf(peer.node) },
      lasts: () =>
        this.#differingPeers().some((other) => textOf(other) === theirs && this.#isWorthWarning(other)),
      isLoud: true,
    });
  }

  /** Called when a node may have departed. */
  recount(newcomer?: EncodedContact): void {
    const { options, self } = this.#deps;
    this.#met.dropDeparted(newcomer);
    const isLarge = isTooLargeFor(this.#own.quorum, this.#met.size + (self.isClientOnly ? 0 : 1));
    this.#smallSince = isLarge ? Infinity : Math.min(this.#smallSince, options.runtime.now());
  }

  /** A peer that has probably crashed matters to the operator only while its values are in use. */
  #isWorthWarning({ node, quorum, maxLeaseMs }: Peer): boolean {
    const raisesQuorum = quorum > this.#own.quorum && this.current.quorum > this.#own.quorum;
    return raisesQuorum || maxLeaseMs > this.#own.maxLeaseMs || !this.#deps.liveness.isSurelyGone(node);
  }

  #differingPeers(): Peer[] {
    this.recount();
    for (const [process, { node }] of this.#differing)
      if (!this.#met.has(node)) this.#differing.delete(process);
    return [...this.#differing.values()];
  }
}

function textOf({ quorum, maxLeaseMs }: Terms): string {
  return `quorum: ${quorum || 'none'} and maxLeaseMs: ${maxLeaseMs || 'none'}`;
}
