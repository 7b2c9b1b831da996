// Puts off the self-lookup of a node that only dials. No neighbour needs to learn of such a node, and a script
// that finds one entity would open 20 sessions for nothing. The lookup runs once the node registers or stays.

import type { Alarm, Alarms } from '../base/runtime/alarms.js';
import type { EncodedContact } from '../base/wire/contact-codec.js';

/** A node that still runs after this time is no short-lived client. */
const STAY_MS = 3_000;

type Lookup = (named: readonly EncodedContact[]) => Promise<void>;

export class DeferredSelfLookup {
  /** The nodes that a seed has named. Empty once the lookup has started. */
  named: readonly EncodedContact[] = [];
  readonly #alarms: Alarms;
  readonly #lookup: Lookup;
  /** Set once a lookup has been deferred. */
  #alarm: Alarm | undefined;
  #isOver = false;
  #done: Promise<void> = Promise.resolve();

  /** `lookup` must not reject. */
  constructor(alarms: Alarms, lookup: Lookup) {
    this.#alarms = alarms;
    this.#lookup = lookup;
  }

  /** Defers a lookup that would start from `named`. Returns false if lookups are no longer deferred. */
  defer(named: readonly EncodedContact[]): boolean {
    if (this.#isOver) return false;
    if (named.length > 0) this.named = named;
    this.#alarm ??= this.#alarms.after(STAY_MS, () => this.run());
    return true;
  }

  /** Runs the deferred lookup now, if there is one. No later lookup is deferred. */
  run(): Promise<void> {
    if (this.#isOver) return this.#done;
    const { named } = this;
    this.#isOver = true;
    this.named = [];
    this.#alarm?.cancel();
    if (this.#alarm !== undefined) this.#done = this.#lookup(named);
    return this.#done;
  }
}
