// Calls for one id may overlap: the last one decides. While a call of `register` runs, its next announce may still win against the contact
// of another node, so a displacement is reported when the last call has ended.

import type { ContactId } from '../../../base/id/contact-id.js';
import { LazyMap } from '../../../base/runtime/lazy-map.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { Displacement } from '../../contacts/conflict.js';
import type { LocalRegistrations } from '../../contacts/local-registrations.js';

/** Calls of `register` for one id that are under way at the same time. */
export interface Overlap {
  readonly id: ContactId;
  calls: number;
  /** The number of the last call, of either kind, that has begun. */
  last: number;
  /** The number of the last call that has changed what is registered. */
  decidedBy: number;
  /** One of the calls has registered the id anew, and none has succeeded since. */
  isTentative: boolean;
  /** The standing contact of the last displacement during the calls. */
  displacedBy: EncodedContact | undefined;
}

export class Overlaps {
  readonly #registrations: LocalRegistrations;
  readonly #onDisplaced: (displacement: Displacement) => void;
  // Bounded by the calls of the application that are under way.
  readonly #open = new LazyMap<ContactId, Overlap>();

  constructor(registrations: LocalRegistrations, onDisplaced: (displacement: Displacement) => void) {
    this.#registrations = registrations;
    this.#onDisplaced = onDisplaced;
  }

  /** How many ids have a call of `register` under way. */
  get size(): number {
    return this.#open.size;
  }

  /** A call of `register` begins. Its number is `last` of the result. */
  enter(id: ContactId): Overlap {
    const overlap = this.#open.get(id) ?? {
      id,
      calls: 0,
      last: 0,
      decidedBy: 0,
      isTentative: false,
      displacedBy: undefined,
    };
    if (overlap.calls++ === 0) this.#open.set(id, overlap);
    overlap.last++;
    return overlap;
  }

  /** A call of `register` ends. The last one reports a displacement that has lasted. */
  leave(overlap: Overlap): void {
    if (--overlap.calls > 0) return;
    const { id, displacedBy } = overlap;
    this.#open.delete(id);
    if (displacedBy === undefined) return;
    const own = this.#registrations.own(id);
    if (own === undefined || own.equals(displacedBy)) return;
    if (this.#registrations.current(id)?.equals(displacedBy)) this.displaced(own, displacedBy);
  }

  /** The id is unregistered: calls of `register` that are still under way change nothing any more. */
  overrule(id: ContactId): void {
    const overlap = this.#open.get(id);
    if (overlap !== undefined) overlap.decidedBy = ++overlap.last;
  }

  /** `standing` has taken the place of the registration with its id. */
  displaced(own: EncodedContact, standing: EncodedContact): void {
    const overlap = this.#open.get(own.id);
    if (overlap === undefined) this.#onDisplaced({ own: own.contact, standing: standing.contact });
    else overlap.displacedBy = standing;
  }
}
