// Extracts the copy from each response of a search, and confirms it with its host if the holder has not.

import { Refusal } from '../../../base/errors.ts';
import type { ContactId } from '../../../base/id/contact-id.ts';
import { limits } from '../../../base/limits.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import type { CopyFacts, Freshness, Nodes } from '../../../base/wire/messages.ts';
import type { Extensions } from '../../../net/extensions.ts';
import type { Arbitration } from '../../arbitration/arbitrate.ts';
import type { QueryStep } from '../../kademlia/lookup/run-lookup.ts';
import type { OwnNode } from '../../own-node.ts';
import type { Reports } from '../../reports.ts';
import type { Confirmer } from '../contacts/confirm/confirmer.ts';
import { copyFromWire } from '../contacts/confirm/wire-copies.ts';
import type { Contacts } from '../contacts/contacts.ts';
import {
  asOutranked,
  asResponsive,
  type Copy,
  hasOwnAddress,
  isHostedAt,
  isUsableUnasked,
  setCopy,
} from '../contacts/copy.ts';

/** For a faulty response without facts. Such a copy is too old to be used before its host has confirmed it. */
const UNKNOWN_FACTS: CopyFacts = { stamp: 0, ageMs: limits.registrationMs, isMerge: false, silence: 'none' };

export interface AnsweredCopiesDeps {
  readonly self: Pick<OwnNode, 'contact' | 'canDial'>;
  readonly contacts: Contacts;
  readonly arbitration: Arbitration;
  readonly confirmer: Confirmer;
  readonly extensions: Pick<Extensions, 'isEmpty' | 'find' | 'areVetted' | 'hasListOf'>;
  readonly reports: Pick<Reports, 'refused'>;
}

export class AnsweredCopies {
  /** Whether a holder returned a registration that had ended. That holder may still have copies from other hosts. */
  hasSeenEndedCopy = false;
  /** Whether a holder got a copy from another holder, and the host does not respond. The id may still exist. */
  hasUnconfirmedHandoff = false;
  readonly #deps: AnsweredCopiesDeps;
  readonly #id: ContactId;
  readonly #freshness: Freshness;
  readonly #startedAt: number;
  // The usable copy in each response. At most one entry per request.
  readonly #copyByResponse = new Map<Nodes, Copy | undefined>();
  /** The first contact that `#admit` accepted. If contacts are signed, later ones must have the same owner. */
  #firstAdmittedContact: EncodedContact | undefined;

  constructor(deps: AnsweredCopiesDeps, id: ContactId, freshness: Freshness, startedAt: number) {
    this.#deps = deps;
    this.#id = id;
    this.#freshness = freshness;
    this.#startedAt = startedAt;
  }

  /** The copy in the step's response, if it is usable: either confirmed, or from an unresponsive host. */
  copyIn(step: QueryStep): Copy | undefined {
    return step.type === 'answered' ? this.#copyByResponse.get(step.nodes) : undefined;
  }

