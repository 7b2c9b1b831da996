// Bucket refresh: runs the self-lookup, and fills buckets that have room and have seen no recent lookup.

import { Filler, type FillerParts } from './filler.js';
import type { RoutingParts } from './parts.js';
import { RefreshState } from './refresh-state.js';
import { refreshIntervalMs } from './schedule.js';

type BucketRefreshParts = RoutingParts & Pick<FillerParts, 'table' | 'isEligible' | 'isQuarantined'>;

export class BucketRefresh {
  readonly state: RefreshState;
  readonly filler: Filler;
  readonly #parts: BucketRefreshParts;
  /** When to repeat the self-lookup: at the end of the quarantine of the nodes that it skipped. */
  #selfLookupAt: number | undefined;
  #isRefreshing = false;
  #isClosed = false;

  constructor(parts: BucketRefreshParts) {
    this.#parts = parts;
    this.state = new RefreshState(parts.own);
    this.filler = new Filler({
      ...parts,
      findNode: (contact, target) => parts.peers.findNode(contact, target),
      due: () => this.#due(),
      wasFilled: (bucket) => this.state.wasFilled(bucket),
      onFilled: (bucket) => this.state.filled(bucket, parts.runtime.now()),
    });
  }

  /**
   * Called when this node joins or rejoins. All buckets are filled again, because earlier attempts may have
   * reached no node. Another self-lookup follows at `passedOverUntil`, the end of the last quarantine.
   */
  joined(passedOverUntil: number | undefined): Promise<void> {
    this.state.forgetFilled();
    this.#selfLookupAt = passedOverUntil;
    return this.refresh();
  }

  /** Runs the self-lookup if it is due, and starts to fill the stale buckets. */
  async refresh(): Promise<void> {
    const { table, runtime, peers, fillsBuckets } = this.#parts;
    if (this.#isRefreshing || this.#isClosed || table.size === 0) return;
    this.#isRefreshing = true;
    try {
      const isDue = runtime.now() >= (this.#selfLookupAt ?? Number.POSITIVE_INFINITY);
      if (isDue) this.#selfLookupAt = undefined;
      // After a restart, a peer may dial us before we ask a seed. Without replicas, we count as joining.
      const isJoining = !this.state.hasRunSelfLookup;
      if (isDue || isJoining) await peers.selfLookup([], isJoining);
    } finally {
      this.#isRefreshing = false;
    }
    if (fillsBuckets && !this.#isClosed && this.#due().length > 0) this.filler.start();
  }

  close(): void {
    this.#isClosed = true;
    this.filler.close();
  }

  /** The buckets to fill now, furthest first. */
  #due(): readonly number[] {
    const { table, own, k, runtime } = this.#parts;
    const nearest = table.bucketOfNearest(k);
    if (nearest === undefined) return [];
    return this.state.stale(nearest, runtime.now(), (bucket) => refreshIntervalMs(own, bucket));
  }
}
