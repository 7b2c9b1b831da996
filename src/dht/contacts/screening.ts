// Filters contacts from other nodes. Both the arbiter's admission function and the extensions can veto one.

import type { Verdict } from '../../base/contracts/arbiter.js';
import type { Staleness } from '../../base/contracts/extension.js';
import { Refusal } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Circumstances } from './admission.js';
import { reportConflict } from './conflict.js';
import { asConfirmed, asUnconfirmed, type Copy, lifetimeMsOf, unconfirmedCopy } from './copy.js';
import type { ContactStores, ContactsDeps } from './deps.js';

/**
 * How a contact has arrived. If this node stores no version of the id, the contact is compared with the field
 * `known` of `Circumstances`.
 */
type How = Partial<Omit<Circumstances, 'from'>> & { readonly from?: EncodedContact | undefined };

/**
 * After a host adds elements to a set-valued contact, gossip brings them to every cluster member within this
 * time.
 */
const LISTED_MS = 5_000;
const NOT_VOUCHED: Verdict = Object.freeze({ isVouched: false });

export class Screening {
  readonly #deps: ContactsDeps;
  readonly #stores: ContactStores;

  constructor(deps: ContactsDeps, stores: ContactStores) {
    this.#deps = deps;
    this.#stores = stores;
  }

  /**
   * Asks the arbiter's admission function about the contact, and reports conflicting signatures. Returns a Refusal
   * if the contact does not parse or is not admitted.
   */
  verdictOn(contact: EncodedContact, how: How): Verdict | Refusal {
    const parsed = contact.parse();
    if (parsed instanceof Refusal) return parsed;
    const { admission, reports, self } = this.#deps;
    if (!admission?.appliesTo(contact.id) || contact.id === self.contact.id) return NOT_VOUCHED;
    const { from, isWithdrawal = false, isAnnounced = false, isFromHost = false } = how;
    const known = this.#versionShowingOwner(contact.id) ?? how.known;
    const verdict = admission.ask(contact, { known, isWithdrawal, isAnnounced, isFromHost, from: from?.id });
    if (known === undefined) return verdict;
    // If two keys have signed the id, this node cannot tell which one owns it, and reports a conflict. If the
    // owner has signed two contacts and neither is newer, this node reports an equivocation.
    if (verdict instanceof Refusal && verdict.code === 'ID_KEY_MISMATCH')
      reportConflict(this.#deps, known, contact);
    else if (!(verdict instanceof Refusal) && verdict.isEquivocal)
      reports.emitAndCount('equivocation', { incumbent: known.contact, candidate: contact.contact });
    known.forgetParsed(); // frees memory, which refused announces could otherwise tie up
    return verdict;
  }

  refusalOf(contact: EncodedContact, how: How = {}): Refusal | undefined {
    const verdict = this.verdictOn(contact, how);
    return verdict instanceof Refusal ? verdict : undefined;
  }

  /**
   * Whether a takeover, a dead host or an extension shows that the copy has ended or is doubtful. `undefined` if
   * nothing suggests that it is out of date.
   */
  staleness(copy: Copy): Staleness | undefined {
    const { extensions, arbitration, self } = this.#deps;
    const { deadHosts, takenOver } = this.#stores;
    const { contact } = copy;
    if (copy.isMerge) return undefined;
    if (deadHosts.hasHostOf(contact) || takenOver.find(copy) !== undefined) return 'ended';
    const staleness = extensions?.isEmpty === false ? extensions.vet(contact) : undefined;
    if (staleness === undefined || arbitration.isLeasedSet(contact)) return undefined;
    if (staleness === 'ended' || !haveSameAddresses(contact, self.contact)) return staleness;
    // The doubtful copy has this node's address, so this node's own registrations settle the doubt.
    return this.#stores.registrations.own(contact.id)?.equals(contact) ? undefined : 'ended';
  }

  /**
   * Drops the copies whose registrations have ended, and marks doubtful ones as unconfirmed. If any are dropped,
   * adds the contact that an extension, such as the cluster list, has for the id.
   */
  withoutEnded(id: ContactId, copies: readonly Copy[]): readonly Copy[] {
    const { extensions, arbitration, options } = this.#deps;
    const { deadHosts, takenOver } = this.#stores;
    if (extensions?.isEmpty !== false && deadHosts.size + takenOver.size === 0) return copies;
    const now = options.runtime.now();
    // A cluster member's part of a set reaches the cluster list within LISTED_MS of its announce. After that, the
    // list is used instead of the copy. The time of the announce is `until` minus the lifetime.
    const isListed = ({ contact, host, until }: Copy) =>
      host &&
      now >= until - lifetimeMsOf(contact) + LISTED_MS &&
      extensions?.covers(host) &&
      arbitration.isLeasedSet(contact);
    const vetted = copies.flatMap((copy) => {
      const staleness = isListed(copy) ? 'ended' : this.staleness(copy);
      if (staleness === 'ended') return [];
      return staleness === 'doubtful' ? asUnconfirmed(copy) : copy;
    });
    const contact = vetted.length < copies.length ? extensions?.find(id) : undefined;
    if (contact === undefined || vetted.some((copy) => copy.contact.equals(contact))) return vetted;
    const listed = asConfirmed(unconfirmedCopy(contact, now + limits.cacheMs), now);
    return takenOver.find(listed) === undefined ? [...vetted, listed] : vetted;
  }

  /** A known version that shows which key owns the id. A withdrawn version will do. */
  #versionShowingOwner(id: ContactId): EncodedContact | undefined {
    const { registrations, held, cache, values } = this.#stores;
    const known =
      registrations.current(id) ?? (values.arbitrate(held.copiesOf(id)) ?? cache.get(id))?.contact;
    return known ?? held.tombstones.get(id);
  }
}
