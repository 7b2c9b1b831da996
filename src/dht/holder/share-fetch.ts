// One attempt by a joining node to fetch its share: the replicas that it should now hold. `share.ts` has the
// design.

import { DisgoverError } from '../../base/errors.js';
import { closestOf } from '../../base/id/closest-list.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { type Key, keyOfId } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import { randomFraction } from '../../base/runtime/random.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { takeIdsThatFit } from '../../base/wire/frames.js';
import { ANY_COPY, type Nodes, type Share } from '../../base/wire/messages.js';
import { wasNotDialled } from '../../net/session/dial-policy.js';
import type { NodeDeps } from '../deps.js';
import { isSilence } from '../liveness/liveness.js';
import type { QueryStep } from '../lookup/run-lookup.js';
import { times } from '../times.js';

export type ShareFetchDeps = Pick<
  NodeDeps,
  'options' | 'alarms' | 'self' | 'routing' | 'lookupRunner' | 'findNode'
> & { readonly roundTrip: { readonly pauseMs: number } };

/** Limits the wait for a sender that keeps reporting more copies, usually to five minutes. */
const MAX_POLLS = 300;
/** A sender counts as unresponsive after this many consecutive failures. */
const MAX_FAILURES = 3;
/** How long each round of the search for fully joined nodes waits before it continues without the slow ones. */
const SEARCH_ROUND_MS = limits.requestFirstMs;
const MAX_SOURCES = 4 * limits.lookupCandidates;
/** The most nodes to ask in the search for nodes that have finished joining. */
const MAX_SEARCH_REQUESTS = 2 * limits.lookupRequests;
const MAX_URGENT_IDS = 4_096;

/** A node that might have replicas for this joining node. */
interface Source {
  node: EncodedContact;
  readonly key: Key;
  state:
    | 'unasked'
    // The node has been asked and is not responding, but may still be running.
    | 'silent'
    | 'gone'
    | 'joining'
    // The node has responded, and has finished joining.
    | 'settled';
  /** The start of the fetch, or when the node stopped sending copies. Its silence is measured from this time. */
  lastActiveAt: number;
}

const isYetToAnswer = ({ state }: Source) => state === 'unasked' || state === 'silent';
const hasAnswered = ({ state }: Source) => state === 'joining' || state === 'settled';

export class ShareFetch {
  /** The FIND-NODE field that asks a neighbour for this node's replicas. It is sent when we look up our own id. */
  readonly shareRequest: Share;
  readonly #deps: ShareFetchDeps;
  // Holds at most MAX_SOURCES nodes, plus those that the responses in flight add.
  readonly #sources = new Map<ContactId, Source>();
  // The nodes that are still sending replicas, each with a promise that resolves when it is done.
  readonly #activeSenders = new Map<Source, Promise<void>>();
  // The ids that were fetched ahead of the rest. A requester that timed out gets the result on its retry.
  readonly #urgentFetches = new LatestMap<ContactId, Promise<boolean>>(MAX_URGENT_IDS);
  // The ids that are waiting to be fetched ahead of the rest: at most MAX_URGENT_IDS.
  readonly #urgentIds = new Set<ContactId>();
  #lastUrgentRound = Promise.resolve(true);
  readonly #startedAt: number;
  #knowsAllSenders = false;
  #isCancelled = false;

  constructor(deps: ShareFetchDeps) {
    this.#deps = deps;
    this.#startedAt = deps.options.runtime.now();
    this.shareRequest = {
      number: Math.floor(randomFraction(deps.options.runtime) * 2 ** 32),
      wantsSettled: false,
      ids: [],
    };
  }

