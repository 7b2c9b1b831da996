// Handles the holders' responses to the contacts that we send them. A response lists conflicts: other contacts
// that the holder has or had for the same ids. The arbiter compares those with ours.

import { type DisgoverError, type FaultCode, Refusal } from '../../../../base/errors.ts';
import { limits } from '../../../../base/limits.ts';
import { mark } from '../../../../base/mark.ts';
import { LazyMap } from '../../../../base/runtime/lazy-map.ts';
import { haveSameAddresses, isRelayedOnly } from '../../../../base/wire/addresses.ts';
import type { EncodedContact } from '../../../../base/wire/contact-codec.ts';
import type { Nodes } from '../../../../base/wire/messages.ts';
import { expiryOf } from '../../contacts/confirm/wire-copies.ts';
import { asMerge, type Copy, type HostCopy, unconfirmedCopy } from '../../contacts/copy.ts';
import type { Books } from '../books/books.ts';
import { receiptOf } from '../books/receipt.ts';
import type { RegistrarDeps } from '../deps.ts';

/** What a holder has done with one contact of a request. It may also leave it to closer nodes, or refuse it with a code. */
export type HolderVerdict = ReturnType<typeof receiptOf> | 'notHeld' | FaultCode;

/**
 * The codes with which a holder refuses a valid contact because it conflicts with another contact of the id.
 */
export const CONFLICT_CODES: ReadonlySet<FaultCode> = new Set(['ID_KEY_MISMATCH', 'STALE_SEQ']);

export interface AnswersDeps extends Pick<RegistrarDeps, 'contacts' | 'arbitration' | 'admission'> {
  readonly now: () => number;
  readonly books: Pick<Books, 'addForHostOf'>;
  /** How many holders an id has. */
  readonly holderCount: () => number;
  /** A holder has answered with an invalid contact. */
  readonly onBadAnswer: (holder: EncodedContact, refusal: Refusal) => void;
  readonly onVerdict: (ourContact: EncodedContact, holder: EncodedContact, verdict: HolderVerdict) => void;
  /** The arbiter has failed on our contact and one that a holder has. */
  readonly onUndecided: (ourContact: EncodedContact, failure: DisgoverError) => void;
  /** A holder has reported an unsigned contact that ours beats, and one of the two lists relays. */
  readonly onBeaten?: (otherContact: EncodedContact) => void;
  /** A holder has reported the contact of another host that ours beats. */
  readonly onOtherHost?: (copy: HostCopy) => void;
  /** A live holder refuses to store our contact. */
  readonly onNotHeld: (ourContact: EncodedContact, holder: EncodedContact, code: FaultCode) => void;
  /**
   * Called when holders reject our registration, for one of these reasons:
   * - most holders know a later signed version, or know another key pair as the id's owner;
   * - most holders cannot reach us.
   */
  readonly onRejected: (ourContact: EncodedContact, code: FaultCode) => void;
}

/** Whether a conflicting contact comes from one host, or may be a merge of several hosts' contacts. */
type ConflictOrigin = 'singleHost' | 'possibleMerge';

/** Handles the responses to one send, whether of one contact or of many. */
export class Answers {
  readonly #deps: AnswersDeps;
  // How many holders have refused each contact, by code.
  readonly #refusals = new WeakMap<EncodedContact, Partial<Record<FaultCode, number>>>();
  /** The contacts that the response being handled shows not to be stored. */
  readonly #unstored = new LazyMap<EncodedContact, HolderVerdict>();

  constructor(deps: AnswersDeps) {
    this.#deps = deps;
  }

