// Starts this node's ballots in groups, so that they share their requests, and their announces afterwards.
//
// A request costs far more than one more id in it. A lone claim starts at once. But while other claims run, groups
// keep a distance, which is the time of one claim in a calm network. When the round trips grow because nodes are busy, the
// distance grows much faster. The groups then get large and cheap, and leave the nodes time to work off their backlog.

import { sleep } from '../../../../base/runtime/sleep.js';
import type { RoundTrip } from '../../../../net/session/round-trip.js';
import type { ResolvedOptions } from '../../../options.js';
import type { Claims } from '../claims.js';

export interface PacerDeps {
  readonly options: Pick<ResolvedOptions, 'runtime'>;
  readonly roundTrip: Pick<RoundTrip, 'ms' | 'fewMs'>;
  readonly claims: Pick<Claims, 'size'>;
}

const ROUND_TRIPS_OF_CLAIM = 2;
/** The distance grows by this multiple of the time that requests spend in queues, beyond TOLERATED_MS. */
const QUEUE_FACTOR = 8;
const TOLERATED_MS = 150;
const MAX_DISTANCE_MS = 1_000;

export class Pacer {
  readonly #deps: PacerDeps;
  #startedAt = Number.NEGATIVE_INFINITY;
  #nextGroup: Promise<void> | undefined;

  constructor(deps: PacerDeps) {
    this.#deps = deps;
  }

  /** Returns a promise if the ballot must wait for the next group. */
  awaitGroup(): Promise<void> | undefined {
    const { options, claims } = this.#deps;
    const now = options.runtime.now();
    if (this.#nextGroup !== undefined) return this.#nextGroup;
    if (claims.size <= 1) {
      this.#startedAt = now;
      return undefined;
    }
    // Even without a wait, a timer lets the claims of this turn of the event loop join.
    const waitMs = Math.max(this.#startedAt + this.#distanceMs - now, 0);
    this.#nextGroup = sleep(options.runtime, waitMs).then(() => {
      this.#nextGroup = undefined;
      this.#startedAt = options.runtime.now();
    });
    return this.#nextGroup;
  }

  get #distanceMs(): number {
    const { roundTrip } = this.#deps;
    const usualMs = roundTrip.ms ?? 0;
    const queuedMs = Math.max(usualMs - roundTrip.fewMs(1) - TOLERATED_MS, 0);
    return Math.min(ROUND_TRIPS_OF_CLAIM * usualMs + QUEUE_FACTOR * queuedMs, MAX_DISTANCE_MS);
  }
}
