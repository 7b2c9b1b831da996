// Orders concurrent calls for one id: the last call wins.

import type { ContactId } from '../../../base/id/contact-id.js';
import { LazyMap } from '../../../base/runtime/lazy-map.js';

/** The concurrent calls of `register` for one id. */
export interface Overlap {
  readonly id: ContactId;
  runningCalls: number;
  /** The sequence number of the last `register` or `unregister` that has begun. */
  lastCallBegun: number;
  /** The sequence number of the last call that has changed the registration. */
  lastCallApplied: number;
  /**
   * True if one of the calls has created the registration, and none has succeeded since. If they all fail, the
   * registration is rolled back.
   */
  isTentative: boolean;
  /** Whether most holders have refused the contact, because its signed name belongs to another key pair. */
  belongsToOtherKey: boolean;
}

export class Overlaps {
  // At most one entry per running `register` call.
  readonly #byId = new LazyMap<ContactId, Overlap>();

  /** The number of ids with a running `register`. */
  get size(): number {
    return this.#byId.size;
  }

  /** Records that a `register` begins, and gives it the next sequence number for its id. */
  begin(id: ContactId): Overlap {
    const overlap = this.#byId.get(id) ?? {
      id,
      runningCalls: 0,
      lastCallBegun: 0,
      lastCallApplied: 0,
      isTentative: false,
      belongsToOtherKey: false,
    };
    if (overlap.runningCalls === 0) this.#byId.set(id, overlap);
    overlap.runningCalls++;
    overlap.lastCallBegun++;
    return overlap;
  }

  end(overlap: Overlap): void {
    overlap.runningCalls--;
    if (overlap.runningCalls === 0) this.#byId.delete(overlap.id);
  }

  has(id: ContactId): boolean {
    return this.#byId.has(id);
  }

  /** Tells the running calls for the id, if any, that most holders know another key pair as its owner. */
  onBelongsToOtherKey(id: ContactId): void {
    const overlap = this.#byId.get(id);
    if (overlap !== undefined) overlap.belongsToOtherKey = true;
  }

  /** Called when the id is unregistered. Stops earlier `register` calls from registering it again. */
  overrule(id: ContactId): void {
    const overlap = this.#byId.get(id);
    if (overlap === undefined) return;
    overlap.lastCallBegun++;
    overlap.lastCallApplied = overlap.lastCallBegun;
  }
}
