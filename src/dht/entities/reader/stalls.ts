// Tells a find whether the process may have stalled. Notices and announces may then be waiting in its sockets, and what the node has
// in memory is old until it has read them.
//
// For as long as a find's result can be cached, an alarm is due twice a second. A stall of over a second makes it late.

import type { ContactId } from '../../../base/id/contact-id.ts';
import { limits } from '../../../base/limits.ts';
import type { Alarms } from '../../../base/runtime/alarms.ts';
import type { ResolvedOptions } from '../../options.ts';
import type { Contacts } from '../contacts/contacts.ts';

const BEAT_MS = 500;
/** One turn of the event loop is too short: timers can run before any input, and a closed connection takes several turns. */
const CATCH_UP_MS = 100;

export interface StallsDeps {
  readonly alarms: Pick<Alarms, 'at'>;
  readonly options: Pick<ResolvedOptions, 'runtime'>;
  readonly contacts: Pick<Contacts, 'held'>;
}

export class Stalls {
  readonly #deps: StallsDeps;
  /** When the next alarm is due. During a rest, when the last one was. */
  #beatAt: number;
  #isBeating = false;
  #lastFindAt = 0;
  #stalledUntil = Number.NEGATIVE_INFINITY;
  /** Whether a rest has just ended, in which no stall would have shown. */
  #hasRested = false;

  constructor(deps: StallsDeps) {
    this.#deps = deps;
    this.#beatAt = deps.options.runtime.now();
  }

  /** For how long a find must let the node read its input, if at all. Call it at the start of each find. */
  catchUpMs(id: ContactId, now: number): number | undefined {
    this.#lastFindAt = now;
    if (!this.#isBeating) {
      this.#hasRested = now - this.#beatAt > BEAT_MS;
      this.#beatNextAt(now);
    }
    this.#checkBeat(now);
    if (now < this.#stalledUntil) return this.#stalledUntil - now;
    // Nothing is cached after a rest, so only a replica can be old. Most rests have no stall, so one turn must do.
    return this.#hasRested && this.#deps.contacts.held.hasId(id) ? 0 : undefined;
  }

  #checkBeat(now: number): void {
    if (now - this.#beatAt > BEAT_MS) this.#stalledUntil = now + CATCH_UP_MS;
  }

  #beatNextAt(time: number): void {
    this.#isBeating = true;
    this.#beatAt = time;
    this.#deps.alarms.at(time, this.#beat);
  }

  readonly #beat = (): void => {
    const now = this.#deps.options.runtime.now();
    this.#checkBeat(now);
    this.#hasRested = this.#isBeating = false;
    if (now - this.#lastFindAt <= limits.lookupMs + limits.cacheMs) this.#beatNextAt(now + BEAT_MS);
  };
}
