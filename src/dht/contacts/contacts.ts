// All contacts that a node knows. Each event in the life of a contact has one method, which validates the
// contact and its sender and then applies the rules for the id. Nodes are kept in the routing table.

import type { Verdict } from '../../base/contracts/arbiter.js';
import type { Staleness } from '../../base/contracts/extension.js';
import { Refusal } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { wallClock } from '../../base/runtime/wall-clock.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Circumstances } from './admission.js';
import { ContactCache } from './contact-cache.js';
import type { ContactRules, Found, HandedOver, Observed, Reported } from './contact-rules.js';
import { DeadHosts } from './dead-hosts.js';
import { HeldContacts, type Known } from './held-contacts.js';
import { LocalRegistrations } from './local-registrations.js';
import type { ContactStores, ContactsParts } from './parts.js';
import { hostOf, isHostOrRelay, refusalIfForeign, refusalOfAnnounce, type Sender } from './rights.js';
import { SharedContacts } from './shared-contacts.js';
import { SingleContacts } from './single-contacts.js';

type From = Partial<Pick<Circumstances, 'isWithdrawal' | 'isAnnounced' | 'isFromHost'>> & {
  readonly from?: EncodedContact | undefined;
};

export class Contacts implements ContactStores {
  readonly registrations: LocalRegistrations;
  readonly held: HeldContacts;
  readonly cache: ContactCache;
  readonly deadHosts = new DeadHosts();
  readonly #parts: ContactsParts;
  readonly #single: SingleContacts;
  readonly #shared: SharedContacts;

  constructor(parts: ContactsParts) {
    const { options, self, arbitration } = parts;
    const { runtime } = options;
    const now = () => runtime.now();
    this.#parts = parts;
    this.registrations = new LocalRegistrations(now, wallClock(runtime));
    this.held = new HeldContacts(
      self.contact.key,
      now,
      (a, b) => arbitration.decide(a, b),
      (contact) => arbitration.isOfSeveral(contact),
    );
    this.cache = new ContactCache(now);
    this.#single = new SingleContacts(parts, this);
    this.#shared = new SharedContacts(parts, this);
  }

  // Queries

  /** The node's own contact, or the current contact of an id that is registered here. */
  hosted(id: ContactId): EncodedContact | undefined {
    const own = this.#parts.self.contact;
    if (id === own.id) return own;
    const current = this.registrations.current(id);
    return current && this.staleness(current) === 'ended' ? this.registrations.own(id) : current;
  }

  /** The current contact of an id that is registered here. For a set, the union of the parts of all hosts. */
  registered(id: ContactId): EncodedContact | undefined {
    const known = this.registrations.has(id) ? this.known(id) : undefined;
    return known && this.staleness(known) === 'ended' ? this.registrations.own(id) : known;
  }

  /** The contact of an id that is hosted here or held for another node. */
  exact(id: ContactId): Known | undefined {
    return this.#rulesOf(id).exact(id);
  }

  /** The contact of an id that is hosted, held or cached. */
  known(id: ContactId): EncodedContact | undefined {
    return this.#rulesOf(id).known(id);
  }

  /** The latest known version of the id, even a withdrawn one. A new registration must be newer. */
  latest(id: ContactId): EncodedContact | undefined {
    const known = this.known(id) ?? this.held.tombstones.of(id);
    const listed = this.#parts.extensions?.latest(id);
    return known && listed ? this.#parts.arbitration.decide(listed, known) : (known ?? listed);
  }

  /** How stale the copy is, judged by dead hosts and extensions. `undefined` if it is fresh or a set. */
  staleness(copy: EncodedContact): Staleness | undefined {
    const { extensions, arbitration, self } = this.#parts;
    if (this.isOfDeadHost(copy)) return 'ended';
    if (extensions?.isEmpty !== false) return undefined;
    const staleness = extensions.vet(copy);
    if (staleness === undefined || this.isShared(copy) || arbitration.isOfSeveral(copy)) return undefined;
    if (staleness === 'ended' || !haveSameAddresses(copy, self.contact)) return staleness;
    return this.registrations.own(copy.id)?.equals(copy) ? undefined : 'ended';
  }

  /** Removes an outdated copy from all stores. */
  drop(copy: EncodedContact): void {
    this.held.drop(copy);
    if (this.cache.get(copy.id)?.equals(copy)) this.cache.delete(copy.id);
    const own = this.registrations.own(copy.id);
    if (own && !own.equals(copy) && this.registrations.current(copy.id)?.equals(copy))
      this.registrations.set(own, own, 0);
  }

  /** Whether the contact's only host is dead. A set outlives any one of its hosts. */
  isOfDeadHost(contact: EncodedContact): boolean {
    return this.deadHosts.hasHostOf(contact) && !this.#parts.arbitration.isOfSeveral(contact);
  }