  /** The nodes that have answered, and are not joining. */
  get settledNodes(): readonly EncodedContact[] {
    return [...this.#sources.values()].filter(({ state }) => state === 'settled').map(({ node }) => node);
  }

  /**
   * Stops this attempt's requests when a newer attempt begins. A sender starts its transfer over whenever it gets a
   * request from a different attempt.
   */
  cancel(): void {
    this.#isCancelled = true;
  }

  /** Records a response or failure from the lookup of this node's own id. */
  onStep(step: QueryStep): void {
    const source = this.#getOrAddSource(step.peer.contact);
    if (step.type === 'answered') this.#recordResponse(step.peer.contact, step.nodes);
    else if (!hasAnswered(source)) source.state = stateAfterFailure(step.error);
  }

  /**
   * Called after the lookup of this node's own id. Asks further nodes if some neighbours are joining too, and waits
   * for the replicas. Resolves to false if no node has answered.
   */
  async finish(seeds: readonly EncodedContact[]): Promise<boolean> {
    const neighbours = this.#closestSources(hasAnswered);
    if (neighbours.length === 0) return false;
    const joiningNeighbour = neighbours.find(({ state }) => state === 'joining');
    if (joiningNeighbour !== undefined) {
      const startNodes = [...seeds, joiningNeighbour.node];
      const settledNeighbour = neighbours.find(({ state }) => state === 'settled');
      if (settledNeighbour !== undefined) startNodes.push(settledNeighbour.node);
      await this.#searchForSettledNodes(startNodes);
    }
    this.#knowsAllSenders = true;
    await this.#awaitSources();
    return true;
  }

  /**
   * Waits for the senders to finish. Nodes that have not responded may just be busy, so they are retried as
   * long as they could be a majority of some id's holders.
   */
  async #awaitSources(): Promise<void> {
    const { replicas } = this.#deps.options;
    for (let round = 0; round < MAX_POLLS; round++) {
      const formerHolders = this.#formerHolders();
      const awaitedHolders = formerHolders.filter(isYetToAnswer);
      const couldBeMajority = awaitedHolders.length > Math.min(formerHolders.length, replicas) / 2;
      if (couldBeMajority) await this.#askAll(awaitedHolders);
      else if (this.#activeSenders.size > 0) await Promise.race(this.#activeSenders.values());
      else return;
    }
  }

  /** Asks each node for replicas. A retry lasts at least as long as a poll, even if its requests fail at once. */
  #askAll(sources: readonly Source[]): Promise<unknown> {
    const isRetry = sources.some(({ state }) => state === 'silent');
    const pause = isRetry ? this.#deps.alarms.sleep(this.#pollMs) : undefined;
    return Promise.all([pause, ...sources.map(({ node }) => this.#askForReplicas(node))]);
  }

  /**
   * The nodes that held this node's replicas before it joined: the k closest that have finished joining, or have
   * yet to respond. Excludes nodes that have long been unresponsive.
   */
  #formerHolders(): readonly Source[] {
    const silenceCutoff = this.#deps.options.runtime.now() - times.silentNodeMs;
    return this.#closestSources((source) => {
      if (source.state === 'settled') return true;
      return isYetToAnswer(source) && source.lastActiveAt > silenceCutoff;
    });
  }