  /**
   * Validates the copy in a response, and records whether the search can use it. Returns a promise if the copy's
   * host must be asked first.
   */
  readonly checkResponse = (response: Nodes, from: EncodedContact): Promise<void> | undefined => {
    const { arbitration, contacts, self } = this.#deps;
    const { exact } = response;
    if (exact === undefined || !this.#admit(exact.contact, from)) return undefined;
    // The id is that of this very node, so use our own contact instead of the holder's copy.
    if (this.#id === self.contact.id) return this.#recordCopy(response, contacts.ownCopy(this.#id));

    const copy = copyFromWire(exact, this.#factsIn(response), this.#startedAt);
    // A node's own contact is no set. A set in its last second has the lifetime 0, which is no reason to doubt it.
    if (copy.host !== this.#id && arbitration.isGrowOnlySet(copy.contact)) {
      const set = setCopy(
        copy.contact,
        this.#startedAt + Math.min(1_000 * exact.ttlSeconds, limits.registrationMs),
      );
      return this.#recordCopy(response, copy.silent === 'parts' ? { ...set, silent: 'parts' } : set);
    }
    const staleness = contacts.screening.staleness(copy);
    if (staleness === 'ended') return this.#recordCopy(response, undefined);
    // A merge of several hosts' contacts has no host to ask, so it is used as it is.
    if (copy.isMerge) return this.#recordCopy(response, copy);

    // A copy that the holder has not confirmed may have ended long ago. If we cannot dial the host to check, we
    // set the copy aside, as if the host had not responded.
    const isHostOutOfReach = hasOwnAddress(copy.contact) && !self.canDial(copy.contact);
    if (hasUnconfirmedCopy(response) && isHostOutOfReach) {
      this.#recordDoubtfulCopy(response);
      return undefined;
    }

    const mayHaveEnded =
      hasUnconfirmedCopy(response) || staleness !== undefined || this.#wasWithdrawn(exact.contact);
    return this.#confirmIfNeeded(response, copy, mayHaveEnded);
  };

  /**
   * Accepts a contact that has the requested id and passes our checks, such as of its signature. Otherwise reports
   * the refusal and returns false.
   */
  #admit(contact: EncodedContact, from: EncodedContact): boolean {
    const { contacts, reports } = this.#deps;
    const refusal =
      contact.id === this.#id
        ? contacts.screening.refusalOf(contact, { from, known: this.#firstAdmittedContact })
        : new Refusal('ID_MISMATCH', `asked ${this.#id} got ${contact.id}`);
    if (refusal !== undefined) {
      reports.refused(from.id, refusal);
      return false;
    }
    this.#firstAdmittedContact ??= contact;
    return true;
  }

  /** What the holder says about its copy, such as its age. */
  #factsIn({ copy: facts = UNKNOWN_FACTS }: Nodes): CopyFacts {
    const { arbitration } = this.#deps;
    // The copy cannot be merged from several contacts if our arbiter never merges.
    return { ...facts, isMerge: facts.isMerge && arbitration.mayMerge(this.#id) };
  }

  #wasWithdrawn(contact: EncodedContact): boolean {
    return this.#deps.contacts.held.tombstones.get(this.#id)?.equals(contact) ?? false;
  }

  /** Records the copy in a response. If there is a reason to doubt the copy, asks its host first. */
  #confirmIfNeeded(response: Nodes, copy: Copy, mayHaveEnded: boolean): Promise<void> | undefined {
    // In these two cases the host may have exited. So we ask it even if the holder's copy looks usable, and drop
    // the copy if the host refuses our connection.
    const mayBeLeftOver = this.#isMissingFromClusterList(copy.contact) || isUnconfirmedHandoff(response);
    const isUsableAsSent = !mayHaveEnded && this.#canRelyOnHolder(copy);
    if (isUsableAsSent && !mayBeLeftOver) return this.#recordCopy(response, copy);

    return this.#askHost(copy, { dropsIfConnectionRefused: mayBeLeftOver }).then((hostValue) => {
      if (hostValue?.silent !== 'host') this.#recordCopy(response, hostValue);
      else if (mayHaveEnded) this.#recordDoubtfulCopy(response);
      else this.#recordCopy(response, isUsableAsSent ? copy : hostValue);
    });
  }

  /** Whether this node has the cluster's complete list, and the contact is not in it. */
  #isMissingFromClusterList(contact: EncodedContact): boolean {
    const { extensions, self } = this.#deps;
    return extensions.hasListOf(self.contact.id) && !extensions.find(this.#id)?.equals(contact);
  }

  /** Whether we need not ask the host: the holder has a recent confirmation, or got no response from the host. */
  #canRelyOnHolder(copy: Copy): boolean {
    // This node knows its own registrations better than any holder does.
    if (isHostedAt(copy, this.#deps.self.contact)) return false;
    return copy.silent === 'host' || isUsableUnasked(copy, this.#startedAt - this.#freshness.maxAgeMs);
  }

  /**
   * Asks the host to confirm the copy. Resolves to the current value, or to `undefined` if there is none. With
   * `dropsIfConnectionRefused`, the copy is dropped if the host's own address (not a relay's) refuses the
   * connection.
   */
  #askHost(
    copy: Copy,
    { dropsIfConnectionRefused }: { readonly dropsIfConnectionRefused: boolean },
  ): Promise<Copy | undefined> {
    // The status `outranked` is set here only for its effect: the confirmer asks the host, but keeps the copy if
    // the host does not respond.
    const toConfirm = asOutranked(asResponsive(copy));
    return Promise.resolve(
      this.#deps.confirmer.confirmedValueOf([toConfirm], {
        ...this.#freshness,
        maxAgeMs: 0,
        dropsIfConnectionRefused,
      }),
    );
  }

  /** Sets aside a copy whose registration may have ended, and whose host does not respond. */
  #recordDoubtfulCopy(response: Nodes): void {
    if (isUnconfirmedHandoff(response)) this.hasUnconfirmedHandoff = true;
    this.#recordCopy(response, undefined);
  }

  /** Records the usable copy of a response. `undefined` means that the registration has ended, or may have. */
  #recordCopy(response: Nodes, usableCopy: Copy | undefined): undefined {
    this.#copyByResponse.set(response, usableCopy);
    if (usableCopy === undefined) this.hasSeenEndedCopy = true;
  }
}

/** A holder marks a copy that it has not confirmed by giving it a lifetime of 0. */
function hasUnconfirmedCopy(response: Nodes): boolean {
  return response.exact?.ttlSeconds === 0;
}

/** Whether the holder got its copy from another holder, and the host has not confirmed it since. */
function isUnconfirmedHandoff(response: Nodes): boolean {
  return response.unsure === 'unconfirmed' && hasUnconfirmedCopy(response);
}
