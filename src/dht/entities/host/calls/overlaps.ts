// Orders concurrent calls for one id: the last call wins.

import type { FaultCode } from '../../../../base/errors.ts';
import type { ContactId } from '../../../../base/id/contact-id.ts';
import { LazyMap } from '../../../../base/runtime/lazy-map.ts';
import type { EncodedContact } from '../../../../base/wire/contact-codec.ts';

/** The concurrent calls of `register` for one id. */
export interface Overlap {
  readonly id: ContactId;
  runningCalls: number;
  /** The sequence number of the last `register` or `unregister` that has begun. */
  lastCallBegun: number;
  /** The sequence number of the last call that has changed the registration. */
  lastCallApplied: number;
  /** The sequence number of the last `unregister`. */
  lastUnregister: number;
  /** The running read of the id's set. */
  setRead: Promise<EncodedContact | undefined> | undefined;
  /**
   * True if one of the calls has created the registration, and none has succeeded since. If they all fail, the
   * registration is rolled back.
   */
  isTentative: boolean;
  /** The last version that most holders have refused, and why. */
  refusal: { readonly version: EncodedContact; readonly code: FaultCode } | undefined;
  /** A contact that ours beats, perhaps only by the addresses of relays. */
  beaten: EncodedContact | undefined;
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
      lastUnregister: 0,
      setRead: undefined,
      isTentative: false,
      refusal: undefined,
      beaten: undefined,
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

  /** Tells the running calls for the id, if any, that most holders have refused this version. */
  onRefused(version: EncodedContact, code: FaultCode): void {
    const overlap = this.#byId.get(version.id);
    if (overlap !== undefined) overlap.refusal = { version, code };
  }

  /** Tells the running calls for the id, if any, of a contact that ours beats. */
  onBeaten(contact: EncodedContact): void {
    const overlap = this.#byId.get(contact.id);
    if (overlap !== undefined) overlap.beaten = contact;
  }

  /** Called when the id is unregistered. Stops earlier `register` calls from registering it again. */
  overrule(id: ContactId): void {
    const overlap = this.#byId.get(id);
    if (overlap === undefined) return;
    overlap.lastCallBegun++;
    overlap.lastCallApplied = overlap.lastCallBegun;
    overlap.lastUnregister = overlap.lastCallBegun;
  }
}