  /** The k matching nodes that are closest to this node. */
  #closestSources(matches: (source: Source) => boolean): readonly Source[] {
    const { self, options } = this.#deps;
    return closestOf(self.contact.key, [...this.#sources.values()].filter(matches), options.k);
  }

  /** True if, for some id, we are still waiting for most of the nodes that held it before we joined. */
  #awaitsMostHoldersOfAny(ids: readonly ContactId[]): boolean {
    const formerHolders = this.#formerHolders();
    if (!formerHolders.some(isYetToAnswer)) return false;
    return ids.some((id) => {
      const holders = closestOf(keyOfId(id), formerHolders, this.#deps.options.replicas);
      return holders.filter(isYetToAnswer).length > holders.length / 2;
    });
  }

  /**
   * Fetches the copies of these ids without waiting for the rest of the transfer. Resolves to whether they have
   * all arrived. Returns `undefined` if too few of their former holders have responded so far.
   */
  fetchAhead(ids: readonly ContactId[]): Promise<boolean> | undefined {
    if (!this.#knowsAllSenders || this.#awaitsMostHoldersOfAny(ids)) return undefined;
    const fetches = ids.map((id) => this.#urgentFetches.get(id) ?? this.#queueUrgentId(id));
    return Promise.all(fetches).then((results) => results.every(Boolean));
  }

  /** Queues the id to be fetched ahead of the rest. Resolves to whether its copies have arrived. */
  #queueUrgentId(id: ContactId): Promise<boolean> {
    if (this.#urgentIds.size >= MAX_URGENT_IDS) return Promise.resolve(false);
    // A round costs a request to every sender, so rounds run one at a time, and each takes all queued ids.
    if (this.#urgentIds.size === 0)
      this.#lastUrgentRound = this.#lastUrgentRound.then(() => this.#fetchUrgentIds());
    this.#urgentIds.add(id);
    this.#urgentFetches.set(id, this.#lastUrgentRound);
    return this.#lastUrgentRound;
  }

  /** Requests the queued ids from every unfinished sender. Resolves to whether all their copies arrived. */
  async #fetchUrgentIds(): Promise<boolean> {
    const ids = [...this.#urgentIds];
    // Check again that enough former holders respond, because some may have failed while the ids were queued.
    const hasEnoughHolders = !this.#isCancelled && !this.#awaitsMostHoldersOfAny(ids);
    const results = await Promise.allSettled(this.#requestUrgentIds());
    const hasAllCopies = hasEnoughHolders && results.every(hasSentEverything);
    if (!hasAllCopies) for (const id of ids) this.#urgentFetches.delete(id);
    return hasAllCopies;
  }

  #requestUrgentIds(): readonly Promise<Nodes>[] {
    const requests: Promise<Nodes>[] = [];
    while (this.#urgentIds.size > 0) {
      // `takeIdsThatFit` removes as many ids from the queue as fit into one request.
      const share = { ...this.shareRequest, ids: takeIdsThatFit(this.#urgentIds) };
      for (const { node } of this.#activeSenders.keys()) requests.push(this.#request(node, share));
    }
    return requests;
  }

  /** Searches for the k closest nodes that have finished joining, and asks each for replicas. */
  async #searchForSettledNodes(startNodes: readonly EncodedContact[]): Promise<void> {
    const { self, alarms } = this.#deps;
    const referrals = new Set<Source>();
    let nodesToAsk = closestOf(self.contact.key, startNodes, startNodes.length);
    let chosenReferralCount = 0;
    while (nodesToAsk.length > 0 && chosenReferralCount < MAX_SEARCH_REQUESTS) {
      const requests = nodesToAsk.map((node) => this.#askAndCollectReferrals(node, referrals));
      await Promise.race([Promise.all(requests), alarms.sleep(SEARCH_ROUND_MS)]);
      nodesToAsk = this.#unaskedAmongClosest(referrals);
      chosenReferralCount += nodesToAsk.length;
    }
  }

  /** Asks the node for replicas, and adds the nodes that its response lists to `referrals`. */
  async #askAndCollectReferrals(node: EncodedContact, referrals: Set<Source>): Promise<void> {
    for (const listedNode of await this.#askForReplicas(node))
      if (this.#deps.lookupRunner.isEligible(listedNode)) referrals.add(this.#getOrAddSource(listedNode));
  }

  /** Takes the k closest nodes that may have finished joining, and returns those that have yet to be asked. */
  #unaskedAmongClosest(sources: ReadonlySet<Source>): EncodedContact[] {
    const { self, options } = this.#deps;
    const candidates = [...sources].filter(({ state }) => state === 'unasked' || state === 'settled');
    return closestOf(self.contact.key, candidates, options.k)
      .filter(({ state }) => state === 'unasked')
      .map(({ node }) => node);
  }

  /** Asks a node to send this node's replicas. Resolves to the fully joined nodes that it lists. Never rejects. */
  async #askForReplicas(node: EncodedContact): Promise<readonly EncodedContact[]> {
    const source = this.#getOrAddSource(node);
    if (source.state === 'unasked') source.state = 'silent';
    try {
      const waitMs = 0;
      const response = await this.#request(node, { ...this.shareRequest, wantsSettled: true }, waitMs);
      this.#recordResponse(node, response);
      return response.contacts;
    } catch (error) {
      if (!hasAnswered(source)) source.state = stateAfterFailure(error);
      return [];
    }
  }

  #getOrAddSource(node: EncodedContact): Source {
    const source = this.#sources.get(node.id) ?? {
      node,
      key: node.key,
      state: 'unasked',
      lastActiveAt: this.#startedAt,
    };
    this.#sources.set(node.id, source);
    return source;
  }

  /** Records a node's response and the nodes that it lists. Starts polling the node if it has more to send. */
  #recordResponse(node: EncodedContact, { unsure, hasMore, contacts }: Nodes): void {
    const source = this.#getOrAddSource(node);
    // Keep the contact at which the node has responded. The one that other nodes listed may have an old address.
    source.node = node;
    source.state = unsure === 'joining' ? 'joining' : 'settled';
    if (hasMore && !this.#activeSenders.has(source))
      this.#activeSenders.set(source, this.#pollUntilSent(source));
    this.#addSourcesIfRoom(contacts);
  }

  #addSourcesIfRoom(nodes: readonly EncodedContact[]): void {
    if (this.#sources.size >= MAX_SOURCES) return;
    for (const node of nodes) if (node.id !== this.#deps.self.contact.id) this.#getOrAddSource(node);
  }

  /** Polls the sender until it has sent everything, has failed, or has used up MAX_POLLS. */
  async #pollUntilSent(sender: Source): Promise<void> {
    let failures = 0;
    for (let polls = 0; polls < MAX_POLLS && hasAnswered(sender); polls++) {
      try {
        const { hasMore } = await this.#request(sender.node, this.shareRequest);
        if (!hasMore) break;
        failures = 0;
      } catch (error) {
        const state = stateAfterFailure(error);
        failures++;
        if (state === 'gone' || failures === MAX_FAILURES) sender.state = state;
      }
    }
    sender.lastActiveAt = this.#deps.options.runtime.now();
    this.#activeSenders.delete(sender);
  }

  /** How long a sender may delay its response to a poll while it is still sending copies. */
  get #pollMs(): number {
    return Math.floor(Math.min(2 * this.#deps.roundTrip.pauseMs, limits.requestCeilingMs));
  }

  /**
   * Sends a FIND-NODE that asks for replicas. Its target is the receiver's own id, which keeps the usual list of
   * closest nodes out of the response. Any nodes that it does list have finished joining.
   */
  #request(node: EncodedContact, share: Share, waitMs = this.#pollMs): Promise<Nodes> {
    if (this.#isCancelled) return Promise.reject(new DisgoverError('CLOSED', 'another attempt has begun'));
    const query = { target: { id: node.idBytes }, exactWillDo: true, wanted: { ...ANY_COPY, waitMs }, share };
    return this.#deps.findNode(node, query, {});
  }
}

function hasSentEverything(result: PromiseSettledResult<Nodes>): boolean {
  return result.status === 'fulfilled' && !result.value.hasMore;
}

function stateAfterFailure(error: unknown): 'silent' | 'gone' {
  const mightBeRunning = error instanceof DisgoverError && isSilence(error) && !wasNotDialled(error);
  return mightBeRunning ? 'silent' : 'gone';
}