  /**
   * Handles the response to a request that carried one contact: records the holder's refusals, the conflicts, and
   * the contact that the holder now stores. Reports a holder that seems to use a different arbiter.
   */
  handleSingle(response: Nodes, holder: EncodedContact, ourContact: EncodedContact): void {
    const sentContacts = [ourContact];
    this.#handleRefusals(response, holder, sentContacts);
    for (const otherContact of response.conflicts) {
      if (otherContact.id !== ourContact.id || !this.#isStillRegistered(ourContact)) continue;
      this.#handleSingleConflict(ourContact, otherContact, holder, response);
      ourContact.forgetParsed(); // saves memory with many registrations
    }
    const holdsOtherContact = this.recordReturnedContact(ourContact, response, holder);
    if (holdsOtherContact && this.#suggestsOtherArbiter(ourContact, response))
      this.#onRefused(ourContact, holder, 'ARBITER_MISMATCH');
    this.#reportVerdicts(response, holder, sentContacts);
  }

  /** Handles a holder's response to the announce of a batch of contacts. */
  handleBatch(response: Nodes, holder: EncodedContact, sentContacts: readonly EncodedContact[]): void {
    this.#handleRefusals(response, holder, sentContacts);
    if (response.conflicts.length > 0) this.#handleBatchConflicts(response, holder, sentContacts);
    this.#reportVerdicts(response, holder, sentContacts);
  }

  #reportVerdicts(response: Nodes, holder: EncodedContact, sentContacts: readonly EncodedContact[]): void {
    const ofAll = response.dialBackFailed ? 'DIAL_FAILED' : receiptOf(response, 'announced');
    for (const sent of sentContacts) this.#deps.onVerdict(sent, holder, this.#unstored.get(sent) ?? ofAll);
  }

  #handleBatchConflicts(
    response: Nodes,
    holder: EncodedContact,
    sentContacts: readonly EncodedContact[],
  ): void {
    const sentById = new Map(sentContacts.map((contact) => [contact.id, contact]));
    for (const otherContact of response.conflicts) {
      const ourContact = sentById.get(otherContact.id);
      if (ourContact === undefined || !this.#isStillRegistered(ourContact)) continue;
      mark(
        'a batch learns that a set with leases has other parts',
        () => !otherContact.equals(ourContact) && this.#deps.arbitration.isLeasedSet(ourContact),
      );
      // A holder reports our own contact as a conflict only if it remembers that contact as withdrawn.
      if (otherContact.equals(ourContact)) this.#recordAsWithdrawn(otherContact, holder);
      else this.#handleConflict(ourContact, otherContact, holder, 'possibleMerge');
      ourContact.forgetParsed(); // saves memory with many registrations
    }
  }

  #handleRefusals(response: Nodes, holder: EncodedContact, sentContacts: readonly EncodedContact[]): void {
    this.#unstored.clear();
    for (const ourContact of contactsAt(response.notHeld, sentContacts))
      this.#unstored.set(ourContact, 'notHeld');
    if (response.dialBackFailed) this.#onHolderCannotReachUs(sentContacts, holder);
    for (const ourContact of contactsAt(response.declined, sentContacts))
      this.#onHolderFull(ourContact, holder);
    for (const ourContact of contactsAt(response.setFull, sentContacts))
      this.#onRefused(ourContact, holder, 'SET_FULL');
  }

