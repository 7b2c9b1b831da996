// Paces the requests that fill buckets, emptiest bucket first. A node that has joined can already find
// everything, and full buckets only save hops. So the pace is slow enough for many nodes to join at once.

import { limits } from '../../base/limits.js';
import type { Alarm } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { jittered } from '../../base/runtime/random.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { BucketFill, type FillRequest } from './bucket-fill.js';
import type { RoutingDeps, RoutingPeers } from './deps.js';
import type { RefreshState } from './refresh-state.js';
import type { RoutingTable } from './routing-table.js';

export interface FillerDeps extends Pick<RoutingDeps, 'own' | 'k' | 'runtime' | 'alarms'> {
  readonly table: RoutingTable;
  /** The buckets to fill now, furthest first. */
  readonly due: () => readonly number[];
  readonly state: Pick<RefreshState, 'wasFilled' | 'markFilled'>;
  /** Whether a contact from a reply may be asked: it is dialable, not in the table and not quarantined. */
  readonly isEligible: (contact: EncodedContact) => boolean;
  readonly peers: Pick<RoutingPeers, 'findNode'>;
}

/** The time between two requests while any bucket is being filled for the first time. */
const STEP_MS = 1_000 / limits.fillsPerSecond;
/** The time between two requests when buckets are only being refilled. */
const LATER_STEP_MS = 30_000;
/**
 * If the timer fires this late, the process is busy. The filler then skips a request and doubles its
 * interval.
 */
const LATE_MS = 20;
const MAX_STEP_MS = 60_000;
/**
 * Each timer that fires on time shrinks the interval between requests by this factor. The recovery is slow,
 * because many nodes may share the busy process.
 */
const RECOVERY = 0.95;

export class Filler {
  readonly #deps: FillerDeps;
  // One entry for each bucket that is being filled: about 20 in the largest networks.
  readonly #fills = new LazyMap<number, BucketFill>();
  #inFlight = 0;
  #stepMs = STEP_MS;
  #alarm: Alarm | undefined;

  constructor(deps: FillerDeps) {
    this.#deps = deps;
  }

  /** Starts the filler, unless it is running already. */
  start(): void {
    this.#alarm ??= this.#scheduleStep();
  }

  /** Removes a node that has left the network from the candidates. */
  forget(contact: EncodedContact): void {
    for (const fill of this.#fills.values()) fill.forget(contact);
  }

  close(): void {
    this.#alarm?.cancel();
    this.#alarm = undefined;
    this.#fills.clear();
  }

  /** Schedules the next request. The alarm adapts the pace to the load, and repeats until no work is left. */
  #scheduleStep(): Alarm {
    const { alarms, runtime, due, state } = this.#deps;
    const minMs = due().every((bucket) => state.wasFilled(bucket)) ? LATER_STEP_MS : STEP_MS;
    const ms = jittered(runtime, Math.max(this.#stepMs, minMs), 0.5);
    const dueAt = runtime.now() + ms;
    return alarms.after(ms, () => {
      this.#alarm = undefined;
      const isLate = runtime.now() - dueAt > LATE_MS;
      this.#stepMs = isLate
        ? Math.min(2 * this.#stepMs, MAX_STEP_MS)
        : Math.max(STEP_MS, RECOVERY * this.#stepMs);
      const mustWait = isLate || this.#inFlight >= limits.fillsAtOnce;
      const hasAsked = !mustWait && this.#askNext();
      if (mustWait || hasAsked || this.#inFlight > 0) this.#alarm = this.#scheduleStep();
      else this.#fills.clear();
    });
  }

  /** Sends the next request, for the emptiest bucket first. Returns false if there is no node to ask. */
  #askNext(): boolean {
    const { table, k, due } = this.#deps;
    const emptiestFirst = [...due()].sort((a, b) => table.sizeOf(a) - table.sizeOf(b));
    for (const bucket of emptiestFirst) {
      const fill = table.sizeOf(bucket) < k ? this.#fillOf(bucket) : undefined;
      const request = fill?.next();
      const peer = request && (request.peer ?? table.closest(request.target, 1)[0]?.contact);
      if (fill !== undefined && request !== undefined && peer !== undefined) {
        void this.#ask(fill, request, peer);
        return true;
      }
      // If there is a request but nobody to send it to, every table entry has failed recently. Take the request
      // back, so that the bucket is tried again later.
      if (request !== undefined) fill?.recordFailure(request);
      else if (fill === undefined || fill.isDone) this.#markFilled(bucket);
    }
    return false;
  }

  #markFilled(bucket: number): void {
    this.#fills.delete(bucket);
    this.#deps.state.markFilled(bucket, this.#deps.runtime.now());
  }

  /** Sends the request, and offers the nodes in the reply to every bucket that is being filled. */
  async #ask(fill: BucketFill, request: FillRequest, peer: EncodedContact): Promise<void> {
    this.#inFlight++;
    try {
      const named = await this.#deps.peers.findNode(peer, request.target);
      fill.recordResponse(request, peer.key, named);
      for (const other of this.#fills.values()) for (const contact of named) other.addCandidate(contact);
    } catch {
      fill.recordFailure(request);
    } finally {
      this.#inFlight--;
    }
  }

  /** Returns the running fill of the bucket, or creates one. */
  #fillOf(bucket: number): BucketFill {
    const known = this.#fills.get(bucket);
    if (known !== undefined) return known;
    const { own, k, table, runtime, isEligible } = this.#deps;
    const entries = table.entriesOf(bucket).map(({ contact }) => contact);
    const randomBytes = (count: number) => runtime.randomBytes(count);
    const fill = new BucketFill({ own, bucket, k, entries, isEligible, randomBytes });
    this.#fills.set(bucket, fill);
    return fill;
  }
}
