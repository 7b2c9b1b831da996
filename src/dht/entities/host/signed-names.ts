// Keeps this node from publishing a contact for a signed name that belongs to another key pair.
//
// A node accepts the first key that it sees for a name, and then refuses all others. So if our contact reached a node
// that does not know the owner, such as a relay or a new holder, that node could no longer find the name. To avoid that:
// 1. Before it first registers a name, `register` looks up the owner. If that has another key, nothing is published.
// 2. A find does not show a name that was withdrawn, but is still reserved. If most holders then refuse our contact,
//    `register` ends the registration at once.
//
// Invariant: a new registration is never published while this node knows a contact or a withdrawal by another key. If
// it knows neither, because the find was cut off or two keys register at once, the contact can still spread.

import type { Contact } from '../../../base/contracts/contact.ts';
import { sleep } from '../../../base/runtime/sleep.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import type { ContactBuilder } from './contact-builder.ts';
import type { RegistrarDeps } from './deps.ts';
import type { Winners } from './winners.ts';

const CLOCK_CATCH_UP_MS = 1_000;

export class SignedNames {
  readonly #deps: RegistrarDeps;
  readonly #builder: ContactBuilder;
  readonly #winners: Winners;

  constructor(deps: RegistrarDeps, builder: ContactBuilder, winners: Winners) {
    this.#deps = deps;
    this.#builder = builder;
    this.#winners = winners;
  }

  /**
   * Runs a find, which caches the owner's contact. Returns `undefined` if no find is needed: the id is unsigned or
   * random, we know a version of it already, or we have no node to ask. Never rejects.
   */
  lookUpOwner(input: EncodedContact): Promise<unknown> | undefined {
    const { admission, contacts, routing } = this.#deps;
    const mayBeSigned = admission?.appliesTo(input.id);
    if (!mayBeSigned || routing.size === 0 || this.#builder.hasRandomSignedId(input)) return undefined;
    return contacts.latestVersion(input.id) === undefined
      ? this.#winners.readFromHolders(input.id)
      : undefined;
  }

  /** Tells the application that we have not published its contact. Returns the result of its `register` call. */
  reportRefusal(ourVersion: EncodedContact, ownersVersion: EncodedContact): Contact {
    const { self, contacts, reports } = this.#deps;
    const { id } = ourVersion;
    const isWithdrawn = contacts.held.tombstones.get(id) === ownersVersion;
    reports.registrationRefused({ id, holder: self.contact.id, code: 'ID_KEY_MISMATCH' });
    if (isWithdrawn) return ourVersion.contact;
    reports.emitAndCount('displaced', { own: ourVersion.contact, standing: ownersVersion.contact });
    return ownersVersion.contact;
  }

  /**
   * Waits for the clock to catch up. A signed version is numbered by the time in milliseconds, but always above the
   * last one, so a burst of updates runs ahead of the clock. The name's next host may not know those versions.
   */
  awaitClock(): Promise<void> {
    return sleep(this.#deps.options.runtime, CLOCK_CATCH_UP_MS);
  }
}