  /** Whether several hosts may have a part in the contact's id, as in a set. */
  isShared(contact: EncodedContact): boolean {
    return this.#shared.isShared(contact);
  }

  /** The contact that a find may return without a lookup. Sets change often, so only a cached set counts. */
  findLocally(id: ContactId): EncodedContact | undefined {
    if (this.#shared.has(id) && this.cache.get(id) === undefined) return undefined;
    const known = this.known(id);
    return known !== undefined && this.isHeldElsewhere(known) ? this.cache.get(id) : known;
  }

  /** Whether we are neither the contact's host nor one of its k holders, so that our copy gets no updates. */
  isHeldElsewhere(contact: EncodedContact): boolean {
    const { id, key } = contact;
    return this.hosted(id) === undefined && this.#parts.routing.isTooFarToHold(key, undefined);
  }

  /** The rival that beats our registration: another host's contact or a tombstone, whichever is newer. */
  displacerOf(own: EncodedContact): EncodedContact | undefined {
    const current = this.registrations.current(own.id);
    const other = current?.equals(own) ? undefined : current;
    const isPart = this.registrations.isPart(own.id);
    const buried = isPart ? this.#shared.tombstone(own) : this.held.tombstones.of(own.id);
    return buried !== undefined && this.isBuriedBy(buried, other ?? own) ? buried : other;
  }

  /** Whether the tombstone blocks `contact`: `withdrawn` equals it, or the arbiter prefers `withdrawn`. */
  isBuriedBy(withdrawn: EncodedContact, contact: EncodedContact): boolean {
    return this.#single.isBuriedBy(withdrawn, contact);
  }

  /** The number of our latest tombstone, if an announced contact is blocked by its own host's withdrawal. */
  markFor(announced: readonly EncodedContact[], from: ContactId): number | undefined {
    const { tombstones } = this.held;
    const isLiftable = (contact: EncodedContact) => {
      if (tombstones.of(contact.id, from) === undefined || contact.parse() instanceof Refusal) return false;
      const withdrawn = this.isShared(contact) ? undefined : tombstones.ownOf(contact, from);
      return withdrawn !== undefined && this.isBuriedBy(withdrawn, contact);
    };
    return tombstones.size > 0 && announced.some(isLiftable) ? tombstones.mark : undefined;
  }

  // Calls of the application. Each returns a Refusal if the contact does not parse.

  register(contact: EncodedContact): Observed | Refusal {
    const { admission, extensions } = this.#parts;
    // Another key may own the id, and the cluster list may be our only record of that.
    const listed =
      admission && !this.registrations.has(contact.id) ? extensions?.find(contact.id) : undefined;
    if (listed !== undefined) this.pinged(listed);
    this.#dropStale(contact);
    return this.#refused(contact) ?? this.#rulesFor(contact).register(contact);
  }

  /** `withdrawal`: the contact for the tombstone. Default: `contact`. */
  unregister(contact: EncodedContact, withdrawal?: EncodedContact): Observed | Refusal {
    return this.#refused(contact) ?? this.#rulesFor(contact).unregister(contact, withdrawal);
  }

  /** Ends the registration `own`, even if a newer contact exists. `withdrawal`: see `unregister`. */
  release(own: EncodedContact, withdrawal?: EncodedContact): Observed | Refusal {
    return this.#refused(own) ?? this.#rulesFor(own).release(own, withdrawal);
  }

  // Contacts from other nodes. Each method returns a Refusal if the contact or its sender is not accepted.

  /** A lookup has found the contact. */
  found(contact: EncodedContact, how: Found): Observed | Refusal {
    this.#dropStale(contact);
    return this.#stopped(contact, how) ?? this.#rulesFor(contact).found(contact, how);
  }

  /** A host answered a ping with the contact of its entity. */
  pinged(contact: EncodedContact): Observed | Refusal {
    return this.#stopped(contact, {}) ?? this.#rulesFor(contact).pinged(contact);
  }

  /** A holder reports its contact for an id that this node announces. */
  reported(contact: EncodedContact, how: Reported): Observed | Refusal {
    return this.#stopped(contact, how) ?? this.#rulesFor(contact).reported(contact, how);
  }

  /** A holder refuses our announce, because it has a tombstone. `contact` is the withdrawn contact. */
  buried(contact: EncodedContact, from?: EncodedContact): Observed | Refusal {
    return this.#stopped(contact, { from, isWithdrawal: true }) ?? this.#rulesFor(contact).buried(contact);
  }

  /** A holder hands over a contact that it held until now. */
  handedOver(contact: EncodedContact, how: HandedOver): Observed | Refusal {
    return this.#stopped(contact, how) ?? this.#rulesFor(contact).handedOver(contact, how);
  }

  /** A node announces an entity that it hosts. */
  announced(contact: EncodedContact, sender: Sender): Observed | Refusal {
    const verdict = this.#judge(contact, { from: sender.from, isAnnounced: true }, sender);
    if (!isVerdict(verdict)) return verdict;
    if (verdict.isEcho) return this.#echoed(contact);
    const refusal = verdict.isVouched ? undefined : refusalOfAnnounce(contact, sender);
    if (refusal === undefined) this.#dropStale(contact);
    return refusal ?? this.#rulesFor(contact).announced(contact, sender);
  }

  /** A node withdraws an entity that it hosted. */
  withdrawn(contact: EncodedContact, sender: Sender): Observed | Refusal {
    const how = { from: sender.from, isAnnounced: true, isWithdrawal: true };
    const verdict = this.#judge(contact, how, sender);
    if (!isVerdict(verdict)) return verdict;
    const { isVouched } = verdict;
    const refusal = isVouched ? undefined : refusalIfForeign(contact, sender);
    return refusal ?? this.#rulesFor(contact).withdrawn(contact, sender, isVouched);
  }

  /** Another node now answers at the address of `node`. Ends the parts of sets that `node` hosted. */
  replaced(node: EncodedContact): void {
    this.held.endHost(hostOf(node, node.id), node.id);
  }

  /** Drops our stale copy of the id, which could beat `arriving`. A signed copy stays to prove the owner. */
  #dropStale(arriving: EncodedContact): void {
    const { extensions, admission } = this.#parts;
    if (extensions?.isEmpty !== false || admission !== undefined) return;
    const copy = this.held.get(arriving.id)?.contact ?? this.cache.get(arriving.id);
    if (copy === undefined || copy.equals(arriving) || this.isShared(copy)) return;
    if (this.staleness(copy) === 'ended') this.drop(copy);
  }

