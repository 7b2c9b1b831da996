// A find at a node with extensions: plugins, such as the cluster, that keep their own lists of contacts.
//
// It uses the cache or a search only if no usable contact is listed, if that is only a part of a set, or if the options demand
// a search. If that yields a second contact, the arbiter decides between the two. The list is never enough for a grow-only set,
// because it lacks the elements of departed hosts.

import type { ContactId } from '../../../base/id/contact-id.ts';
import { keyOfId } from '../../../base/id/key.ts';
import { limits } from '../../../base/limits.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import type { Admission } from '../../arbitration/admission.ts';
import type { Quarantine } from '../../kademlia/liveness/quarantine.ts';
import { isIncompleteLookup } from '../../kademlia/lookup/lookup-runner.ts';
import { type Copy, unconfirmedCopy, unlessGivenUp } from '../contacts/copy.ts';
import type { Finder } from './find.ts';
import type { Lease } from './lease.ts';
import type { ReadOptions } from './reads.ts';
import type { SearchDeps } from './search.ts';

export interface ListedFindsDeps
  extends Pick<SearchDeps, 'options' | 'contacts' | 'arbitration' | 'extensions' | 'routing'> {
  readonly admission?: Pick<Admission, 'appliesTo'> | undefined;
  /** Contacts that the application has reported as unreachable. */
  readonly unreachable: Quarantine;
}

export class ListedFinds {
  readonly #deps: ListedFindsDeps;
  readonly #finder: Pick<Finder, 'findCopy'>;
  // For a found set, its latest merge with the cluster's list. An entry is garbage-collected with the found set.
  readonly #listedSets = new WeakMap<EncodedContact, { listed: EncodedContact; merged: EncodedContact }>();

  constructor(deps: ListedFindsDeps, finder: Pick<Finder, 'findCopy'>) {
    this.#deps = deps;
    this.#finder = finder;
  }

