// Tells a find when the process has last stalled, or its machine has slept. Notices and announces from that time may still be waiting
// in its sockets, or be lost.
//
// Invariant: after a stall that it has noticed, a node's own finds use no result that was cached before, and ask the host of a replica
// again. That does not cover its responses to other nodes, a cluster's list, or a find that accepts any age.
//
// A stall shows as a late alarm. So for as long as a result can be cached, one is due twice a second. An idle node rests, and may miss
// a stall of a few seconds. It has nothing cached then, and reads its input once before it looks at its replicas.

import { limits } from '../../../base/limits.ts';
import { type Alarms, LONG_STALL_MS } from '../../../base/runtime/alarms.ts';
import type { ElapsedClock } from '../../../base/runtime/elapsed-clock.ts';
import type { ResolvedOptions } from '../../options.ts';

export interface StallsDeps {
  readonly alarms: Pick<Alarms, 'after' | 'lastStallAt'>;
  readonly options: Pick<ResolvedOptions, 'runtime'>;
  readonly elapsed: Pick<ElapsedClock, 'now' | 'sleptMs'>;
}

export class Stalls {
  readonly #deps: StallsDeps;
  #state: 'resting' | 'waking' | 'awake' = 'resting';
  #lastFindAt = 0;
  #lastBeatAt: number;
  #sleptMs = 0;
  #wokeAt = Number.NEGATIVE_INFINITY;

  constructor(deps: StallsDeps) {
    this.#deps = deps;
    this.#lastBeatAt = deps.options.runtime.now();
  }

  /** Whether a rest has just ended that could hide a stall, and the node has not read its input since. */
  get isWaking(): boolean {
    return this.#state === 'waking';
  }

  /** Call it at the start of each find. */
  onFind(now: number): void {
    this.#lastFindAt = now;
    if (this.#state !== 'resting') return;
    this.#state = now - this.#lastBeatAt > LONG_STALL_MS ? 'waking' : 'awake';
    this.#deps.alarms.after(0, this.#beat);
    this.#checkForSleep();
  }

  /** When the last stall or sleep has ended. A sleep shows with the next beat, because the wall clock is too slow for each find. */
  lastAt(now: number): number {
    return Math.max(this.#deps.alarms.lastStallAt(now), this.#wokeAt);
  }

  hasStalledSince(time: number): boolean {
    this.#checkForSleep();
    return this.lastAt(this.#deps.options.runtime.now()) > time;
  }

  #checkForSleep(): void {
    const { elapsed, options } = this.#deps;
    elapsed.now();
    if (elapsed.sleptMs - this.#sleptMs > LONG_STALL_MS) this.#wokeAt = options.runtime.now();
    this.#sleptMs = elapsed.sleptMs;
  }

  readonly #beat = (): void => {
    const { alarms, options } = this.#deps;
    this.#checkForSleep();
    this.#lastBeatAt = options.runtime.now();
    const mayHaveCached = this.#lastBeatAt - this.#lastFindAt <= limits.lookupMs + limits.cacheMs;
    this.#state = mayHaveCached ? 'awake' : 'resting';
    if (mayHaveCached) alarms.after(LONG_STALL_MS, this.#beat);
  };
}
