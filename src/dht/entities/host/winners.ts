// Emits `displaced` when another host's contact, the winner, has beaten one of our registrations. Holders may
// report a winner that was already withdrawn, so a find confirms it first. `contacts/rivalry.ts` has the states.

import type { ContactId } from '../../../base/id/contact-id.ts';
import { limits } from '../../../base/limits.ts';
import { AbortScope } from '../../../base/runtime/abort.ts';
import { LazyMap } from '../../../base/runtime/lazy-map.ts';
import { Semaphore } from '../../../base/runtime/semaphore.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import type { Displacement } from '../../arbitration/conflict.ts';
import type { ResolvedOptions } from '../../options.ts';
import { type Copy, type HostCopy, isConfirmedSince } from '../contacts/copy.ts';
import type { FoundCopy } from '../reader/find.ts';
import { type ReadOptions, reads } from '../reader/reads.ts';
import type { RegistrarDeps } from './deps.ts';

export interface WinnersDeps extends Pick<RegistrarDeps, 'contacts' | 'arbitration' | 'finder'> {
  readonly options: Pick<ResolvedOptions, 'runtime'>;
  /** Whether a `register` is running for the id. That call may still win, and checks the winner when it ends. */
  readonly isRegistering: (id: ContactId) => boolean;
  readonly onDisplaced: (displacement: Displacement) => void;
  /**
   * Called when a contact that beats ours is ignored because its host is unresponsive. That host may come back.
   */
  readonly onUnresponsiveWinner: (winner: HostCopy) => void;
  /** Called when a find has not confirmed the winner, but has failed or was incomplete, and so may have missed a running host. */
  readonly onIncompleteFind?: (winner: HostCopy) => void;
}

/**
 * When another host's contact supersedes ours, several holders notify us. To avoid one find per notice,
 * notices are ignored for this long after the winning contact was confirmed.
 */
const IGNORE_NOTICES_MS = 5_000;

export class Winners {
  readonly #deps: WinnersDeps;
  // The finds in progress, which concurrent callers share. At most one id per registration.
  readonly #runningConfirmations = new LazyMap<ContactId, Promise<boolean>>();
  readonly #findSlots = new Semaphore(limits.announcesAtOnce, Number.POSITIVE_INFINITY, 'reviews');

  constructor(deps: WinnersDeps) {
    this.#deps = deps;
  }

  /**
   * Calls `onDisplaced` if another host's contact has beaten our registration, unless that was already reported.
   * @param isConfirmed Whether that host has just confirmed its contact. If not, a find checks it first.
   */
  checkDisplacement(id: ContactId, isConfirmed: boolean): void {
    const { contacts, onDisplaced, isRegistering } = this.#deps;
    const ourContact = contacts.registrations.get(id);
    const winner = this.winnerOver(id);
    if (ourContact === undefined || winner === undefined || isRegistering(id)) return;
    const isAlreadyReported = contacts.registrations.rivalry(id).state === 'displaced';
    if (isAlreadyReported) return;
    if (isConfirmed) {
      contacts.registrations.apply(id, { type: 'confirmed' });
      onDisplaced({ own: ourContact.contact, standing: winner.contact.contact });
    } else {
      void this.confirmWinner(id);
    }
  }

  /**
   * Nobody tells us when a contact that has beaten ours is withdrawn. So if that contact was not confirmed within
   * `maxAgeMs`, this checks it again in the background.
   */
  recheckStaleWinner(id: ContactId, maxAgeMs: number = limits.cacheMs): void {
    const { options, isRegistering } = this.#deps;
    const freshSince = options.runtime.now() - maxAgeMs;
    const winner = this.winnerOver(id);
    if (winner === undefined || isConfirmedSince(winner, freshSince)) return;
    if (!isRegistering(id)) void this.confirmWinner(id);
  }

  /** Called when another node tells us that another host's contact has beaten our registration. */
  onSupersededNotice(id: ContactId): void {
    this.recheckStaleWinner(id, IGNORE_NOTICES_MS);
  }

  /** The last known contact from another host that supersedes our registration. */
  winnerOver(id: ContactId): HostCopy | undefined {
    const otherCopy = this.#deps.contacts.livingRival(id);
    // If the arbiter has merged several hosts' contacts, no single host has won.
    return otherCopy?.isMerge ? undefined : otherCopy;
  }

  /** The contact to return to a PING that asks for the id without requesting a confirmation. */
  contactForPing(id: ContactId): EncodedContact | undefined {
    const { contacts, arbitration } = this.#deps;
    if (this.winnerOver(id) === undefined) {
      const contact = contacts.hostedContact(id);
      return contact?.isLarge ? arbitration.largeSets.abridge(contact) : contact;
    }
    // The contact that beat ours may have been withdrawn, so return it only after its host has confirmed it.
    return contacts.registrations.rivalry(id).confirmedRival ?? contacts.registrations.get(id);
  }

