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
import { idsInPart } from '../../base/wire/frames.js';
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
/** How long each round of `#askSettled` waits for responses before it continues without the slow nodes. */
const LATE_MS = limits.requestFirstMs;
const MAX_SOURCES = 4 * limits.lookupCandidates;
/** The most nodes to ask in the search for settled nodes, which are nodes that have finished joining. */
const MAX_ASKED = 2 * limits.lookupRequests;
const MAX_AHEAD = 4_096;

/** A node that might have replicas for this joining node. */
interface Source {
  node: EncodedContact;
  readonly key: Key;
  /** `silent`: asked, but not responding. `joining` and `settled` (fully joined) come from the node's response. */
  state: 'unasked' | 'silent' | 'gone' | 'joining' | 'settled';
  /** The start of the fetch, or when the node last sent copies. Unresponsiveness is measured from this time. */
  since: number;
}

const isUnheard = ({ state }: Source) => state === 'unasked' || state === 'silent';
const hasAnswered = ({ state }: Source) => state === 'joining' || state === 'settled';

export class ShareFetch {
  /**
   * The FIND-NODE field that asks a neighbour for this node's replicas. The lookup of this node's own id carries
   * it.
   */
  readonly part: Share;
  readonly #deps: ShareFetchDeps;
  // Holds at most MAX_SOURCES nodes, plus those that the responses in flight add.
  readonly #sources = new Map<ContactId, Source>();
  // Those of `#sources` that are still sending, each with a promise that resolves when it is done.
  readonly #senders = new Map<Source, Promise<void>>();
  // The results of `fetchAhead` by id. They are kept so that a requester that timed out gets them on its retry.
  readonly #ahead = new LatestMap<ContactId, Promise<boolean>>(MAX_AHEAD);
  // The ids that are waiting for the next round of `fetchAhead`: at most MAX_AHEAD.
  readonly #queued = new Set<ContactId>();
  #lastRound = Promise.resolve(true);
  readonly #startedAt: number;
  #knowsAllSenders = false;
  #isCancelled = false;

  constructor(deps: ShareFetchDeps) {
    this.#deps = deps;
    this.#startedAt = deps.options.runtime.now();
    this.part = {
      number: Math.floor(randomFraction(deps.options.runtime) * 2 ** 32),
      wantsSettled: false,
      ids: [],
    };
  }

