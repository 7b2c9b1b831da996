// Tells a find whether the process may have stalled. Notices and announces may then be waiting in its sockets, and what the node has
// in memory is old until it has read them.
//
// For as long as a find's result can be cached, an alarm is due twice a second. A stall of over a second leaves it overdue.

import { limits } from '../../../base/limits.ts';
import type { Alarms } from '../../../base/runtime/alarms.ts';

const BEAT_MS = 500;

export class Stalls {
  readonly #alarms: Pick<Alarms, 'at' | 'after' | 'overdueMs'>;
  #state: 'resting' | 'starting' | 'beating' = 'resting';
  #beatsLeft = 0;

  constructor(alarms: Pick<Alarms, 'at' | 'after' | 'overdueMs'>) {
    this.#alarms = alarms;
  }

  /** Call it at the start of each find. The result is `unknown` after a rest, when nothing is cached. */
  check(now: number): 'none' | 'stalled' | 'unknown' {
    this.#beatsLeft = (limits.lookupMs + limits.cacheMs) / BEAT_MS;
    if (this.#alarms.overdueMs(now) > BEAT_MS) return 'stalled';
    if (this.#state === 'beating') return 'none';
    if (this.#state === 'resting') this.#alarms.at(now, this.#beat);
    this.#state = 'starting';
    return 'unknown';
  }

  readonly #beat = (): void => {
    this.#state = this.#beatsLeft-- > 0 ? 'beating' : 'resting';
    if (this.#state === 'beating') this.#alarms.after(BEAT_MS, this.#beat);
  };
}
