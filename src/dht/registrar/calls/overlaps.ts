// Orders concurrent calls for one id: the last call wins. It also delays the event `displaced` until the last
// `register` has ended, since a running call may still win against the rival contact.

import type { ContactId } from '../../../base/id/contact-id.js';
import { LazyMap } from '../../../base/runtime/lazy-map.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { Displacement } from '../../contacts/conflict.js';
import type { LocalRegistrations } from '../../contacts/local-registrations.js';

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
  /** The last rival contact that has won during the calls. */
  displacedBy: EncodedContact | undefined;
}

export class Overlaps {
  readonly #registrations: LocalRegistrations;
  readonly #onDisplaced: (displacement: Displacement) => void;
  // Bounded by the application's running calls.
  readonly #open = new LazyMap<ContactId, Overlap>();

  constructor(registrations: LocalRegistrations, onDisplaced: (displacement: Displacement) => void) {
    this.#registrations = registrations;
    this.#onDisplaced = onDisplaced;
  }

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
      displacedBy: undefined,
    };
    if (overlap.calls++ === 0) this.#open.set(id, overlap);
    overlap.last++;
    return overlap;
  }

  /** Records that a `register` ends. The id's last call emits `displaced` if a rival is still current. */
  end(overlap: Overlap): void {
    if (--overlap.calls > 0) return;
    const { id, displacedBy } = overlap;
    this.#open.delete(id);
    if (displacedBy === undefined) return;
    const own = this.#registrations.own(id);
    if (own === undefined || own.equals(displacedBy)) return;
    if (this.#registrations.current(id)?.equals(displacedBy)) this.displaced(own, displacedBy);
  }

  /** The id is unregistered, so running calls of `register` must no longer change it. */
  overrule(id: ContactId): void {
    const overlap = this.#open.get(id);
    if (overlap !== undefined) overlap.decidedBy = ++overlap.last;
  }

  /** Reports that `winner` has displaced `own`. While a `register` of the id runs, the report is delayed. */
  displaced(own: EncodedContact, winner: EncodedContact): void {
    const overlap = this.#open.get(own.id);
    if (overlap === undefined) this.#onDisplaced({ own: own.contact, standing: winner.contact });
    else overlap.displacedBy = winner;
  }
}
