// A sweep announces or withdraws many ids at once. It goes through the ids in key order, region by region,
// and sends each node its contacts in as few FIND-NODE requests as possible.
//
// The same requests discover nodes. Half of them target the current region, which confirms the k closest
// nodes of each key. The other half target the next region, which then rarely needs a lookup. So a sweep
// costs little more than one request per holder (bench: `announce`).

import type { Runtime } from '../../../base/contracts/runtime.js';
import { type DisgoverError, isContactRefused } from '../../../base/errors.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { type Key, keyOfId } from '../../../base/id/key.js';
import { prefixOf } from '../../../base/id/prefix.js';
import { limits } from '../../../base/limits.js';
import { type Abortable, abortable } from '../../../base/runtime/abort.js';
import type { Alarms } from '../../../base/runtime/alarms.js';
import { Semaphore } from '../../../base/runtime/semaphore.js';
import { awaitedSlices, type InSlice } from '../../../base/runtime/time-slicer.js';
import { withResolvers } from '../../../base/runtime/with-resolvers.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { framesOf, isFull } from '../../../base/wire/frames.js';
import type { Nodes } from '../../../base/wire/messages.js';
import type { NodesQuery } from '../../../net/rpc/client.js';
import type { LookupRunner } from '../../lookup/lookup-runner.js';
import { type AckLevel, ackLevelOf } from '../publish/acks.js';
import { PATIENCE_MS, withdrawalFanout } from '../publish/announce.js';
import { KeyOrder } from './key-order.js';
import { KnownNodes } from './known-nodes.js';
import type { Region } from './region.js';
import { RegionSweep } from './region-sweep.js';

export interface SweepDeps {
  readonly runtime: Runtime;
  readonly lookupRunner: LookupRunner;
  readonly alarms: Alarms;
  readonly contacts: { hostedContact(id: ContactId): EncodedContact | undefined };
  readonly findNode: (contact: EncodedContact, query: NodesQuery, signal: Abortable) => Promise<Nodes>;
  /** Counts a swept region or a lookup in the metrics. */
  readonly count: (what: 'sweepRegion' | 'sweepLookup') => void;
}

export interface SweepTask {
  readonly how: 'announced' | 'withdrawn';
  /** Skips slow nodes instead of waiting. Set when this node is closing, or when the contacts expire soon. */
  readonly isUrgent?: boolean;
  /** At most `KeyOrder.maxItems`. */
  readonly ids: readonly ContactId[];
  /** The contact to send for an id, or `undefined` if the id no longer has to be sent. */
  readonly contactOf: (id: ContactId) => EncodedContact | undefined;
  readonly onAnswer?: (nodes: Nodes, from: EncodedContact, sent: readonly EncodedContact[]) => void;
  /** A live node has refused the contact. */
  readonly onRefused?: (contact: EncodedContact) => void;
  /** Called when a node that may still be running did not receive these contacts. */
  readonly onMissed?: (node: EncodedContact, contacts: readonly EncodedContact[]) => void;
  /** These ids are finished. The sweep waits for the promise, which must not reject. */
  readonly onSwept: (ids: readonly ContactId[], ackLevel: AckLevel) => Promise<void>;
}

/**
 * A large sweep splits the key space into up to this many ranges, called arcs. They are swept in parallel, so
 * that one slow node does not hold up the whole sweep.
 */
const ARCS = 4;
const MIN_IDS_PER_ARC = 256;

/** Ids that are hashed in one turn of the event loop. */
const HASHED_AT_ONCE = 4_096;

/**
 * The maximum rounds of requests for one region. A round is added whenever nodes fail or are discovered, so a
 * peer that keeps listing new nodes could otherwise prolong the sweep for ever.
 */
const MAX_ROUNDS = 8;

/** The pause before a rate-limited request is sent again, and the number of attempts. */
const RETRY_MS = 2_000;
const ATTEMPTS = 4;

/** After this many failed lookups in a row, the rest of the arc is given up. */
const MAX_FAILED_LOOKUPS = 3;

interface RegionState {
  readonly known: KnownNodes;
  readonly acked: Set<ContactId>;
  readonly refused: Set<ContactId>;
}

export class Sweep {
  readonly #task: SweepTask;
  readonly #deps: SweepDeps;
  readonly #signal: Abortable;
  readonly #holderCount: number;
  readonly #semaphore = new Semaphore(limits.sweepFrames, limits.requestsInFlight, 'announces');
  /** Runs work in time slices. A thousand ids for each of k nodes would otherwise block the event loop. */
  readonly #inSlice: InSlice;

  constructor(task: SweepTask, deps: SweepDeps, signal: Abortable) {
    this.#task = task;
    this.#deps = deps;
    this.#signal = signal;
    this.#inSlice = awaitedSlices(deps.runtime);
    const { replicas } = deps.lookupRunner;
    this.#holderCount = task.how === 'withdrawn' ? withdrawalFanout(replicas) : replicas;
  }

