// Keeps the buckets of the table filled: walks home, and fills buckets that have room and were not walked to for long.

import type { Key } from '../../base/id/key.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { Filler, type FillerParts } from './filler.js';
import { healthReport, type RoutingHealth } from './health-report.js';
import type { RoutingParts } from './parts.js';
import { RefreshState } from './refresh-state.js';
import { refreshIntervalMs } from './schedule.js';

type BucketRefreshParts = RoutingParts & Pick<FillerParts, 'table' | 'isEligible' | 'isQuarantined'>;

export class BucketRefresh {
  readonly #parts: BucketRefreshParts;
  readonly #state: RefreshState;
  readonly #filler: Filler;
  /** When nodes that the walk home has passed over may be asked again. */
  #selfLookupAt: number | undefined;
  #isRefreshing = false;
  #isClosed = false;

  constructor(parts: BucketRefreshParts) {
    this.#parts = parts;
    this.#state = new RefreshState(parts.own);
    this.#filler = new Filler({
      ...parts,
      findNode: (contact, target) => parts.peers.findNode(contact, target),
      due: () => this.#due(),
      wasFilled: (bucket) => this.#state.wasFilled(bucket),
      onFilled: (bucket) => this.#state.filled(bucket, parts.runtime.now()),
    });
  }

  /** A lookup has walked towards `target`: its bucket is fresh. */
  lookedUp(target: Key): void {
    this.#state.lookedUp(target, this.#parts.runtime.now());
  }

  /** The bucket has lost an entry, and no node waits for the place. */
  lost(bucket: number): void {
    this.#state.lost(bucket);
  }

  /** The node has left. */
  forget(contact: EncodedContact): void {
    this.#filler.forget(contact);
  }

  /**
   * This node reaches the network again. Buckets that were filled meanwhile count as not filled, since nobody answered. `passedOverUntil`:
   * when the last node that has failed may be asked again; another walk home follows then.
   */
  joined(passedOverUntil: number | undefined): Promise<void> {
    this.#state.forgetFilled();
    this.#selfLookupAt = passedOverUntil;
    return this.refresh();
  }

  /** Walks home for the first time, or where that is due, and begins to fill the buckets that have room and were not walked to for long. */
  async refresh(): Promise<void> {
    const { table, runtime, peers, fillsBuckets } = this.#parts;
    if (this.#isRefreshing || this.#isClosed || table.size === 0) return;
    this.#isRefreshing = true;
    try {
      const isDue = runtime.now() >= (this.#selfLookupAt ?? Number.POSITIVE_INFINITY);
      if (isDue) this.#selfLookupAt = undefined;
      // A restarted node may be dialled before it has asked a seed. It holds nothing all the same.
      const isJoining = !this.#state.hasRunSelfLookup;
      if (isDue || isJoining) await peers.selfLookup([], isJoining);
    } finally {
      this.#isRefreshing = false;
    }
    if (fillsBuckets && !this.#isClosed && this.#due().length > 0) this.#filler.start();
  }

  health(): RoutingHealth {
    return healthReport(this.#parts.table, this.#state, this.#parts.runtime.now());
  }

  close(): void {
    this.#isClosed = true;
    this.#filler.close();
  }

  /** The buckets to fill now, furthest first. */
  #due(): readonly number[] {
    const { table, own, k, runtime } = this.#parts;
    const nearest = table.bucketOfNearest(k);
    if (nearest === undefined) return [];
    return this.#state.stale(nearest, runtime.now(), (bucket) => refreshIntervalMs(own, bucket));
  }
}
