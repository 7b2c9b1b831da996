// Tracks which contact wins each id that we have registered, and emits `displaced` when another host's does.
// A rival reported by a holder may be stale, so a find confirms it first. That find is called a review.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { AbortScope } from '../../base/runtime/abort.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { Semaphore } from '../../base/runtime/semaphore.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { type Copy, type HostCopy, isConfirmedSince } from '../contacts/copy.js';
import { reads } from '../lookup/reads.js';
import type { RegistrarDeps } from './deps.js';

export interface WinnersDeps extends Pick<RegistrarDeps, 'contacts' | 'arbitration' | 'finder' | 'reports'> {
  readonly options: { readonly runtime: { now(): number } };
  /** Whether a `register` is running for the id. That call may still win, and runs its own review at the end. */
  readonly isRegistering: (id: ContactId) => boolean;
  /** Called when a better contact is ignored because its host is unresponsive. That host may come back. */
  readonly onSilentRival: (rival: HostCopy) => void;
}

/** Several holders send notices about the same winner. Those within this time of a confirmation are ignored. */
const NOTICED_MS = 5_000;

export class Winners {
  readonly #deps: WinnersDeps;
  // The winner that was last reported for each registration.
  readonly #reported = new WeakMap<EncodedContact, EncodedContact>();
  // Bounded by the registrations.
  readonly #reviews = new LazyMap<ContactId, Promise<boolean>>();
  readonly #slots = new Semaphore(limits.announcesAtOnce, Number.POSITIVE_INFINITY, 'reviews');

  constructor(deps: WinnersDeps) {
    this.#deps = deps;
  }

  /** Called when a registration's rival may have changed. `isConfirmed`: the rival's host has just confirmed it. */
  onRanked(id: ContactId, isConfirmed: boolean): void {
    const { contacts, reports, isRegistering } = this.#deps;
    const own = contacts.registrations.own(id);
    const winner = this.winnerOver(id);
    if (own === undefined || isRegistering(id)) return;
    if (winner === undefined) return void this.#reported.delete(own);
    if (this.#reported.get(own)?.equals(winner.contact)) return;
    if (!isConfirmed) return void this.review(id);
    this.#reported.set(own, winner.contact);
    reports.happened('displaced', { own: own.contact, standing: winner.contact.contact });
  }

  /** Reviews a stale winner when someone asks about the id, because a loser is not told when the winner withdraws. */
  onAsked(id: ContactId, isNotice: boolean): void {
    const { options, isRegistering } = this.#deps;
    const since = options.runtime.now() - (isNotice ? NOTICED_MS : limits.cacheMs);
    const winner = this.winnerOver(id);
    if (winner !== undefined && !isConfirmedSince(winner, since) && !isRegistering(id)) void this.review(id);
  }

  /** The last known contact from another host that supersedes our registration. */
  winnerOver(id: ContactId): HostCopy | undefined {
    const rival = this.#deps.contacts.rivalOf(id);
    return rival?.isMerge ? undefined : rival;
  }

  /** The contact to return for a plain PING. Ignores an unconfirmed rival, which may have ended. */
  current(id: ContactId): EncodedContact | undefined {
    const own = this.#deps.contacts.registrations.own(id);
    return own && this.winnerOver(id) ? (this.#reported.get(own) ?? own) : this.#deps.contacts.hosted(id);
  }

  /** Whether holders have named other hosts, whose contacts or parts may have ended. */
  needsReview(id: ContactId): boolean {
    const { contacts, arbitration } = this.#deps;
    // Also check the held copies, because storing a new part clears the cache entry.
    const cached = contacts.cache.get(id);
    const other = cached?.status === 'unconfirmed' ? cached : contacts.held.of(id)[0];
    return this.winnerOver(id) !== undefined || (other !== undefined && arbitration.isPart(other.contact));
  }

  /** Finds the value of a registered id. Resolves to whether a live rival wins. Never rejects. */
  review(id: ContactId): Promise<boolean> {
    const review = this.#reviews.get(id) ?? this.#review(id);
    this.#reviews.set(id, review);
    return review;
  }

  /**
   * The review at the end of a `register`, or `undefined` if none is needed. `replaced` is the version that the
   * call has replaced.
   */
  reviewChange(id: ContactId, replaced: EncodedContact | undefined): Promise<boolean> | undefined {
    const isStale = () => replaced !== undefined && this.#hasOldPart(replaced);
    if (!this.needsReview(id) && !isStale()) return undefined;
    return this.review(id).then(async (isOutranked) => {
      // A former holder gets no announces, so it may still have our old part. A fresh read makes it confirm with us.
      if (isStale()) await this.#deps.finder.valueOf(id, reads.current).catch(() => {});
      return isOutranked;
    });
  }

  /** Whether the cached set still has members from our old part that our current registration has dropped. */
  #hasOldPart(old: EncodedContact): boolean {
    const { contacts, arbitration } = this.#deps;
    const includesOld = (set: EncodedContact | undefined) =>
      set !== undefined && arbitration.decide(set, old) === set;
    return (
      arbitration.isPart(old) &&
      includesOld(contacts.registered(old.id)) &&
      !includesOld(contacts.registrations.own(old.id))
    );
  }

  /** Fetches the holders' best contact without confirming it, as an announce would. Never rejects. */
  async survey(id: ContactId): Promise<void> {
    const release = await this.#slots.acquire(new AbortScope());
    await this.#deps.finder.valueOf(id, reads.held).catch(() => {});
    release();
  }

  async #review(id: ContactId): Promise<boolean> {
    const { contacts, arbitration, finder, onSilentRival } = this.#deps;
    const release = await this.#slots.acquire(new AbortScope());
    const own = contacts.registrations.own(id);
    const stamp = own?.stamp;
    const heard = this.winnerOver(id);
    const asked = own !== undefined && arbitration.isPart(own) ? reads.set : reads.living;
    const value = own && (await finder.valueOf(id, asked).catch(() => undefined));
    release();
    this.#reviews.delete(id);
    const isCurrent = contacts.registrations.own(id)?.stamp === stamp;
    if (isCurrent && value === undefined) return false;
    if (isCurrent && value && heard && !heard.contact.equals(value.contact)) onSilentRival(heard);
    const isConfirmed = isCurrent && this.winnerOver(id)?.contact.equals((value as Copy).contact) === true;
    this.onRanked(id, isConfirmed);
    return isConfirmed;
  }
}
