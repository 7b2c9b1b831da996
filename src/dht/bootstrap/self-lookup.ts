// Decides when a node looks up its own key, which makes it and its neighbours learn of each other.

import { limits } from '../../base/limits.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Routing } from '../routing/routing.js';

export interface SelfLookupDeps {
  readonly options: { readonly k: number };
  readonly alarms: Alarms;
  readonly self: { readonly isClientOnly: boolean };
  readonly routing: Pick<
    Routing,
    'size' | 'isNeighbour' | 'newNeighbours' | 'verify' | 'checkLiveness' | 'refill'
  >;
  /** `Peers` documents these. */
  readonly peers: {
    lookUpSelf(named: readonly EncodedContact[], isJoining: boolean): Promise<number>;
    isJoiner(node: EncodedContact): boolean;
  };
}

/** A client-only node defers its self-lookup, because a script that finds one entity does not need 20 sessions. */
const DEFER_MS = 3_000;
/**
 * How long to wait before concluding that a new peer is not joining. A joining node sets `isJoining` only in
 * its second request to a seed.
 */
const JOINER_MS = 500;
/** One lookup can run while one more waits for its turn. */
const MAX_PENDING = 2;

export class SelfLookup {
  /** Up to limits.lookupCandidates nodes that seeds have listed. The next lookup starts from them. */
  listedBySeeds: readonly EncodedContact[] = [];
  /** Whether a lookup was requested since the routing table was last empty. */
  isRequested = false;
  readonly #deps: SelfLookupDeps;
  /** The number of lookups that are running or waiting for their turn. */
  #pending = 0;
  #done = Promise.resolve();
  #knownAt = 0;
  #deferral: Alarm | undefined;
  #isHurried = false;
  /** Whether this node may lack replicas, which the next lookup then asks for. */
  #needsReplicas = false;
  /**
   * How many neighbours the last lookup missed. A neighbour that appears later, and is not joining, must have
   * been running already, so the lookup should have found it.
   */
  #missedNeighbours = 0;

  constructor(deps: SelfLookupDeps) {
    this.#deps = deps;
  }

  /** From this time on, other nodes can find this one. Infinite while a lookup runs. */
  get findableAt(): number {
    return this.#pending > 0 ? Number.POSITIVE_INFINITY : this.#knownAt;
  }

  /**
   * Starts or queues a lookup of our own key, beginning at the nodes in `named`. Resolves when the lookup has
   * ended, or at once if a client-only node defers it. Never rejects.
   */
  request(named: readonly EncodedContact[] = []): Promise<void> {
    // We may lack replicas if this is our first lookup, or if a seed has listed nodes that we may have missed.
    this.#needsReplicas ||= !this.isRequested || named.length > 0;
    this.isRequested = true;
    this.listedBySeeds = [...named, ...this.listedBySeeds].slice(0, limits.lookupCandidates);
    if (this.#deps.self.isClientOnly && !this.#isHurried)
      this.#deferral ??= this.#deps.alarms.after(DEFER_MS, () => this.runNow());
    else if (this.#pending < MAX_PENDING)
      this.#done = this.#pending++ === 0 ? this.#run() : this.#done.then(() => this.#run());
    return this.#done;
  }

  /** Runs a deferred lookup now, and defers no more. Resolves when the node knows its neighbours. */
  runNow(): Promise<void> {
    const deferral = this.#deferral;
    this.#deferral = undefined;
    this.#isHurried = true;
    deferral?.cancel();
    return deferral === undefined ? this.#done : this.request();
  }

  /**
   * Handles the nodes that a seed has listed. The first response always starts a lookup. Later periodic checks
   * never do, since their responses may list dead nodes.
   * `isNew`: this was no such check, as when the seed is new or has recovered.
   * `wasCutOff`: the seed was unreachable until now.
   */
  async onSeed(named: readonly EncodedContact[], isNew: boolean, wasCutOff: boolean): Promise<void> {
    const { routing } = this.#deps;
    if (this.#pending > 0) await this.#done;
    if (routing.size === 0) return;
    const unknown = routing.newNeighbours(named);
    // A seed that was cut off may belong to a separate network, so any node that it lists is worth a lookup.
    const hasNews = wasCutOff ? named.length > 0 : unknown.length > 0;
    if (!this.isRequested || (isNew && hasNews)) return this.request(named);
    for (const node of unknown) routing.verify(node);
  }

  /**
   * Called when a node enters the routing table. A new neighbour that is not joining comes from a part of the
   * network that we have missed, so we ask it for more neighbours. Every node does this, until the two parts
   * have merged. If we have missed most of our neighbours, we look up our own key again.
   */
  onNode(node: EncodedContact): void {
    const { options, alarms, routing, peers } = this.#deps;
    if (!this.isRequested || this.#pending > 0 || this.#deferral || peers.isJoiner(node)) return;
    alarms.after(JOINER_MS, () => {
      if (peers.isJoiner(node) || !routing.isNeighbour(node)) return;
      // The liveness check of a neighbour also asks it for the nodes near us.
      routing.checkLiveness(node);
      this.#missedNeighbours++;
      const hasMissedMost = 2 * this.#missedNeighbours > Math.min(routing.size, options.k);
      if (!hasMissedMost) return;
      // If we knew fewer than k nodes before, we were in a small isolated subgroup, and never received the
      // replicas that we should hold. The new lookup then fetches them.
      this.#needsReplicas ||= routing.size - this.#missedNeighbours < options.k;
      void this.request();
    });
  }

  /**
   * Called when the routing table becomes empty. Runs a deferred lookup now, because the nodes that a seed
   * listed earlier may still respond.
   */
  onAlone(): void {
    this.isRequested = false;
    if (this.#deferral && this.listedBySeeds.length > 0) void this.runNow();
  }

  /** Runs one lookup of our own key, and then starts to refill the buckets. */
  async #run(): Promise<void> {
    const { peers, routing } = this.#deps;
    const named = this.listedBySeeds;
    const isJoining = this.#needsReplicas;
    this.#needsReplicas = false;
    this.#missedNeighbours = 0;
    this.#knownAt = await peers.lookUpSelf(named, isJoining);
    // If `request` was called meanwhile, the next lookup still needs the list.
    if (this.listedBySeeds === named) this.listedBySeeds = [];
    this.#pending--;
    routing.refill();
  }
}