  #onRefused(ourContact: EncodedContact, holder: EncodedContact, code: FaultCode): void {
    this.#unstored.set(ourContact, code);
    this.#deps.onNotHeld(ourContact, holder, code);
  }

  #onHolderCannotReachUs(sentContacts: readonly EncodedContact[], holder: EncodedContact): void {
    for (const sent of sentContacts) this.#deps.onNotHeld(sent, holder, 'DIAL_FAILED');
    const ourContact = sentContacts[0] as EncodedContact;
    const refusalCount = this.#countRefusal(ourContact, 'DIAL_FAILED');
    if (this.#isMajority(refusalCount)) this.#deps.onRejected(ourContact, 'DIAL_FAILED');
  }

  #onHolderFull(ourContact: EncodedContact, holder: EncodedContact): void {
    this.#unstored.set(ourContact, 'TOO_MANY_CONTACTS');
    const refusalCount = this.#countRefusal(ourContact, 'TOO_MANY_CONTACTS');
    if (this.#isMajority(refusalCount)) this.#deps.onNotHeld(ourContact, holder, 'TOO_MANY_CONTACTS');
  }

  /**
   * Whether this version is still the registered one. If we have replaced it, its conflicts are ignored, because
   * the new version gets its own announce.
   */
  #isStillRegistered(ourContact: EncodedContact): boolean {
    return this.#deps.contacts.registrations.get(ourContact.id) === ourContact;
  }

  /**
   * Records one of `response.conflicts`. Skips the holder's current contact: `recordReturnedContact` records that.
   */
  #handleSingleConflict(
    ourContact: EncodedContact,
    otherContact: EncodedContact,
    holder: EncodedContact,
    response: Nodes,
  ): void {
    const heldContact = response.exact?.contact;
    // Holders also report contacts that they remember as withdrawn. This must be one of those if it equals our own
    // contact, or if the holder currently stores no contact for the id.
    if (otherContact.equals(ourContact) || heldContact === undefined)
      return this.#recordAsWithdrawn(otherContact, holder);
    if (heldContact.equals(otherContact)) return;
    this.#handleConflict(ourContact, otherContact, holder, 'singleHost');
  }

  #recordAsWithdrawn(withdrawnContact: EncodedContact, holder: EncodedContact): void {
    const refusal = this.#deps.contacts.recordTombstone(withdrawnContact, holder);
    this.#reportIfInvalid(refusal, holder);
  }

  /**
   * Calls `onRejected` once enough holders have rejected our contact with this code. If writes to the id are checked,
   * as with `signed()`, it takes a majority, because a holder could be lying. Otherwise one holder is enough,
   * since a liar could just as well overwrite the contact.
   */
  handleRejection(ourContact: EncodedContact, code: FaultCode): void {
    const { admission, onRejected } = this.#deps;
    const needsMajority = admission?.appliesTo(ourContact.id);
    if (!needsMajority || this.#isMajority(this.#countRefusal(ourContact, code)))
      onRejected(ourContact, code);
  }

  /**
   * If the holder has returned a different contact for our id, records it as a conflict. Returns whether it was
   * recorded.
   */
  recordReturnedContact(ourContact: EncodedContact, response: Nodes, holder: EncodedContact): boolean {
    if (response.exact === undefined) return false;
    const { contact, ttlSeconds } = response.exact;
    if (contact.id !== ourContact.id || contact.isLarge || contact.equals(ourContact)) return false;
    const copy = unconfirmedCopy(contact, expiryOf(ttlSeconds, this.#deps.now()), response.copy);
    const isMerge = response.copy?.isMerge && this.#deps.arbitration.mayMerge(ourContact.id);
    return this.#recordConflict(ourContact, isMerge ? asMerge(copy) : copy, holder) === undefined;
  }

  /** Returns a Refusal if the holder's copy is rejected. Reports a set that drops our elements. */
  #recordConflict(ourContact: EncodedContact, copy: Copy, holder: EncodedContact): Refusal | undefined {
    const { contacts, arbitration } = this.#deps;
    const { result, failure } = arbitration.attempt(ourContact.id, () => {
      const refusal = contacts.recordConflict(copy, holder);
      this.#reportIfInvalid(refusal, holder);
      const code = refusal === undefined && arbitration.whyDropped(copy.contact, ourContact);
      if (code) this.#onRefused(ourContact, holder, code);
      return refusal;
    });
    if (failure !== undefined) this.#deps.onUndecided(ourContact, failure);
    return result;
  }

  /** Counts one more refusal, and returns how many holders have now refused the contact with this code. */
  #countRefusal(ourContact: EncodedContact, code: FaultCode): number {
    const counts = this.#refusals.get(ourContact) ?? {};
    const count = (counts[code] ?? 0) + 1;
    this.#refusals.set(ourContact, { ...counts, [code]: count });
    return count;
  }

  #isMajority(count: number): boolean {
    return count > this.#deps.holderCount() / 2;
  }

  /** Records a conflicting contact that a holder has reported, and tells its host if ours supersedes it. */
  #handleConflict(
    ourContact: EncodedContact,
    otherContact: EncodedContact,
    holder: EncodedContact,
    origin: ConflictOrigin,
  ): void {
    const { arbitration, now } = this.#deps;
    const isMerge = origin === 'possibleMerge' && arbitration.isShared(ourContact);
    const copy = unconfirmedCopy(otherContact, now() + limits.registrationMs);
    const refusal = this.#recordConflict(ourContact, isMerge ? asMerge(copy) : copy, holder);
    // An older signed version is not recorded, but its host must still be told that our contact has won.
    const isOlderSignedVersion = refusal?.code === 'STALE_SEQ';
    if (refusal === undefined || isOlderSignedVersion) this.#notifyHostIfBeaten(copy, ourContact);
  }

  #notifyHostIfBeaten(copy: HostCopy, ourContact: EncodedContact): void {
    const otherContact = copy.contact;
    const { arbitration, books } = this.#deps;
    // The contacts that make up a set are merged, so no host loses.
    if (arbitration.isLeasedSet(ourContact) || this.#deps.contacts.hostsSet(ourContact.id)) return;
    if (arbitration.decide(otherContact, ourContact) !== ourContact) return;
    if (!haveSameAddresses(otherContact, ourContact)) {
      books.addForHostOf(otherContact);
      this.#deps.onOtherHost?.(copy);
    }
    if ([ourContact, otherContact].some(isRelayedOnly) && !this.#deps.admission?.appliesTo(ourContact.id))
      this.#deps.onBeaten?.(otherContact);
  }

  /** Whether the holder kept a contact that our arbiter would have replaced, which suggests different arbiters. */
  #suggestsOtherArbiter(ourContact: EncodedContact, { exact, conflicts, copy }: Nodes): boolean {
    const heldContact = conflicts.find((otherContact) => exact?.contact.equals(otherContact));
    if (heldContact === undefined || copy?.isMerge) return false;
    // In a cluster, holders respond from the shared list of registrations. That list may still show our contact
    // as unhealthy or in maintenance mode, so a different contact proves nothing.
    if (this.#deps.contacts.isClusterMember) return false;
    const { arbitration } = this.#deps;
    // Try both orders, since the arbiter may break a tie by which contact arrived first.
    return (
      arbitration.decide(heldContact, ourContact) !== heldContact &&
      arbitration.decide(ourContact, heldContact) !== heldContact
    );
  }

  /** Reports the holder if we have refused its contact as invalid, rather than as merely conflicting. */
  #reportIfInvalid(refusal: Refusal | undefined, holder: EncodedContact): void {
    if (refusal instanceof Refusal && !CONFLICT_CODES.has(refusal.code))
      this.#deps.onBadAnswer(holder, refusal);
  }
}

/** The sent contacts that a response refers to by index. Indexes that are out of range are ignored. */
function contactsAt(
  indexes: readonly number[] | undefined,
  sentContacts: readonly EncodedContact[],
): EncodedContact[] {
  return indexes?.flatMap((index) => sentContacts[index] ?? []) ?? [];
}