  /**
   * Whether the id's value depends on another host's contact, which either beats ours or adds elements to the same
   * set. Only a find can tell whether that contact is still registered.
   */
  needsConfirmation(id: ContactId): boolean {
    const otherCopy = this.#cachedOrHeldCopy(id);
    if (this.winnerOver(id) !== undefined) return true;
    return otherCopy !== undefined && this.#deps.arbitration.isLeasedSet(otherCopy.contact);
  }

  #cachedOrHeldCopy(id: ContactId): Copy | undefined {
    const { cache, held } = this.#deps.contacts;
    const cachedCopy = cache.get(id);
    if (cachedCopy?.status === 'unconfirmed') return cachedCopy;
    // The cache entry is cleared when we store another host's elements of a set, so check our replicas too.
    return held.copiesOf(id)[0];
  }

  /**
   * Runs a find for an id that we have registered. Resolves to whether the contact of another running host
   * supersedes ours. Never rejects.
   */
  confirmWinner(id: ContactId): Promise<boolean> {
    const confirmation = this.#runningConfirmations.get(id) ?? this.#runConfirmation(id);
    this.#runningConfirmations.set(id, confirmation);
    return confirmation;
  }

  /**
   * Checks at the end of a `register` call whether another running host's contact supersedes ours. Returns
   * `undefined` if there is nothing to check.
   */
  confirmAfterRegister(
    id: ContactId,
    replacedVersion: EncodedContact | undefined,
  ): Promise<boolean> | undefined {
    if (!this.needsConfirmation(id) && !this.#cachedSetHasRemovedElements(replacedVersion)) return undefined;
    return this.confirmWinner(id);
  }

  /** Whether we have removed elements from a set since `oldVersion`, but our cache still shows them. */
  #cachedSetHasRemovedElements(oldVersion: EncodedContact | undefined): boolean {
    const { contacts, arbitration } = this.#deps;
    if (oldVersion === undefined || !arbitration.isLeasedSet(oldVersion)) return false;
    const cachedSet = contacts.registeredValue(oldVersion.id);
    if (!this.#includesAll(cachedSet, oldVersion)) return false;
    const currentVersion = contacts.registrations.get(oldVersion.id);
    return !this.#includesAll(currentVersion, oldVersion);
  }

  /** Whether `set` has all elements of `subset`. If so, the arbiter has nothing to merge, and returns `set`. */
  #includesAll(set: EncodedContact | undefined, subset: EncodedContact): boolean {
    return set !== undefined && this.#deps.arbitration.decide(set, subset) === set;
  }

  /**
   * Learns the holders' best contact for the id, by default without asking its host. Resolves to 'failed' instead
   * of rejecting.
   */
  async readFromHolders(id: ContactId, read: ReadOptions = reads.held): Promise<Copy | undefined | 'failed'> {
    const release = await this.#findSlots.acquire(new AbortScope());
    const result = await this.#deps.finder.findCopy(id, read).catch(() => 'failed' as const);
    release();
    return result;
  }

  /** Runs a find for the id. Resolves to whether it has confirmed a contact that supersedes ours. */
  async #runConfirmation(id: ContactId): Promise<boolean> {
    const { registrations } = this.#deps.contacts;
    const release = await this.#findSlots.acquire(new AbortScope());
    const ourContact = registrations.get(id);
    const stampBeforeFind = ourContact?.stamp;
    const previousWinner = this.winnerOver(id);
    const foundCopy = ourContact === undefined ? undefined : await this.#findBestCopy(ourContact);
    release();
    this.#runningConfirmations.delete(id);
    // The stamp orders the registrations of an id, so a different stamp means that ours was replaced or has ended.
    const hasRegistrationChanged = registrations.get(id)?.stamp !== stampBeforeFind;
    if (hasRegistrationChanged) {
      // The find was about our previous registration, so start over.
      const isConfirmed = false;
      this.checkDisplacement(id, isConfirmed);
      return isConfirmed;
    }
    if (foundCopy !== undefined && this.#handleFoundCopy(id, foundCopy, previousWinner)) return true;
    if (previousWinner !== undefined && (foundCopy === undefined || foundCopy.isIncomplete))
      this.#deps.onIncompleteFind?.(previousWinner);
    return false;
  }

  /** Finds the merged set if our contact is part of a set, and otherwise the best contact of a running host. */
  #findBestCopy(ourContact: EncodedContact): Promise<FoundCopy | undefined> {
    const { arbitration, finder } = this.#deps;
    const readMode = arbitration.isLeasedSet(ourContact) ? reads.set : reads.living;
    return finder.findCopy(ourContact.id, readMode).catch(() => undefined);
  }

  /** Returns whether the find has confirmed the contact that beats ours, and emits `displaced` if that is news. */
  #handleFoundCopy(id: ContactId, foundCopy: Copy, previousWinner: HostCopy | undefined): boolean {
    // The find skips unresponsive hosts. So if it did not return the previous winner, we assume that this winner's
    // host is unresponsive.
    if (previousWinner !== undefined && !previousWinner.contact.equals(foundCopy.contact))
      this.#deps.onUnresponsiveWinner(previousWinner);
    const isConfirmed = this.winnerOver(id)?.contact.equals(foundCopy.contact) === true;
    this.checkDisplacement(id, isConfirmed);
    return isConfirmed;
  }
}