  /** The nodes that have answered, and are not joining. */
  get settled(): readonly EncodedContact[] {
    return [...this.#sources.values()].flatMap(({ node, state }) => (state === 'settled' ? node : []));
  }

  /**
   * Stops this attempt when a newer one begins. Each attempt has its own `part.number`, and a sender starts its
   * transfer over when that number changes, so this attempt must send no more requests.
   */
  cancel(): void {
    this.#isCancelled = true;
  }

  /** Records a response or failure from the lookup of this node's own id. */
  onStep(step: QueryStep): void {
    const source = this.#getOrAddSource(step.peer.contact);
    if (step.type === 'answered') this.#onAnswer(step.peer.contact, step.nodes);
    else if (!hasAnswered(source)) source.state = stateAfterFailure(step.error);
  }

  /**
   * Called after the lookup of this node's own id. Asks further nodes if some neighbours are joining too, and waits
   * for the replicas. Resolves to false if no node has answered.
   */
  async finish(seeds: readonly EncodedContact[]): Promise<boolean> {
    const { self, options } = this.#deps;
    const answered = closestOf(self.contact.key, [...this.#sources.values()].filter(hasAnswered), options.k);
    if (answered.length === 0) return false;
    const joining = answered.find(({ state }) => state === 'joining');
    const settled = answered.find(({ state }) => state === 'settled');
    if (joining !== undefined)
      await this.#askSettled([...seeds, joining.node, ...(settled ? [settled.node] : [])]);
    this.#knowsAllSenders = true;
    await this.#awaitSources();
    return true;
  }

  /**
   * Waits for the senders to finish. Nodes that have not responded may just be busy, so they are retried as
   * long as they could be a majority of some id's holders.
   */
  async #awaitSources(): Promise<void> {
    const { options, alarms } = this.#deps;
    for (let round = 0; round < MAX_POLLS; round++) {
      const formerHolders = this.#formerHolders();
      const unanswered = formerHolders.filter(isUnheard);
      if (unanswered.length > Math.min(formerHolders.length, options.replicas) / 2) {
        const isRetry = unanswered.some(({ state }) => state === 'silent');
        await Promise.all([
          isRetry && alarms.sleep(this.#pollMs),
          ...unanswered.map(({ node }) => this.#ask(node)),
        ]);
      } else if (this.#senders.size > 0) await Promise.race(this.#senders.values());
      else return;
    }
  }

  /**
   * The nodes that held this node's replicas before it joined: the k closest that have finished joining, or have
   * yet to respond. Excludes nodes that have long been unresponsive.
   */
  #formerHolders(): readonly Source[] {
    const { self, options } = this.#deps;
    const since = options.runtime.now() - times.silentNodeMs;
    const counts = (source: Source) =>
      source.state === 'settled' || (isUnheard(source) && source.since > since);
    return closestOf(self.contact.key, [...this.#sources.values()].filter(counts), options.k);
  }

  /** True if, for some id, we are still waiting for most of the nodes that held it before we joined. */
  #lacksHolders(ids: readonly ContactId[]): boolean {
    const formerHolders = this.#formerHolders();
    if (!formerHolders.some(isUnheard)) return false;
    return ids.some((id) => {
      const holders = closestOf(keyOfId(id), formerHolders, this.#deps.options.replicas);
      return holders.filter(isUnheard).length > holders.length / 2;
    });
  }

  /**
   * Fetches the copies of these ids without waiting for the rest of the transfer. Resolves to whether they have
   * all arrived. Returns `undefined` if too few of their former holders have responded so far.
   */
  fetchAhead(ids: readonly ContactId[]): Promise<boolean> | undefined {
    if (!this.#knowsAllSenders || this.#lacksHolders(ids)) return undefined;
    const fetches = ids.map((id) => this.#ahead.get(id) ?? this.#enqueue(id));
    return Promise.all(fetches).then((results) => !results.includes(false));
  }

  /**
   * Queues the id for the next round of `fetchAhead`, and returns that round's result, or false if the queue is
   * full. A round costs a request to every sender, so rounds run one at a time, and each takes all queued ids.
   */
  #enqueue(id: ContactId): Promise<boolean> | false {
    if (this.#queued.size >= MAX_AHEAD) return false;
    if (this.#queued.size === 0) this.#lastRound = this.#lastRound.then(() => this.#fetchQueued());
    this.#queued.add(id);
    this.#ahead.set(id, this.#lastRound);
    return this.#lastRound;
  }

  /** Requests the queued ids from every unfinished sender. Resolves to whether all their copies arrived. */
  async #fetchQueued(): Promise<boolean> {
    const ids = [...this.#queued];
    // Check again that enough former holders respond, because some may have failed while the ids were queued.
    const hasEnoughHolders = !this.#isCancelled && !this.#lacksHolders(ids);
    const requests: Promise<Nodes>[] = [];
    while (this.#queued.size > 0) {
      // `idsInPart` removes as many ids from the queue as fit into one request.
      const share = { ...this.part, ids: idsInPart(this.#queued) };
      for (const { node } of this.#senders.keys()) requests.push(this.#request(node, share));
    }
    const answers = await Promise.allSettled(requests);
    const hasAll =
      hasEnoughHolders && answers.every((answer) => answer.status === 'fulfilled' && !answer.value.hasMore);
    if (!hasAll) for (const id of ids) this.#ahead.delete(id);
    return hasAll;
  }

  /**
   * Searches for the k closest nodes that have finished joining, beginning at `start`, and asks each for
   * replicas.
   */
  async #askSettled(start: readonly EncodedContact[]): Promise<void> {
    const { self, options, alarms, lookupRunner } = this.#deps;
    // The nodes that the responses have listed. Each round asks those of the k closest that are still unasked.
    const named = new Set<Source>();
    const ask = async (node: EncodedContact) => {
      for (const other of await this.#ask(node))
        if (lookupRunner.isEligible(other)) named.add(this.#getOrAddSource(other));
    };
    let next = closestOf(self.contact.key, start, start.length);
    for (let asked = 0; next.length > 0 && asked < MAX_ASKED; asked += next.length) {
      await Promise.race([Promise.all(next.map(ask)), alarms.sleep(LATE_MS)]);
      const candidates = [...named].filter(({ state }) => state === 'unasked' || state === 'settled');
      const closest = closestOf(self.contact.key, candidates, options.k);
      next = closest.flatMap(({ node, state }) => (state === 'unasked' ? node : []));
    }
  }

  /** Asks a node to send this node's replicas. Resolves to the settled nodes that it lists. Never rejects. */
  async #ask(node: EncodedContact): Promise<readonly EncodedContact[]> {
    const source = this.#getOrAddSource(node);
    if (source.state === 'unasked') source.state = 'silent';
    try {
      const nodes = await this.#request(node, { ...this.part, wantsSettled: true }, 0);
      this.#onAnswer(node, nodes);
      return nodes.contacts;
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
      since: this.#startedAt,
    };
    this.#sources.set(node.id, source);
    return source;
  }

  /** Records a node's response and the nodes that it lists. Starts polling the node if it has more to send. */
  #onAnswer(node: EncodedContact, { unsure, hasMore, contacts }: Nodes): void {
    const source = this.#getOrAddSource(node);
    // Keep the contact at which the node has responded. The one that other nodes listed may have an old address.
    source.node = node;
    source.state = unsure === 'joining' ? 'joining' : 'settled';
    if (hasMore && !this.#senders.has(source)) this.#senders.set(source, this.#pollUntilSent(source));
    if (this.#sources.size >= MAX_SOURCES) return;
    for (const other of contacts) if (other.id !== this.#deps.self.contact.id) this.#getOrAddSource(other);
  }

  /** Polls the sender until it has sent everything, has failed, or has used up MAX_POLLS. */
  async #pollUntilSent(sender: Source): Promise<void> {
    for (let polls = 0, failures = 0; polls < MAX_POLLS && hasAnswered(sender); polls++) {
      try {
        if (!(await this.#request(sender.node, this.part)).hasMore) break;
        failures = 0;
      } catch (error) {
        const state = stateAfterFailure(error);
        if (state === 'gone' || ++failures === MAX_FAILURES) sender.state = state;
      }
    }
    sender.since = this.#deps.options.runtime.now();
    this.#senders.delete(sender);
  }

  /** How long a sender may delay its response to a poll while it is still sending copies. */
  get #pollMs(): number {
    return Math.floor(Math.min(2 * this.#deps.roundTrip.pauseMs, limits.requestCeilingMs));
  }

  /**
   * Sends a FIND-NODE that asks for replicas. Its target is the receiver's own id, which keeps the usual list of
   * closest nodes out of the response. Any nodes that it does list are settled ones.
   */
  #request(node: EncodedContact, share: Share, waitMs = this.#pollMs): Promise<Nodes> {
    if (this.#isCancelled) return Promise.reject(new DisgoverError('CLOSED', 'another attempt has begun'));
    const query = { target: { id: node.idBytes }, exactWillDo: true, wanted: { ...ANY_COPY, waitMs }, share };
    return this.#deps.findNode(node, query, {});
  }
}

function stateAfterFailure(error: unknown): 'silent' | 'gone' {
  const mightBeRunning = error instanceof DisgoverError && isSilence(error) && !wasNotDialled(error);
  return mightBeRunning ? 'silent' : 'gone';
}
