// How long a claimant pauses after a split vote, in which a rival has reserved the id. `ties.ts` says who must yield.
//
// A single refusal fails a ballot, so the first in rank wins only if all the others stay away for several of its ballots: one
// makes the voters drop the others' reservations, and the next wins. Each rival that returns in that time starts it anew. So
// a pause is measured in round trips, and is the longer the more rivals there may be. In a local network, doubling reaches
// that length at once, and a short first pause tells a loser sooner who has won.

import { jittered } from '../../../../base/runtime/random.js';
import type { RoundTrip } from '../../../../net/session/round-trip.js';
import type { NodeDeps } from '../../../entities/deps.js';
import { times } from '../../../times.js';

export interface SplitBackoffDeps extends Pick<NodeDeps, 'options' | 'routing'> {
  readonly roundTrip: Pick<RoundTrip, 'ms' | 'pauseMs'>;
}

const MIN_BALLOT_MS = 2;
const LOCAL_ROUND_TRIP_MS = 20;
const JITTER = 0.25;

export class SplitBackoff {
  splits = 0;
  readonly #deps: SplitBackoffDeps;
  #yields = 0;

  constructor(deps: SplitBackoffDeps) {
    this.#deps = deps;
  }

  /** @param tookMs The time of the ballot. That may be none at all, since the first refusal ends it. */
  after(verdict: 'yield' | 'retry', tookMs: number): number {
    const { options, routing, roundTrip } = this.#deps;
    const distantMs = Math.max((roundTrip.ms ?? 0) - LOCAL_ROUND_TRIP_MS, 0);
    // Any voter may be a rival, and each round of ballots leaves about half of them.
    const rounds = Math.log2(Math.min(routing.size, options.k) + 1);
    const isYield = verdict === 'yield';
    const ballotMs = Math.max(tookMs, MIN_BALLOT_MS, (isYield ? rounds : 1) * distantMs);
    const ballots = isYield ? 4 * 2 ** this.#yields++ : 2 ** (this.splits / 4);
    this.splits++;
    // One paused voter inflates the measured times, so there is also a fixed limit. A longer ballot cannot win anyway.
    const maxMs = Math.min(3 * Math.max(roundTrip.pauseMs, 2 * rounds * distantMs), times.reservedMs);
    return jittered(options.runtime, Math.min(ballots * ballotMs, maxMs), JITTER);
  }
}