  /** Sends all ids. Those that it gives up are not reported to `onSwept`. @throws the signal's reason. */
  async run(): Promise<void> {
    const order = await this.#sortByKey();
    const arcs = Math.max(1, Math.min(ARCS, Math.floor(order.size / MIN_IDS_PER_ARC)));
    const bounds = Array.from({ length: arcs + 1 }, (_, arc) => order.positionOf((arc / arcs) * 2 ** 32));
    await Promise.all(bounds.slice(1).map((end, arc) => this.#sweepArc(order, bounds[arc] as number, end)));
  }

  async #sortByKey(): Promise<KeyOrder> {
    const { ids } = this.#task;
    const prefixes = new Uint32Array(ids.length);
    for (const [index, id] of ids.entries()) {
      if (index % HASHED_AT_ONCE === HASHED_AT_ONCE - 1) await this.#pause();
      prefixes[index] = prefixOf(keyOfId(id));
    }
    return new KeyOrder(prefixes);
  }

  #pause(ms = 0): Promise<void> {
    return abortable(this.#deps.alarms.sleep(ms), this.#signal);
  }

  /** Sends the ids from position `start` of the order up to `end`, one region at a time. */
  async #sweepArc(order: KeyOrder, start: number, end: number): Promise<void> {
    const { ids, onSwept } = this.#task;
    const known = new KnownNodes();
    const idAt = (position: number) => ids[order.indexAt(position)] as ContactId;
    let failedLookups = 0;
    for (let position = start; position < end; ) {
      this.#signal.throwIfAborted();
      const key = keyOfId(idAt(position));
      known.trimAround(key);
      if (!(await this.#discover(key, known))) {
        if (++failedLookups === MAX_FAILED_LOOKUPS) return;
        await onSwept([idAt(position++)], 'none');
        continue;
      }
      failedLookups = 0;
      const region = known.regionAround(prefixOf(key), this.#holderCount);
      const until = Math.min(end, order.positionOf(region.last + 1), position + limits.sweepRegionIds);
      const inRegion = Array.from({ length: until - position }, (_, i) => idAt(position + i));
      await this.#sweepRegion(inRegion, region, known, until < end ? keyOfId(idAt(until)) : undefined);
      known.onSwept(region);
      position = until;
    }
  }

  /** Runs a lookup if too few nodes around the key are known. Resolves to false if it finds no node. */
  async #discover(key: Key, known: KnownNodes): Promise<boolean> {
    const { lookupRunner, count } = this.#deps;
    const region = known.regionAround(prefixOf(key), this.#holderCount);
    if (known.covers(region)) return true;
    count('sweepLookup');
    const timeoutMs = this.#task.isUrgent ? PATIENCE_MS : limits.lookupMs;
    // Only the closest few nodes have to answer (`alpha` is the option `concurrency`). The sweep's own requests
    // reach the others.
    const options = { signal: this.#signal, count: lookupRunner.alpha, timeoutMs };
    try {
      await lookupRunner.run({ target: { key } }, options, (step) => {
        if (step.type !== 'failed') this.#addNodes([step.peer.contact, ...step.nodes.contacts], known);
        return false;
      });
    } catch (error) {
      this.#signal.throwIfAborted();
      if (timeoutMs === limits.lookupMs || (error as DisgoverError).code !== 'ERR_LOOKUP_TIMEOUT')
        return false;
      // An urgent lookup has run out of time, so make do with the nodes that we already know.
      this.#addNodes(lookupRunner.nearest(key, this.#holderCount).items, known);
    }
    return known.size > 0;
  }

  /**
   * Sends the ids of one region to their holders. `next` is the first key after the region. Half of the first
   * round's requests target that key, to discover the nodes of the next region.
   */
  async #sweepRegion(
    ids: readonly ContactId[],
    region: Region,
    known: KnownNodes,
    next: Key | undefined,
  ): Promise<void> {
    this.#deps.count('sweepRegion');
    const keys = await this.#inSlice(() => ids.map(keyOfId));
    const sweep = new RegionSweep(keys, region, known, this.#holderCount);
    const state: RegionState = { known, acked: new Set(), refused: new Set() };
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const assignments = await this.#inSlice(() => sweep.next());
      if (assignments.length === 0) break;
      const contacts = await this.#contactsOf(ids);
      const unfinished = new Set(assignments.map(({ node }) => node));
      const sends = assignments.map(async ({ node, due }, i) => {
        const targetsNextRegion = next !== undefined && round === 0 && i % 2 === 1;
        // Requests that stay in this region spread their targets evenly over its keys.
        const keyInRegion = keys[Math.floor(((i + 0.5) / assignments.length) * keys.length)] as Key;
        const toSend = due.map((index) => contacts[index]).filter((contact) => contact !== undefined);
        await this.#sendAll(node, toSend, targetsNextRegion ? next : keyInRegion, state);
        unfinished.delete(node);
      });
      await (this.#task.isUrgent ? this.#waitForMost(sends) : Promise.all(sends));
      for (const node of unfinished) known.dropFailed(node);
    }
    const { onSwept } = this.#task;
    const nodes = known.in(region).length;
    if (state.acked.size > 0)
      await onSwept([...state.acked], ackLevelOf(nodes, nodes + known.unavailableIn(region)));
    const unacked = ids.filter((id) => !state.acked.has(id));
    if (unacked.length > 0) await onSwept(unacked, 'none');
  }

  /** Waits for all sends, but gives up on those that take much longer than the median. */
  async #waitForMost(sends: readonly Promise<void>[]): Promise<void> {
    const { runtime } = this.#deps;
    const startMs = runtime.now();
    const half = withResolvers();
    let left = Math.ceil(sends.length / 2);
    const all = Promise.all(sends.map((send) => send.then(() => --left === 0 && half.resolve())));
    const late = half.promise.then(() => {
      const medianMs = runtime.now() - startMs;
      return this.#pause(PATIENCE_MS / 2 + 2 * medianMs);
    });
    await Promise.race([all, late]);
  }

  /** Adds the nodes to `known`. Those that have failed recently get no request, but count as unavailable. */
  #addNodes(nodes: readonly EncodedContact[], known: KnownNodes): void {
    const { lookupRunner, contacts } = this.#deps;
    known.add(nodes.filter((node) => lookupRunner.isEligible(node)));
    for (const node of nodes)
      if (!lookupRunner.isEligible(node) && !contacts.hostedContact(node.id)) known.markUnavailable(node);
  }

  /** The contact to send for each id. Runs in time slices, since each withdrawal may have to be signed. */
  #contactsOf(ids: readonly ContactId[]): Promise<(EncodedContact | undefined)[]> {
    return Promise.all(ids.map((id) => this.#inSlice(() => this.#task.contactOf(id))));
  }

  /** Sends the contacts to one node, frame by frame. Gives up on the node when a frame fails. */
  async #sendAll(
    node: EncodedContact,
    contacts: readonly EncodedContact[],
    target: Key,
    state: RegionState,
  ): Promise<void> {
    for (const frame of framesOf(contacts)) {
      if (await this.#send(node, { key: target }, frame, state)) continue;
      state.known.dropFailed(node);
      this.#task.onMissed?.(node, contacts);
      return;
    }
  }

  async #retryIfRateLimited<Answer>(send: () => Answer | Promise<Answer>): Promise<Answer> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#inSlice(send);
      } catch (error) {
        if (attempt === ATTEMPTS || (error as DisgoverError).code !== 'ERR_RATE_LIMITED') throw error;
      }
      await this.#pause(RETRY_MS);
    }
  }

  /**
   * Sends one frame, and resolves to whether the node is alive. A node stops at the first contact that it
   * refuses, and does not say which. So a frame is sent again in halves if it is refused, or its reply is full.
   */
  async #send(
    node: EncodedContact,
    target: { readonly key: Key },
    frame: readonly EncodedContact[],
    state: RegionState,
  ): Promise<boolean> {
    const release = await this.#semaphore.acquire(this.#signal);
    const { contactOf, how, onAnswer } = this.#task;
    let contacts = frame;
    try {
      const nodes = await this.#retryIfRateLimited(() => {
        // Skips contacts that were replaced since the frame was built. A newer version might be out already.
        contacts = contacts.filter((one) => !state.refused.has(one.id) && contactOf(one.id) === one);
        if (contacts.length === 0) return undefined;
        return this.#deps.findNode(node, { target, [how]: contacts }, this.#signal);
      });
      if (nodes === undefined) return true;
      await this.#inSlice(() => {
        this.#addNodes(nodes.contacts, state.known);
        for (const { id } of contacts) state.acked.add(id);
        onAnswer?.(nodes, node, contacts);
      });
      if (how === 'withdrawn' || contacts.length === 1 || !isFull(nodes)) return true;
    } catch (error) {
      this.#signal.throwIfAborted();
      if (!isContactRefused(error)) return false;
    } finally {
      release();
    }
    const [refused] = contacts as [EncodedContact];
    if (contacts.length === 1) {
      state.refused.add(refused.id);
      state.acked.add(refused.id);
      this.#task.onRefused?.(refused);
      return true;
    }
    const half = Math.ceil(contacts.length / 2);
    for (const part of [contacts.slice(0, half), contacts.slice(half)])
      if (!(await this.#send(node, target, part, state))) return false;
    return true;
  }
}
