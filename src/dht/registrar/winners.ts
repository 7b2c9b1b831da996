// Moves a registration from `challenged` to `displaced` (see `contacts/rivalry.ts`). A rival reported by a holder
// may have been withdrawn since, so a find confirms it first. That find is called a review.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { AbortScope } from '../../base/runtime/abort.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { Semaphore } from '../../base/runtime/semaphore.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Displacement } from '../contacts/conflict.js';
import { type Copy, type HostCopy, isConfirmedSince } from '../contacts/copy.js';
import { reads } from '../lookup/reads.js';
import type { RegistrarDeps } from './deps.js';

export interface WinnersDeps extends Pick<RegistrarDeps, 'contacts' | 'arbitration' | 'finder'> {
  readonly options: { readonly runtime: { now(): number } };
  /** Whether a `register` is running for the id. That call may still win, and runs its own review at the end. */
  readonly isRegistering: (id: ContactId) => boolean;
  readonly onDisplaced: (displacement: Displacement) => void;
  /** Called when a better contact is ignored because its host is unresponsive. That host may come back. */
  readonly onSilentRival: (rival: HostCopy) => void;
}

/**
 * When another host's contact supersedes ours, several holders notify us. To avoid one find per notice,
 * notices are ignored for this long after the winning contact was confirmed.
 */
const NOTICED_MS = 5_000;

export class Winners {
  readonly #deps: WinnersDeps;
  // The reviews in progress, which concurrent callers share. At most one id per registration.
  readonly #reviews = new LazyMap<ContactId, Promise<boolean>>();
  readonly #slots = new Semaphore(limits.announcesAtOnce, Number.POSITIVE_INFINITY, 'reviews');

  constructor(deps: WinnersDeps) {
    this.#deps = deps;
  }

  /**
   * Calls `onDisplaced` if a new contact from another host now supersedes our registration. `isConfirmed` means
   * that the other host has just confirmed its contact. Otherwise a find checks the contact first.
   */
  checkDisplacement(id: ContactId, isConfirmed: boolean): void {
    const { contacts, onDisplaced, isRegistering } = this.#deps;
    const own = contacts.registrations.own(id);
    const winner = this.winnerOver(id);
    if (own === undefined || winner === undefined || isRegistering(id)) return;
    if (contacts.registrations.rivalry(id).state === 'displaced') return;
    if (!isConfirmed) return void this.confirmWinner(id);
    contacts.registrations.apply(id, { type: 'confirmed' });
    onDisplaced({ own: own.contact, standing: winner.contact.contact });
  }

  /**
   * Called when we are asked about an id. If our registration has lost to a contact that was not confirmed
   * recently, a find checks that contact again, because nobody tells us when it is withdrawn. `isNotice`: the
   * asker says that our registration is superseded.
   */
  onAsked(id: ContactId, isNotice: boolean): void {
    const { options, isRegistering } = this.#deps;
    const since = options.runtime.now() - (isNotice ? NOTICED_MS : limits.cacheMs);
    const winner = this.winnerOver(id);
    if (winner !== undefined && !isConfirmedSince(winner, since) && !isRegistering(id))
      void this.confirmWinner(id);
  }

  /** The last known contact from another host that supersedes our registration. */
  winnerOver(id: ContactId): HostCopy | undefined {
    const rival = this.#deps.contacts.livingRival(id);
    return rival?.isMerge ? undefined : rival;
  }

  /**
   * The contact to return when someone pings the id without asking for a confirmation. A rival may have been
   * withdrawn, so we return it only after its host has confirmed it.
   */
  current(id: ContactId): EncodedContact | undefined {
    const { contacts } = this.#deps;
    if (this.winnerOver(id) === undefined) return contacts.hostedContact(id);
    return contacts.registrations.rivalry(id).confirmed ?? contacts.registrations.own(id);
  }

