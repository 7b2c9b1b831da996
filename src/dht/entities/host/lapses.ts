// Keeps a host that was cut off from taking back a name that has moved meanwhile.
//
// Problem: a successor's version follows the one that the holders have. Once they have dropped the copy of an absent host, the
// successor begins at the first version, and would lose to that host on its return, although the host has made no call.
//
// So a registration *lapses* when no announce has had a response for half of its lifetime. By then its copies may have expired,
// because they are renewed after a third. Before the host sends or confirms it again, it finds the id without its own contact.
// It ends the registration if a living host has registered later, and would have won had it known ours.
//
// Invariant: other nodes get a lapsed contact only after that find. The stamps that order registrations come from wall clocks,
// so clocks that are far apart leave the decision to the versions. Signed names, claims, sets and versions that the
// application has set never lapse.

import type { ContactId } from '../../../base/id/contact-id.ts';
import { limits } from '../../../base/limits.ts';
import { AbortScope } from '../../../base/runtime/abort.ts';
import { LazyMap } from '../../../base/runtime/lazy-map.ts';
import { Semaphore } from '../../../base/runtime/semaphore.ts';
import { wallClock } from '../../../base/runtime/wall-clock.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import { type Copy, NO_STAMP } from '../contacts/copy.ts';
import { reads } from '../reader/reads.ts';
import type { ContactBuilder } from './contact-builder.ts';
import type { RegistrarDeps } from './deps.ts';

export interface LapsesDeps
  extends Pick<RegistrarDeps, 'options' | 'contacts' | 'arbitration' | 'admission' | 'finder'> {
  readonly builder: Pick<ContactBuilder, 'asSuccessor'>;
  /** Ends the registration, and tells the application. */
  readonly giveWay: (own: EncodedContact, successor: EncodedContact) => void;
}

/** Each scan looks at all registrations. */
const MIN_SCAN_GAP_MS = 250;

export class Lapses {
  readonly #deps: LapsesDeps;
  // The lapsed registrations, each with its running find.
  readonly #lapsed = new LazyMap<ContactId, Promise<void> | undefined>();
  // The registrations whose version the application has chosen.
  readonly #withGivenVersion = new LazyMap<ContactId, true>();
  readonly #findSlots = new Semaphore(limits.searches / 2, Number.POSITIVE_INFINITY, 'finds of lapsed names');
  /** By the wall clock, which also runs while the machine sleeps. */
  #lastResponseAt = Number.POSITIVE_INFINITY;
  /** No further registration lapses before this time. */
  #nextLapseAt = Number.POSITIVE_INFINITY;
  #shortestLifetimeMs: number = limits.registrationMs;
  /** Registrations that lapse up to this time have been added to `#lapsed`. */
  #scannedAt = 0;

  constructor(deps: LapsesDeps) {
    this.#deps = deps;
  }

  /** Called for each version that the application or a plugin registers. That is a new decision, so nothing has lapsed. */
  onRegistered(id: ContactId, hasGivenVersion: boolean): void {
    this.#scan();
    this.forget(id);
    if (hasGivenVersion) this.#withGivenVersion.set(id, true);
    const lifetimeMs = this.#deps.contacts.registrations.lifetimeMs(id);
    this.#shortestLifetimeMs = Math.min(this.#shortestLifetimeMs, lifetimeMs);
    this.#nextLapseAt = Math.min(this.#nextLapseAt, this.#now + lifetimeMs / 2);
  }

  forget(id: ContactId): void {
    this.#lapsed.delete(id);
    this.#withGivenVersion.delete(id);
  }

  /** Called when holders have responded to an announce. */
  onResponse(): void {
    this.#scan();
    this.#lastResponseAt = this.#now;
    this.#nextLapseAt = this.#lastResponseAt + this.#shortestLifetimeMs / 2;
  }

  has(id: ContactId): boolean {
    if (!this.#deps.contacts.registrations.has(id)) return false;
    this.#scan();
    return this.#lapsed.has(id);
  }

  /** Looks for a successor, if the registration has lapsed. It stays lapsed if the find cannot tell. Never rejects. */
  settle(id: ContactId): Promise<void> | undefined {
    if (!this.has(id)) return undefined;
    const settling = this.#lapsed.get(id) ?? this.#findSuccessor(id);
    this.#lapsed.set(id, settling);
    return settling;
  }

  get #now(): number {
    return wallClock(this.#deps.options.runtime);
  }

  #scan(): void {
    const now = this.#now;
    if (now < this.#nextLapseAt) return;
    const { registrations } = this.#deps.contacts;
    this.#nextLapseAt = Number.POSITIVE_INFINITY;
    this.#shortestLifetimeMs = limits.registrationMs;
    for (const id of registrations.ids()) {
      const own = registrations.get(id) as EncodedContact;
      const lifetimeMs = registrations.lifetimeMs(id);
      const lapsesAt = Math.max(this.#lastResponseAt, own.stamp ?? NO_STAMP) + lifetimeMs / 2;
      this.#shortestLifetimeMs = Math.min(this.#shortestLifetimeMs, lifetimeMs);
      if (lapsesAt > now) this.#nextLapseAt = Math.min(this.#nextLapseAt, lapsesAt);
      else if (lapsesAt > this.#scannedAt && !this.#lapsed.has(id) && this.#mayLapse(own))
        this.#lapsed.set(id, undefined);
    }
    this.#scannedAt = now;
    this.#nextLapseAt = Math.max(this.#nextLapseAt, now + MIN_SCAN_GAP_MS);
  }

  #mayLapse(own: EncodedContact): boolean {
    const { admission, arbitration } = this.#deps;
    if (own.leaseMs || this.#withGivenVersion.has(own.id) || admission?.appliesTo(own.id)) return false;
    const isShared = arbitration.isShared(own);
    own.forgetParsed(); // saves memory with many registrations
    return !isShared;
  }

  async #findSuccessor(id: ContactId): Promise<void> {
    const { contacts, finder, giveWay } = this.#deps;
    const release = await this.#findSlots.acquire(new AbortScope());
    try {
      const found = await finder.findCopy(id, reads.others);
      const own = contacts.registrations.get(id);
      const isSucceeded = own && found && !found.isGivenUp && this.#succeeds(found, own);
      // An unresponsive successor may be back in a moment. A later find decides.
      if (isSucceeded && found.silent === 'host') return this.#retryLater(id);
      if (this.#lapsed.delete(id) && isSucceeded) giveWay(own, found.contact);
    } catch {
      this.#retryLater(id);
    } finally {
      release();
    }
  }

  #retryLater(id: ContactId): void {
    if (this.#lapsed.has(id)) this.#lapsed.set(id, undefined);
  }

  /** A contact that wins as it is displaces ours in the usual way, and ours stays in reserve. */
  #succeeds({ contact, stamp }: Copy, own: EncodedContact): boolean {
    const { arbitration, builder } = this.#deps;
    if (stamp <= (own.stamp ?? NO_STAMP) || arbitration.decide(own, contact) !== own) return false;
    const informed = builder.asSuccessor(contact, own);
    return informed !== undefined && arbitration.decide(own, informed) === informed;
  }
}
