// Looks up the current host of an id that this node wants to claim, and checks whether that host responds.

import { DisgoverError } from '../../../../base/errors.js';
import type { ContactId } from '../../../../base/id/contact-id.js';
import { quoteId } from '../../../../base/id/name.js';
import { limits } from '../../../../base/limits.js';
import { type Abortable, abortable } from '../../../../base/runtime/abort.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { Extensions } from '../../../../net/extensions.js';
import type { RoundTrip } from '../../../../net/session/round-trip.js';
import type { Confirmer } from '../../../entities/confirm/confirmer.js';
import {
  asConfirmed,
  asOutranked,
  type Copy,
  type HostCopy,
  isHostCopy,
  unconfirmedCopy,
} from '../../../entities/contacts/copy.js';
import type { NodeDeps } from '../../../entities/deps.js';
import { type ReadOptions, reads } from '../../../entities/find/reads.js';
import type { Handoff } from '../../../entities/holder/handoff/handoff.js';
import type { Marks } from '../marks.js';
import type { Ownerships } from '../owner/ownerships.js';
import type { GroupTerms } from '../pledges/terms.js';
import type { ProbedHosts } from './probed-hosts.js';
import type { OwnerStatus } from './rounds.js';

export interface OwnerSearchDeps
  extends Pick<NodeDeps, 'options' | 'alarms' | 'arbitration' | 'contacts' | 'finder' | 'routing'> {
  readonly roundTrip: Pick<RoundTrip, 'deadlineMs' | 'pauseMs'>;
  readonly groupTerms: Pick<GroupTerms, 'doAllPledge'> | undefined;
  readonly extensions: Pick<Extensions, 'find' | 'reservedForAbsentHost'>;
  readonly confirmer: Pick<Confirmer, 'confirmedValueOf'>;
  readonly handoff: Pick<Handoff, 'whyUnsure' | 'receiver'> | undefined;
}

interface Shared {
  readonly ownerships: Pick<Ownerships, 'has'>;
  readonly probedHosts: ProbedHosts;
  readonly marks: Pick<Marks, 'isPledged'>;
}

const FIRST_FIND_PAUSES = 4;

export class OwnerSearch {
  readonly #deps: OwnerSearchDeps;
  readonly #shared: Shared;
  readonly #contact: EncodedContact;
  readonly #signal: Abortable;
  #finds = 0;

  constructor(deps: OwnerSearchDeps, shared: Shared, contact: EncodedContact, signal: Abortable) {
    this.#deps = deps;
    this.#shared = shared;
    this.#contact = contact;
    this.#signal = signal;
  }

  /** Finds the id's host, and checks whether it responds. Starts probing a host that does not. */
  async run(): Promise<OwnerStatus> {
    const { extensions, alarms, roundTrip } = this.#deps;
    const { id } = this.#contact;
    const find = this.#findOwner();
    // An unresponsive owner delays the find by a second or more. So once the find is late, start the wait for the
    // owner that we know of, if any.
    const whenLate = alarms.after(roundTrip.deadlineMs / 2, () => this.#probeKnownOwnerDuring(find));
    let copy = await find.finally(() => whenLate.cancel());
    // While a host is unhealthy or restarting, the cluster reserves its ids, and no claim can take them over.
    const reservedByCluster = extensions.reservedForAbsentHost(id);
    const listedByCluster = extensions.find(id);
    if (copy === undefined && listedByCluster && !reservedByCluster)
      copy = await this.#confirmListedContact(listedByCluster);

    if (copy !== undefined) {
      this.#assertIsNotSet(copy);
      const isHostResponding = copy.silent !== 'host';
      if (isHostResponding) {
        this.#shared.probedHosts.stopProbing(copy);
        return { type: 'living', contact: copy.contact };
      }
      if (!reservedByCluster) return this.startProbing(copy);
    }

    const clusterContact = listedByCluster ?? reservedByCluster;
    if (clusterContact !== undefined) return { type: 'listed', contact: clusterContact };
    this.#dropCopiesIfFormerHolder();
    return { type: 'none' };
  }

  startProbing(copy: HostCopy): OwnerStatus {
    const { marks, probedHosts } = this.#shared;
    return {
      type: marks.isPledged(copy) ? 'pledged' : 'silent',
      copy,
      silentSince: probedHosts.startProbing(copy),
    };
  }

  /** Withdrawals go only to the current holders, so our copies of an id that a find misses are probably left over. */
  #dropCopiesIfFormerHolder(): void {
    const { routing, contacts, handoff } = this.#deps;
    const { id, key } = this.#contact;
    if (!routing.isTooFarToHold(key)) return;
    contacts.replicas.forget(id);
    handoff?.receiver.drop(id, () => true);
  }