  async find(id: ContactId, options: ReadOptions): Promise<EncodedContact | undefined> {
    options.signal?.throwIfAborted();
    const { fresh = false, agree = 1 } = options;
    if (this.#ignoresExtensionsAsHost(id, options))
      return unlessGivenUp(await this.#finder.findCopy(id, options))?.contact;

    const mustSearch = fresh || agree > 1;
    const listedContact = mustSearch ? undefined : this.#listedContact(id);
    if (listedContact !== undefined && !this.#isPartOfSet(listedContact))
      return this.#arbitrateWithListed(listedContact, this.#copyThatBeatsOurs(id));

    let lease: Lease | undefined;
    const onLease = options.onLease && ((given: Lease) => (lease = given));
    const foundCopy = await this.#findBesideList(id, { ...options, onLease }).catch((error) => {
      if (agree === 1 && this.#canFallBackOnList(id, error)) return undefined;
      const heldSet = !mustSearch && isIncompleteLookup(error) && this.#heldSet(id);
      if (heldSet) return heldSet;
      throw error;
    });
    const result = this.#arbitrateWithListed(this.#listedContact(id), unlessGivenUp(foundCopy));
    if (lease !== undefined) {
      // The list may lag behind the holders, and nobody sends a notice when it catches up.
      if (result !== undefined && !foundCopy?.contact.equals(result)) lease.isCovered = false;
      options.onLease?.(lease);
    }
    return result;
  }

  #isPartOfSet(listedContact: EncodedContact | undefined): boolean {
    const { contacts, extensions } = this.#deps;
    return listedContact !== undefined && extensions.areVetted && contacts.mayLackElements(listedContact);
  }

  /**
   * Like `findCopy`, but a set that the cluster lists is hidden neither by a cached "not found", nor by `alive` while its
   * hosts restart. The caller would otherwise get only the listed elements.
   */
  async #findBesideList(id: ContactId, options: ReadOptions): Promise<Copy | undefined> {
    const { runtime } = this.#deps.options;
    const endsAt = runtime.now() + (options.timeoutMs ?? limits.lookupMs);
    const copy = await this.#finder.findCopy(id, options);
    if (copy !== undefined || !this.#isPartOfSet(this.#listedContact(id))) return copy;
    const timeoutMs = Math.max(1, Math.ceil(endsAt - runtime.now()));
    return this.#finder.findCopy(id, {
      ...options,
      fresh: true,
      alive: false,
      isWatched: false,
      onLease: undefined,
      timeoutMs,
    });
  }

  /** This node's own copy of a listed set, if it is a holder and so has all elements. */
  #heldSet(id: ContactId): Copy | undefined {
    const { contacts, routing } = this.#deps;
    if (routing.isTooFarToHold(keyOfId(id)) || !this.#isPartOfSet(this.#listedContact(id))) return undefined;
    const held = contacts.held.hasId(id) ? contacts.values.arbitrate(contacts.copiesOf(id)) : undefined;
    // A node that is cut off may only seem to be a holder, because it has lost the closer nodes.
    return contacts.sets.complete(id, held, []);
  }

  /**
   * Merges the list's part of a set into a found or cached version. The result is kept with that version, which saves
   * merging at each find.
   */
  #addListedElements(listed: EncodedContact, found: EncodedContact): EncodedContact {
    const last = this.#listedSets.get(found);
    if (last?.listed.equals(listed)) return last.merged;
    const merged = this.#deps.arbitration.decide(listed, last?.merged ?? found);
    for (const version of [found, merged]) this.#listedSets.set(version, { listed, merged });
    return this.#rememberIfSet(merged);
  }

  /** A row of the list may have elements that no holder has received. Later finds must not lack them. */
  #rememberIfSet(result: EncodedContact): EncodedContact {
    const { arbitration, contacts } = this.#deps;
    if (arbitration.isGrowOnlySet(result)) contacts.sets.addToCached(result);
    return result;
  }

  /** Whether to skip the contacts that extensions (plugins) list for the id, because this node hosts it. */
  #ignoresExtensionsAsHost(id: ContactId, { fresh }: ReadOptions): boolean {
    const { contacts, arbitration, extensions } = this.#deps;
    if (fresh) return false;
    // Some extensions, such as the cluster, check the contacts that they list (`areVetted`). Those are never
    // skipped.
    if (extensions.areVetted) return false;
    const hostedContact = contacts.hostedContact(id);
    if (hostedContact === undefined) return false;
    // In a set, our own contact is only one part. The extensions may list other hosts' parts, so they are not
    // skipped.
    return !arbitration.isLeasedSet(hostedContact);
  }

  /**
   * The copy that the arbiter has chosen over this node's own registration, unless it is stale or reported as
   * unreachable. The cluster's list, or that of another extension, may lack this copy.
   */
  #copyThatBeatsOurs(id: ContactId): Copy | undefined {
    const { registrations, screening } = this.#deps.contacts;
    const copy = registrations.rival(id);
    if (copy === undefined || screening.staleness(copy) !== undefined) return undefined;
    return this.#isReportedUnreachable(copy.contact) ? undefined : copy;
  }

  /**
   * Whether the search failed for lack of responses, but the cluster's list has a contact to return instead. That
   * can happen while the host restarts. A listed set is no substitute, because it has only the members' parts.
   */
  #canFallBackOnList(id: ContactId, searchError: unknown): boolean {
    if (!isIncompleteLookup(searchError) || !this.#deps.extensions.areVetted) return false;
    const listedContact = this.#listedContact(id);
    return listedContact !== undefined && this.#deps.arbitration.kindOf(listedContact) === 'single';
  }

  /** Chooses between an extension's contact and a copy from the network. An unresponsive host's copy loses, unless it is a set. */
  #arbitrateWithListed(
    listedContact: EncodedContact | undefined,
    copy: Copy | undefined,
  ): EncodedContact | undefined {
    if (copy === undefined) return listedContact && this.#rememberIfSet(listedContact);
    if (listedContact === undefined) return this.#listedSets.get(copy.contact)?.merged ?? copy.contact;
    const { arbitration, contacts } = this.#deps;
    const isSet = contacts.values.isSet(copy);
    if (isSet && this.#isPartOfSet(listedContact))
      return this.#addListedElements(listedContact, copy.contact);
    const withListedParts = contacts.values.isLeasedSet(copy) ? contacts.withListedHosts(copy) : undefined;
    if (withListedParts !== undefined) return withListedParts;
    const isIgnored = copy.silent === 'host' && !isSet;
    return isIgnored ? listedContact : arbitration.decide(listedContact, copy.contact);
  }

  /** The contact that an extension, such as the cluster, lists for the id. `undefined` if none is usable. */
  #listedContact(id: ContactId): EncodedContact | undefined {
    const { contacts, extensions, admission } = this.#deps;
    const contact = extensions.find(id);
    if (contact === undefined || this.#isReportedUnreachable(contact)) return undefined;
    if (extensions.areVetted) return contact;
    // Nothing has checked this contact yet, so apply the `arbiterAdmission` option, as for a peer's contact.
    const refusal = admission?.appliesTo(id) ? contacts.admitAndRemember(contact) : undefined;
    if (refusal !== undefined) return undefined;
    return contacts.screening.staleness(unconfirmedCopy(contact, 0)) === 'ended' ? undefined : contact;
  }

  #isReportedUnreachable(contact: EncodedContact): boolean {
    return this.#deps.unreachable.hasContact(contact, this.#deps.options.runtime.now());
  }
}
