// Orders concurrent calls for one id: the last call wins.

import type { ContactId } from '../../../base/id/contact-id.js';
import { LazyMap } from '../../../base/runtime/lazy-map.js';

/** The concurrent calls of `register` for one id. */
export interface Overlap {
  readonly id: ContactId;
  calls: number;
  /** The sequence number of the last `register` or `unregister` that has begun. */
  last: number;
  /** The sequence number of the last call that has changed the registration. */
  decidedBy: number;
  /** One of the calls has created the registration, and no call has succeeded since. */
  isTentative: boolean;
}

export class Overlaps {
  // Its size is bounded by the application's running calls.
  readonly #open = new LazyMap<ContactId, Overlap>();

  /** The number of ids with a running `register`. */
  get size(): number {
    return this.#open.size;
  }

  /** Records that a `register` begins. The field `last` of the result is the call's sequence number. */
  begin(id: ContactId): Overlap {
    const overlap = this.#open.get(id) ?? {
      id,
      calls: 0,
      last: 0,
      decidedBy: 0,
      isTentative: false,
    };
    if (overlap.calls++ === 0) this.#open.set(id, overlap);
    overlap.last++;
    return overlap;
  }

  end(overlap: Overlap): void {
    if (--overlap.calls === 0) this.#open.delete(overlap.id);
  }

  has(id: ContactId): boolean {
    return this.#open.has(id);
  }

  /** Called when the id is unregistered. Stops earlier `register` calls from registering it again. */
  overrule(id: ContactId): void {
    const overlap = this.#open.get(id);
    if (overlap !== undefined) overlap.decidedBy = ++overlap.last;
  }
}