  #probeKnownOwnerDuring(find: Promise<unknown>): void {
    const { contacts } = this.#deps;
    const copy = contacts.bestKnownCopy(this.#contact.id);
    if (copy !== undefined && isHostCopy(copy) && !this.#isOurRegistration(copy))
      this.#shared.probedHosts.probeDuring(copy, find);
  }

  /** A set is merged from the contacts of several hosts, so no single host can claim it. */
  #assertIsNotSet(copy: Copy): asserts copy is HostCopy {
    if (copy.isMerge || this.#deps.arbitration.isSet(copy.contact)) throw claimOfSetError(this.#contact.id);
  }

  /** Finds the copy of the id's owner, even if that owner is unresponsive. `undefined` if no host is found. */
  async #findOwner(): Promise<Copy | undefined> {
    const { finder, contacts } = this.#deps;
    const { id } = this.#contact;
    const signal = this.#signal;
    const foundCopy = await finder.findCopy(id, { ...this.#nextRead(), signal });
    if (foundCopy === undefined || !this.#isOurRegistration(foundCopy)) return foundCopy;
    if (this.#shared.ownerships.has(id)) return foundCopy;
    // We found our own unclaimed registration. Finds prefer hosts that respond, so it may be hiding an
    // unresponsive owner, which we must wait for. Read the stored copies again, without asking their hosts.
    const bestStoredCopy = await finder.findCopy(id, { ...reads.held, signal });
    const copies = [bestStoredCopy, ...contacts.presumedDeadCopiesOf(id)];
    const otherHostsCopy = copies.find((copy) => copy !== undefined && !this.#isOurRegistration(copy));
    if (otherHostsCopy !== undefined) return { ...otherHostsCopy, silent: 'host' };
    const isStillRegistered = contacts.activeRegistration(id) !== undefined;
    return isStillRegistered ? foundCopy : undefined;
  }

  /** With pledges, the first find does not wait long for silent holders. Later ones do, since this node may be the slow one. */
  #nextRead(): ReadOptions {
    if (!this.#deps.groupTerms?.doAllPledge) return reads.owner;
    const timeoutMs = Math.min(FIRST_FIND_PAUSES * this.#deps.roundTrip.pauseMs, limits.lookupMs);
    return this.#finds++ === 0 ? { ...reads.likelyOwner, timeoutMs } : reads.likelyOwner;
  }

  #isOurRegistration(copy: Copy): boolean {
    return this.#deps.contacts.registrations.get(this.#contact.id)?.equals(copy.contact) === true;
  }

  /**
   * Asks the host of a contact that only the cluster lists, because that host may have died unnoticed. Resolves
   * to `undefined` if the host no longer has the id.
   */
  #confirmListedContact(contact: EncodedContact): Promise<Copy | undefined> {
    const now = this.#deps.options.runtime.now();
    const confirmedCopy = asConfirmed(unconfirmedCopy(contact, now + limits.cacheMs), now);
    // We borrow the status `outranked`, which normally means that another contact may have beaten this one. It
    // has the effect that we need: the host is always asked, but the copy is kept if the host does not respond.
    const copy = asOutranked(confirmedCopy);
    const confirmOptions = { maxAgeMs: 0, alive: false, waitMs: 2 * this.#deps.roundTrip.deadlineMs };
    return abortable(
      Promise.resolve(this.#deps.confirmer.confirmedValueOf([copy], confirmOptions)),
      this.#signal,
    );
  }
}

export function claimOfSetError(id: ContactId): DisgoverError {
  return new DisgoverError(
    'CLAIM_OF_SET',
    `${quoteId(id)} is a set, which has no single owner: use register`,
  );
}
