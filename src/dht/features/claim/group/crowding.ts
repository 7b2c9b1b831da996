// Reports the condition `quorumTooSmall`: the group has twice as many nodes as its quorum.
//
// The routing table is no evidence either way. It still lists a machine that has vanished, and it drops the other side of a
// partition, which is just when two quorums can form. So the nodes count that have responded at the same time, until
// they depart.

import type { Reporter } from '../../../../base/conditions.js';
import { DisgoverError } from '../../../../base/errors.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { Liveness } from '../../../kademlia/liveness/liveness.js';
import type { Majority } from '../../../kademlia/majority/majority.js';
import type { Routing } from '../../../kademlia/routing/routing.js';
import type { ResolvedOptions } from '../../../options.js';
import type { OwnNode } from '../../../own-node.js';
import { MetNodes } from './met-nodes.js';

export interface CrowdingDeps {
  readonly options: Pick<ResolvedOptions, 'runtime'>;
  readonly self: Pick<OwnNode, 'contact' | 'isClientOnly'>;
  readonly routing: Pick<Routing, 'size' | 'closest'>;
  readonly reports: Pick<Reporter, 'raise'>;
  readonly liveness: Pick<Liveness, 'reachedAt' | 'track' | 'hasDeparted'>;
  readonly majority: Pick<Majority, 'ping'>;
}

export class Crowding {
  readonly #deps: CrowdingDeps;
  readonly #quorum: number;
  /** The nodes of the last count that was too large. */
  #crowd: MetNodes | undefined;
  #isCounting = false;
  #isCountDue = false;

  constructor(deps: CrowdingDeps, quorum: number) {
    this.#deps = deps;
    this.#quorum = quorum;
  }

  /** Called when the routing table has changed. */
  recount(newcomer?: EncodedContact): void {
    this.#crowd?.dropDeparted(newcomer);
    this.#isCountDue = true;
    if (!this.#isCounting) void this.#countWhileDue();
  }

  /** With this many other nodes, the group is too large. */
  get #tooManyPeers(): number {
    return 2 * this.#quorum - (this.#deps.self.isClientOnly ? 0 : 1);
  }

  get #isCrowded(): boolean {
    this.#crowd?.dropDeparted();
    return (this.#crowd?.size ?? 0) >= this.#tooManyPeers;
  }

  async #countWhileDue(): Promise<void> {
    this.#isCounting = true;
    while (this.#isCountDue && !this.#isCrowded && this.#deps.routing.size >= this.#tooManyPeers) {
      this.#isCountDue = false;
      await this.#count();
    }
    this.#isCounting = false;
    if (!this.#isCrowded) this.#crowd = undefined;
  }

  async #count(): Promise<void> {
    const { options, self, routing, liveness, majority, reports } = this.#deps;
    const nodes = routing.closest(self.contact.key, 4 * this.#quorum);
    const now = options.runtime.now();
    const hasResponded = (node: EncodedContact) => liveness.reachedAt(node) >= now;
    const ping = async (node: EncodedContact) => {
      const before = liveness.reachedAt(node);
      await majority.ping(node);
      // That PING was already under way.
      if (!hasResponded(node) && liveness.reachedAt(node) > before) await majority.ping(node);
    };
    await Promise.all(nodes.map(ping));
    const responders = nodes.filter(hasResponded);
    if (responders.length < this.#tooManyPeers) return;
    this.#crowd = new MetNodes(liveness);
    for (const node of responders) this.#crowd.add(node);
    const detail = `the group has twice as many nodes as quorum: ${this.#quorum}, so both sides of a partition could own a name`;
    reports.raise({
      name: 'quorumTooSmall',
      warning: new DisgoverError('QUORUM_TOO_SMALL', detail),
      lasts: () => this.#isCrowded || (this.#isCounting && this.#crowd !== undefined),
      isLoud: true,
    });
  }
}
