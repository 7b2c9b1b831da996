// Tracks whether one search has covered every side of the network. If all nodes use the same transport, there
// is only one side, and you can skip this file.
//
// A side is the set of nodes that one transport reaches, and a bridge is a node on several sides. A host
// announces only to nodes that it can dial, so each side has its own holders, and may have different copies.
// - The lookup covers the sides that this node is on (`own-transports.ts`).
// - After the lookup, a bridge searches the other sides for this node (`on-behalf.ts`).
//
// Invariant: a side that is known to be unsearched never yields a cached "not found". If the read may ask
// bridges, `hasUnsearched` stays true until one responds, and `verdict.ts` rejects an empty result. Otherwise
// the read is itself a bridge's search for another node. It returns "not found", but `mayCacheMiss` is false.
//
// This does not hold for a side that no bridge has reported, because this node cannot know that it exists.

import type { BridgeNeed } from '../../kademlia/lookup/on-behalf.ts';
import type { QueryStep } from '../../kademlia/lookup/run-lookup.ts';
import type { FindTally } from './find-tally.ts';

export class Sides implements BridgeNeed {
  /** False if no single transport of ours reaches all nodes. The lookup must then ask the holders on each one. */
  readonly mayEndLookupEarly: boolean;
  readonly #mayAskBridges: boolean;
  readonly #tally: Pick<FindTally, 'isOutranked'>;
  #hasUnsearchedNodes = false;
  #mayCacheMiss: boolean;
  /** For each transport of the bridges that were asked, whether one of them has searched it. */
  readonly #isSearched = new Map<string, boolean>();

  constructor(
    network: { readonly isDivided: boolean },
    read: { readonly onBehalf: boolean },
    tally: Pick<FindTally, 'isOutranked'>,
  ) {
    this.mayEndLookupEarly = !network.isDivided;
    this.#mayAskBridges = read.onBehalf;
    this.#mayCacheMiss = read.onBehalf;
    this.#tally = tally;
  }

  /** Whether there are nodes that this node cannot dial, and a bridge still has to search them. */
  get hasUnsearched(): boolean {
    return this.#hasUnsearchedNodes;
  }

  /** Whether a "not found" can be cached. False if a search of another transport failed, or was not allowed. */
  get mayCacheMiss(): boolean {
    return this.#mayCacheMiss;
  }

  /**
   * Whether a bridge must search the transports that we lack, even if a contact was found. True if they have
   * unsearched nodes. Also true if the holders know a contact that the arbiter prefers, but cannot reach its host:
   * that host may use one of those transports.
   */
  get needsBridge(): boolean {
    return this.#hasUnsearchedNodes || this.#tally.isOutranked;
  }

  /** Whether this node's own copies can be the result, because no other transport needs to be searched. */
  get maySkipLookup(): boolean {
    return this.mayEndLookupEarly && !this.needsBridge;
  }

  /** Records that a bridge knows nodes that this node cannot dial. */
  recordOtherSide(): void {
    this.#hasUnsearchedNodes = this.#mayAskBridges;
  }

  /** Records that each of these transports must be searched, so that one site's gateway does not answer for another's. */
  recordNetworks(types: readonly string[]): void {
    for (const type of types) {
      if (this.#isSearched.has(type)) continue;
      this.#isSearched.set(type, false);
      this.recordOtherSide();
    }
  }

  /** Notes whether a response reveals nodes on another transport, or completes the search of them. */
  recordStep(step: QueryStep): void {
    if (step.isOnBehalf) {
      const hasSearched = step.type === 'answered';
      const hadOtherSide = this.#hasUnsearchedNodes || [...this.#isSearched.values()].includes(true);
      for (const { type } of step.peer.contact.addresses)
        this.#isSearched.set(type, hasSearched || this.#isSearched.get(type) === true);
      this.#hasUnsearchedNodes = hadOtherSide && [...this.#isSearched.values()].includes(false);
      if (!hasSearched) this.#mayCacheMiss = false;
      return;
    }
    if (step.type === 'answered' && step.nodes.knowsOutOfReach) this.recordOtherSide();
  }
}
