// With the option `quorum`, holds claims back while an owner could be hidden among the nodes that we have missed.
//
// A quorum shows that no other side of a clean partition can own an id. But a node that reaches both sides counts for two
// quorums, and need not hold the id. And when a partition heals, the id's holders may be nodes that have not heard of the
// other side's owner yet. Either takes an owner whose holders were all out of our reach, so fewer missed nodes are harmless.
//
// Invariant: once we have missed as many nodes as an id has holders, a ballot runs only if
// - no node that responds to us hears from one that does not, and
// - the nodes that have just come back are too few to be all holders of an id, and we have a quorum without them.

import { limits } from '../../../../base/limits.js';
import { LatestMap } from '../../../../base/runtime/latest-map.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { RpcClient } from '../../../../net/rpc/client.js';
import type { Liveness } from '../../../kademlia/liveness/liveness.js';
import type { Majority } from '../../../kademlia/majority/majority.js';
import type { Routing } from '../../../kademlia/routing/routing.js';
import type { ResolvedOptions } from '../../../options.js';
import type { OwnNode } from '../../../own-node.js';
import { NEW_NODE_MS } from './group-size.js';
import { MAX_HEARD_MS } from './indirect-probes.js';

export interface UnevenPartitionsDeps {
  readonly options: Pick<ResolvedOptions, 'k' | 'replicas' | 'quorum' | 'runtime'>;
  readonly self: Pick<OwnNode, 'isClientOnly'>;
  readonly routing: Pick<Routing, 'contacts' | 'lostNodes'>;
  readonly client: Pick<RpcClient, 'askToProbe'>;
  readonly liveness: Pick<Liveness, 'reachedAt' | 'isSilent'>;
  readonly majority: Pick<Majority, 'ping'>;
}

/** A node that has responded within this time is not missed. No other side can have replaced it as a holder so soon. */
const FRESH_MS = 3_000;
/**
 * How long a node's word counts that it hears none of the missed nodes. It may hear them before that time is up, but their
 * claimants then wait for the same reason.
 */
const WORD_MS = 8_000;

export class UnevenPartitions {
  readonly #deps: UnevenPartitionsDeps;
  /** For each node that we have asked: when, about which nodes, and whether it hears one of them. */
  readonly #words = new LatestMap<string, { at: number; about: string; hears: Promise<boolean> }>(
    limits.silentHosts,
  );

  constructor(deps: UnevenPartitionsDeps) {
    this.#deps = deps;
  }

  /** Whether a ballot must wait. Never rejects. */
  mayHideOwner(): boolean | Promise<boolean> {
    return !this.missesFew() && this.#check();
  }

  /** The fewest nodes that can hide an owner. In a larger group, half of `k` can be all holders on one side. */
  get #holderCount(): number {
    const { replicas, k } = this.#deps.options;
    return Math.min(replicas, Math.ceil(k / 2));
  }

  missesFew(): boolean {
    return this.#missedNodes().length + this.#returnedNodes().length < this.#holderCount;
  }

  #missedNodes(): EncodedContact[] {
    const { routing, liveness, options } = this.#deps;
    const since = options.runtime.now() - FRESH_MS;
    const isMissed = (node: EncodedContact) => liveness.isSilent(node) || liveness.reachedAt(node) < since;
    return [...[...routing.contacts()].filter(isMissed), ...routing.lostNodes.contacts()];
  }

  #returnedNodes(): readonly string[] {
    const { routing, options } = this.#deps;
    return routing.lostNodes.idsReturnedSince(options.runtime.now() - NEW_NODE_MS);
  }

  async #check(): Promise<boolean> {
    const { routing, options, self } = this.#deps;
    const responders = await this.#pingAll();
    if (this.missesFew()) return false;
    const returned = this.#returnedNodes();
    const steadyCount =
      responders.filter(({ id }) => !returned.includes(id)).length + (self.isClientOnly ? 0 : 1);
    if (returned.length >= this.#holderCount || steadyCount < (options.quorum as number)) return true;
    const missed = [...routing.contacts(), ...routing.lostNodes.contacts()].filter(
      (node) => !responders.includes(node),
    );
    const hears = await Promise.all(responders.map((node) => this.#hearsAny(node, missed)));
    return hears.includes(true);
  }

  /** Resolves to the nodes of the table that respond, as soon as few are missed or all PINGs have ended. */
  async #pingAll(): Promise<EncodedContact[]> {
    const { routing, liveness, majority, options } = this.#deps;
    const since = options.runtime.now() - FRESH_MS;
    const responds = (node: EncodedContact) => !liveness.isSilent(node) && liveness.reachedAt(node) >= since;
    const pings = [...routing.contacts()]
      .filter((node) => !responds(node))
      .map((node) => majority.ping(node));
    await new Promise((resolve) => {
      for (const ping of pings) void ping.then(() => this.missesFew() && resolve(undefined));
      void Promise.all(pings).then(resolve);
    });
    return [...routing.contacts()].filter(responds);
  }

  /** A node that fails to answer may hear them. */
  #hearsAny(helper: EncodedContact, missed: readonly EncodedContact[]): Promise<boolean> {
    const { client, options } = this.#deps;
    const [at, about] = [
      options.runtime.now(),
      missed
        .map(({ id }) => id)
        .sort()
        .join(),
    ];
    const word = this.#words.get(helper.id);
    if (word?.about === about && at - word.at < WORD_MS) return word.hears;
    const answers = missed.map((node) => client.askToProbe(helper, node));
    const hears = Promise.all(answers).then(
      (ages) => ages.some((msAgo) => msAgo !== undefined && msAgo <= MAX_HEARD_MS),
      () => true,
    );
    this.#words.set(helper.id, { at, about, hears });
    return hears;
  }
}