  /**
   * Whether we know of another host's contact for the id that supersedes ours, or is merged with ours into a
   * set. That contact could have been withdrawn since, and only a find can tell.
   */
  needsConfirmation(id: ContactId): boolean {
    const { contacts, arbitration } = this.#deps;
    // A part is one host's share of a set. When this node stores a new part as a holder, the id's cache entry is
    // cleared. So look at the stored replicas too.
    const cached = contacts.cache.get(id);
    const other = cached?.status === 'unconfirmed' ? cached : contacts.held.copiesOf(id)[0];
    return (
      this.winnerOver(id) !== undefined || (other !== undefined && arbitration.isLeasedSet(other.contact))
    );
  }

  /**
   * Runs a find for an id that we have registered. Resolves to whether the contact of another running host
   * supersedes ours. Never rejects.
   */
  confirmWinner(id: ContactId): Promise<boolean> {
    const review = this.#reviews.get(id) ?? this.#review(id);
    this.#reviews.set(id, review);
    return review;
  }

  /**
   * Runs `review` at the end of a `register` call. Returns `undefined` if no review is needed. `replaced` is
   * the version that the call has replaced.
   */
  confirmAfterRegister(id: ContactId, replaced: EncodedContact | undefined): Promise<boolean> | undefined {
    const isStale = () => replaced !== undefined && this.#hasOldPart(replaced);
    if (!this.needsConfirmation(id) && !isStale()) return undefined;
    return this.confirmWinner(id).then(async (isOutranked) => {
      // The merged set still contains elements that we have removed. They may come from a former holder,
      // which no longer gets our announces. A fresh find makes that node ask us for the current version.
      if (isStale()) await this.#deps.finder.valueOf(id, reads.current).catch(() => {});
      return isOutranked;
    });
  }

  /**
   * Whether the cached set still has elements that our `old` contact added and our current one has dropped.
   */
  #hasOldPart(old: EncodedContact): boolean {
    const { contacts, arbitration } = this.#deps;
    const includesOld = (set: EncodedContact | undefined) =>
      set !== undefined && arbitration.decide(set, old) === set;
    return (
      arbitration.isLeasedSet(old) &&
      includesOld(contacts.registeredValue(old.id)) &&
      !includesOld(contacts.registrations.own(old.id))
    );
  }

  /** Learns the holders' best contact for the id, without asking its host to confirm it. Never rejects. */
  async readFromHolders(id: ContactId): Promise<void> {
    const release = await this.#slots.acquire(new AbortScope());
    await this.#deps.finder.valueOf(id, reads.held).catch(() => {});
    release();
  }

  /** Runs the find for `review`. Reports a displacement if the find returns a contact that supersedes ours. */
  async #review(id: ContactId): Promise<boolean> {
    const { contacts, arbitration, finder, onSilentRival } = this.#deps;
    const release = await this.#slots.acquire(new AbortScope());
    const own = contacts.registrations.own(id);
    const stamp = own?.stamp;
    const previousWinner = this.winnerOver(id);
    // If our contact is part of a set, read the merged set. Otherwise look only for contacts of running hosts.
    const read = own !== undefined && arbitration.isLeasedSet(own) ? reads.set : reads.living;
    const value = own && (await finder.valueOf(id, read).catch(() => undefined));
    release();
    this.#reviews.delete(id);
    // The stamp is the time of registration. If it has changed during the find, the result confirms nothing.
    const isSameRegistration = contacts.registrations.own(id)?.stamp === stamp;
    if (isSameRegistration && value === undefined) return false;
    // If the find did not return the previous winner, that winner's host may be unresponsive.
    if (isSameRegistration && value && previousWinner && !previousWinner.contact.equals(value.contact))
      onSilentRival(previousWinner);
    const isConfirmed =
      isSameRegistration && this.winnerOver(id)?.contact.equals((value as Copy).contact) === true;
    this.checkDisplacement(id, isConfirmed);
    return isConfirmed;
  }
}
