// Everything that a node can hand off: its held copies, its unconfirmed copies, and its own registrations.

import type { Runtime } from '../../base/contracts/runtime.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { sleep } from '../../base/runtime/sleep.js';
import type { HandedOver } from '../../base/wire/messages.js';
import type { Contacts } from '../contacts/contacts.js';
import type { Copy } from '../contacts/copy.js';
import { handedOverOf } from './handoff-frames.js';
import type { HandoffReceiver } from './handoff-receiver.js';

export interface HoldingsDeps {
  readonly options: { readonly runtime: Runtime };
  readonly contacts: Contacts;
}

/** A scan yields to the event loop after this many ids. */
const IDS_PER_SLICE = 512;

export class Holdings {
  readonly #deps: HoldingsDeps;
  readonly #receiver: HandoffReceiver;
  #isClosed = false;

  constructor(deps: HoldingsDeps, receiver: HandoffReceiver) {
    this.#deps = deps;
    this.#receiver = receiver;
  }

  get size(): number {
    const { held, registrations } = this.#deps.contacts;
    return held.size + registrations.size + this.#receiver.size;
  }

  /** The id's stored replicas, those that await confirmation, and this node's own registration. */
  copiesOf(id: ContactId): readonly Copy[] {
    const { contacts } = this.#deps;
    const ownCopy = contacts.registrations.has(id) ? contacts.ownCopy(id) : undefined;
    const copies: Copy[] = [...contacts.held.copiesOf(id), ...this.#receiver.unconfirmedCopiesOf(id)];
    if (ownCopy !== undefined) copies.push(ownCopy);
    return copies;
  }

  /** Yields the copies of the ids lazily, so that each is up to date when it is sent. */
  *copiesToSend(ids: Iterable<ContactId>): Iterable<HandedOver> {
    for (const id of ids)
      for (const copy of this.copiesOf(id)) yield handedOverOf(copy, this.#deps.options.runtime.now());
  }

  /** Visits each id. Returns a promise only if there are so many that the scan must yield to the event loop. */
  scan(visit: (id: ContactId) => void, ids = this.#snapshotOfIds()): Promise<void> | undefined {
    if (ids.length > IDS_PER_SLICE) return this.#scanInSlices(ids, visit);
    for (const id of ids) visit(id);
    return undefined;
  }

  close(): void {
    this.#isClosed = true;
  }

  /** A snapshot of all ids. A scan of the live stores could miss a copy that moves from one store to another. */
  #snapshotOfIds(): readonly ContactId[] {
    const { held, registrations } = this.#deps.contacts;
    return [...held.ids(), ...this.#receiver.ids(), ...registrations.ids()];
  }

  async #scanInSlices(ids: readonly ContactId[], visit: (id: ContactId) => void): Promise<void> {
    for (let start = 0; start < ids.length && !this.#isClosed; start += IDS_PER_SLICE) {
      for (const id of ids.slice(start, start + IDS_PER_SLICE)) visit(id);
      await sleep(this.#deps.options.runtime, 0);
    }
  }
}

/**
 * The node to leave out when choosing which nodes must get an id's copies. If the id has just one copy, that is
 * its host, which has the contact already. With several copies, each host needs those of the others, so the
 * result is `undefined`.
 */
export function hostExcludedFromHolding(copies: readonly Copy[]): ContactId | undefined {
  return copies.length === 1 ? copies[0]?.host : undefined;
}