  #rulesOf(id: ContactId): ContactRules {
    return this.#shared.has(id) ? this.#shared : this.#single;
  }

  #rulesFor(contact: EncodedContact): ContactRules {
    return this.#shared.isShared(contact) ? this.#shared : this.#single;
  }

  /** A Refusal if the contact does not parse, our own contact if it has our node id, or else `undefined`. */
  #refused(contact: EncodedContact): Observed | Refusal | undefined {
    const parsed = contact.parse();
    if (parsed instanceof Refusal) return parsed;
    return contact.id === this.#parts.self.contact.id ? this.#keepOwnContact(contact) : undefined;
  }

  /** The result to return for a remote contact that must not be stored. `undefined` if it may be stored. */
  #stopped(contact: EncodedContact, how: From): Observed | Refusal | undefined {
    const verdict = this.#judge(contact, how);
    return isVerdict(verdict) ? undefined : verdict;
  }

  /** Runs the arbiter's admission on a remote contact. `sender`: the node that announces or withdraws it. */
  #judge(contact: EncodedContact, how: From, sender?: Sender): Verdict | Observed | Refusal {
    const refused = this.#refused(contact);
    if (refused !== undefined) return refused;
    const { admission, reports } = this.#parts;
    if (admission === undefined) return NOT_VOUCHED;
    const { from, isWithdrawal = false, isAnnounced = false } = how;
    const known = this.known(contact.id) ?? this.held.tombstones.of(contact.id);
    const isFromHost = sender !== undefined && isHostOrRelay(contact, sender);
    const verdict = admission.ask(contact, { known, isWithdrawal, isAnnounced, isFromHost, from: from?.id });
    if (known === undefined) return verdict;
    if (verdict instanceof Refusal) this.#notAdmitted(verdict, known, contact);
    else if (verdict.isEquivocal)
      reports.happened('equivocation', { incumbent: known.contact, candidate: contact.contact });
    return verdict;
  }

  #notAdmitted({ code }: Refusal, known: EncodedContact, contact: EncodedContact): void {
    // Two keys claim the id, and this node cannot tell which one owns it.
    if (code === 'ID_KEY_MISMATCH') this.#reportConflict(known, contact);
    known.forgetParsed();
  }

  #reportConflict({ contact: incumbent }: EncodedContact, { contact: candidate }: EncodedContact): void {
    this.#parts.reports.happened('conflict', { incumbent, candidate, standing: incumbent });
  }

  /** The result when a node other than the host repeats a held contact. The lifetime is not extended. */
  #echoed({ id }: EncodedContact): Observed {
    const current = this.exact(id)?.contact;
    current?.forgetParsed();
    return { ...(current && { current }), isEcho: true };
  }

  /** The result for a contact with our node id: our own contact stays. A different one is a conflict. */
  #keepOwnContact(contact: EncodedContact): Observed {
    const own = this.#parts.self.contact;
    if (own.equals(contact)) return { current: own };
    this.#reportConflict(own, contact);
    return { current: own, before: own };
  }
}

const NOT_VOUCHED: Verdict = Object.freeze({ isVouched: false });

function isVerdict(outcome: Verdict | Observed | Refusal): outcome is Verdict {
  return 'isVouched' in outcome;
}
