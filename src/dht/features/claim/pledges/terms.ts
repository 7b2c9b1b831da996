// The `quorum` and `maxLeaseMs` that a node goes by. While a deploy changes them, it uses the largest of any node that has
// been in its routing table, until that node says goodbye or another one takes its address. Neither silence nor a refused
// connection ends that, since the node may be running behind a firewall.
//
// A larger quorum counts only as far as the group can have grown. At most 2M - 1 nodes have our M, so with d others that
// have a larger one, M + ⌈d / 2⌉ is still a majority of all. So one peer with a mistyped value raises our quorum by only
// one, which a group with a spare node can still reach.

import type { Reporter } from '../../../../base/conditions.js';
import { DisgoverError } from '../../../../base/errors.js';
import type { ContactId } from '../../../../base/id/contact-id.js';
import { limits } from '../../../../base/limits.js';
import { LatestMap } from '../../../../base/runtime/latest-map.js';
import { haveSameAddresses, placeTextOf, processOf } from '../../../../base/wire/addresses.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { Hello } from '../../../../base/wire/messages.js';
import type { NodeDeps } from '../../../entities/deps.js';
import type { Liveness } from '../../../kademlia/liveness/liveness.js';
import type { Terms } from './rules.js';

export interface GroupTermsDeps extends Pick<NodeDeps, 'options' | 'routing'> {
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
  // Peers with other terms: those that have only sent HELLO, and by process those that have been in the routing table.
  readonly #greeted = new LatestMap<ContactId, Peer>(limits.sessions);
  readonly #met = new LatestMap<string, Peer>(limits.sessions);

  constructor(deps: GroupTermsDeps) {
    const { quorum = 0, maxLeaseMs = 0 } = deps.options;
    this.#deps = deps;
    this.#own = { quorum, maxLeaseMs };
  }

  get current(): Terms {
    if (this.#met.size === 0) return this.#own;
    const all = [this.#own, ...this.#differingPeers()];
    const quorums = all.map(({ quorum }) => quorum);
    const majority = this.#own.quorum + Math.ceil(quorums.filter((one) => one > this.#own.quorum).length / 2);
    return {
      quorum: Math.min(majority, Math.max(...quorums)),
      maxLeaseMs: Math.max(...all.map(({ maxLeaseMs }) => maxLeaseMs)),
    };
  }

  /** Whether every owner needs pledges, as far as this node knows. A claim then need not wait for copies to turn up. */
  get doAllPledge(): boolean {
    return this.#differingPeers().every(({ maxLeaseMs }) => maxLeaseMs > 0);
  }

  /** Called for the HELLO of a listening peer. */
  onHello({ contact: node, quorum = 0, maxLeaseMs = 0 }: Hello): void {
    if (quorum === this.#own.quorum && maxLeaseMs === this.#own.maxLeaseMs) {
      this.#greeted.delete(node.id);
      this.#met.delete(processOf(node));
      return;
    }
    this.#greeted.set(node.id, { node, quorum, maxLeaseMs: Math.min(maxLeaseMs, limits.republishMs) });
    if (this.#deps.routing.get(node.id) !== undefined) this.onNodeAdded(node);
  }

  onNodeAdded(node: EncodedContact): void {
    const { id } = node;
    for (const [process, former] of this.#met)
      if (former.node.id !== id && haveSameAddresses(former.node, node)) this.#met.delete(process);
    const peer = this.#greeted.get(id);
    if (peer === undefined) return;
    const { liveness, reports } = this.#deps;
    this.#met.set(processOf(peer.node), peer);
    liveness.track(peer.node);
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

  /** A peer that has probably crashed matters to the operator only while its values are in use. */
  #isWorthWarning({ node, quorum, maxLeaseMs }: Peer): boolean {
    const hasLargerValue = quorum > this.#own.quorum || maxLeaseMs > this.#own.maxLeaseMs;
    return hasLargerValue || !this.#deps.liveness.isSurelyGone(node);
  }

  #differingPeers(): Peer[] {
    for (const [process, { node }] of this.#met)
      if (this.#deps.liveness.hasDeparted(node)) this.#met.delete(process);
    return [...this.#met.values()];
  }
}

function textOf({ quorum, maxLeaseMs }: Terms): string {
  return `quorum: ${quorum || 'none'} and maxLeaseMs: ${maxLeaseMs || 'none'}`;
}
