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
  readonly peers: {
    /** Resolves to the time from which other nodes can find this one. */
    lookUpSelf(listedNodes: readonly EncodedContact[], isJoining: boolean): Promise<number>;
    isJoiner(node: EncodedContact): boolean;
  };
}

export interface SeedReplyContext {
  /** Whether the request was a periodic check of a seed that also responded last time. */
  readonly isPoll: boolean;
  /** Whether this is the seed's first reply, and earlier attempts have failed. */
  readonly wasUnreachable: boolean;
}

/** A client-only node defers its self-lookup, because a script that finds one entity does not need 20 sessions. */
const DEFER_MS = 3_000;
/**
 * How long to wait before concluding that a new peer is not joining. A joining node says so only in
 * its second request to a seed.
 */
const JOINER_GRACE_MS = 500;
/** One lookup can run while one more waits for its turn. */
const MAX_PENDING_LOOKUPS = 2;

export class SelfLookup {
  /** Up to limits.lookupCandidates nodes that seeds have listed. The next lookup starts from them. */
  listedBySeeds: readonly EncodedContact[] = [];
  /** Whether a lookup was requested since the routing table was last empty. */
  isRequested = false;
  readonly #deps: SelfLookupDeps;
  /** The number of lookups that are running or waiting for their turn. */
  #pendingLookups = 0;
  #lastLookup = Promise.resolve();
  #findableAt = 0;
  #deferralAlarm: Alarm | undefined;
  #mayDefer = true;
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
    return this.#pendingLookups > 0 ? Number.POSITIVE_INFINITY : this.#findableAt;
  }

  /**
   * Starts or queues a lookup of our own key, beginning at `listedNodes`. Resolves when the lookup has
   * ended, or at once if a client-only node defers it. Never rejects.
   */
  request(listedNodes: readonly EncodedContact[] = []): Promise<void> {
    // We may lack replicas if this is our first lookup, or if a seed has listed nodes that we may have missed.
    if (!this.isRequested || listedNodes.length > 0) this.#needsReplicas = true;
    this.isRequested = true;
    this.listedBySeeds = [...listedNodes, ...this.listedBySeeds].slice(0, limits.lookupCandidates);
    if (this.#deps.self.isClientOnly && this.#mayDefer)
      this.#deferralAlarm ??= this.#deps.alarms.after(DEFER_MS, () => this.runNow());
    else this.#startOrQueue();
    return this.#lastLookup;
  }

  /** Runs a deferred lookup now, and defers no more. Resolves when the node knows its neighbours. */
  runNow(): Promise<void> {
    const wasDeferred = this.#deferralAlarm !== undefined;
    this.#deferralAlarm?.cancel();
    this.#deferralAlarm = undefined;
    this.#mayDefer = false;
    return wasDeferred ? this.request() : this.#lastLookup;
  }

  /** Starts a lookup from the nodes that a seed has listed, or only verifies the new neighbours among them. */
  async onSeedReply(
    listedNodes: readonly EncodedContact[],
    { isPoll, wasUnreachable }: SeedReplyContext,
  ): Promise<void> {
    const { routing } = this.#deps;
    if (this.#pendingLookups > 0) await this.#lastLookup;
    if (routing.size === 0) return;
    const newNeighbours = routing.newNeighbours(listedNodes);
    if (!this.isRequested) return this.request(listedNodes);
    // A seed that was unreachable may belong to a separate network, so any node that it lists is worth a lookup.
    const nodesWorthLookup = wasUnreachable ? listedNodes : newNeighbours;
    // A periodic poll does not repeat the lookup, because its reply may list dead nodes.
    if (!isPoll && nodesWorthLookup.length > 0) return this.request(listedNodes);
    for (const node of newNeighbours) routing.verify(node);
  }

  /** Called when a node enters the routing table. Checks whether our last lookup should have found it. */
  onNode(node: EncodedContact): void {
    const { alarms, routing, peers } = this.#deps;
    if (!this.#hasFinished || peers.isJoiner(node)) return;
    alarms.after(JOINER_GRACE_MS, () => {
      if (!peers.isJoiner(node) && routing.isNeighbour(node)) this.#onMissedNeighbour(node);
    });
  }

  /**
   * Called when the routing table becomes empty. Runs a deferred lookup now, because the nodes that a seed
   * listed earlier may still respond.
   */
  onAlone(): void {
    this.isRequested = false;
    if (this.#deferralAlarm && this.listedBySeeds.length > 0) void this.runNow();
  }

  get #hasFinished(): boolean {
    return this.isRequested && this.#pendingLookups === 0 && this.#deferralAlarm === undefined;
  }

  /**
   * A neighbour that our lookup missed comes from a separate part of the network, so we ask it for more
   * neighbours. Every node does this, until the two parts have merged.
   */
  #onMissedNeighbour(node: EncodedContact): void {
    // The liveness check of a neighbour also asks it for the nodes near us.
    this.#deps.routing.checkLiveness(node);
    this.#missedNeighbours++;
    this.#repeatIfMostNeighboursMissed();
  }

  #repeatIfMostNeighboursMissed(): void {
    const { options, routing } = this.#deps;
    const neighbourCount = Math.min(routing.size, options.k);
    if (this.#missedNeighbours <= neighbourCount / 2) return;
    // A node that joined a small isolated subgroup never received the replicas that it should hold.
    const wasInSmallSubgroup = routing.size - this.#missedNeighbours < options.k;
    if (wasInSmallSubgroup) this.#needsReplicas = true;
    void this.request();
  }

  #startOrQueue(): void {
    if (this.#pendingLookups >= MAX_PENDING_LOOKUPS) return;
    const isIdle = this.#pendingLookups === 0;
    this.#pendingLookups++;
    this.#lastLookup = isIdle ? this.#run() : this.#lastLookup.then(() => this.#run());
  }

  /** Runs one lookup of our own key, and then starts to refill the routing table. */
  async #run(): Promise<void> {
    const { peers, routing } = this.#deps;
    const listedNodes = this.listedBySeeds;
    const isJoining = this.#needsReplicas;
    this.#needsReplicas = false;
    this.#missedNeighbours = 0;
    this.#findableAt = await peers.lookUpSelf(listedNodes, isJoining);
    // If the list was replaced while this lookup ran, the next lookup still needs it.
    if (this.listedBySeeds === listedNodes) this.listedBySeeds = [];
    this.#pendingLookups--;
    routing.refill();
  }
}
