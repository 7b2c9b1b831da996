// Checks a new version of a registration before it is stored or published.
//
// Problem: a new version replaces the host's earlier one at once. If holders then refuse it, the id is left without a
// valid contact, and their responses carry only a code. And a full set makes room for a new element by dropping an old
// one, because an arbiter must give the same result in any order of arrival.
//
// So the host itself runs `arbiterAdmission` first, and tries its elements on the set that it has read from the holders.
//
// Invariant: a version that is refused here changes nothing, and its caller is told why. So a set without leases drops an
// element only if a host did not see it full: it raced with others beyond the set's margin, or reached no holder.
// The holders then tell the element's host (`contacts/replicas.ts`).

import { checkContactFields } from '../../../base/contact-fields.js';
import type { GivenContact } from '../../../base/contracts/contact.js';
import { DisgoverError, quote, Refusal } from '../../../base/errors.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { idOfName } from '../../../base/id/name.js';
import { limits } from '../../../base/limits.js';
import { checkWeight } from '../../../base/weight.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { withTransportOf } from '../../arbitration/arbitrate.js';
import { lacksAddressType } from '../../contact-input.js';
import type { RegistrarDeps } from './deps.js';
import type { Winners } from './winners.js';

export const LEASED_SET_WRITTEN_BACK =
  "a set with leases is registered as it was found, so other hosts' elements would outlast them: register { name, data } with only this host's elements";

export class Preflight {
  readonly #deps: RegistrarDeps;
  readonly #winners: Pick<Winners, 'readFromHolders'>;

  constructor(deps: RegistrarDeps, winners: Pick<Winners, 'readFromHolders'>) {
    this.#deps = deps;
    this.#winners = winners;
  }

  /** Whether the contact adds to a set without leases, which must be read first. */
  isAddition(contact: EncodedContact): boolean {
    return this.#deps.arbitration.isGrowOnlySet(contact);
  }

  /** Whether refused elements must not stay registered. At a new holder, they would take the places of older ones. */
  isAlwaysUndone(version: EncodedContact): boolean {
    return (
      this.#deps.arbitration.largeSets.rulesOf(version.id)?.custom !== undefined && this.isAddition(version)
    );
  }

  /** Checks the argument of `register`, of which `input` is the encoded form. @throws `ERR_BAD_CONTACT`, `ERR_OPTION_IN_CONTACT`. */
  checkGiven(given: GivenContact, input: EncodedContact): void {
    checkContactFields(given);
    checkWeight(given);
    // An edited copy of a contact still has its `transport`.
    if (!Object.hasOwn(given, 'transport') || lacksAddressType(given)) return;
    this.#checkNotRenamed(input);
    const { arbitration, options, reports } = this.#deps;
    if (!arbitration.isLeasedSet(input)) return;
    const error = new DisgoverError('BAD_CONTACT', LEASED_SET_WRITTEN_BACK);
    if (options.strict) throw error;
    reports.warn(error);
  }

  #checkNotRenamed(copy: EncodedContact): void {
    const { id, name } = copy.contact;
    if (typeof name !== 'string' || idOfName(name) === id) return;
    const knownName = this.#deps.contacts.bestKnown(id)?.contact.name;
    if (typeof knownName !== 'string' || idOfName(knownName) !== id) return;
    const detail = `a contact with the name ${quote(name)} still has the id of ${quote(knownName)}, and would replace that: leave out id`;
    throw new DisgoverError('BAD_CONTACT', detail);
  }

  /** The holders' set, if there is one and they respond. Never rejects. */
  async readSet(id: ContactId): Promise<EncodedContact | undefined> {
    const found = await this.#winners.readFromHolders(id);
    return found === 'failed' ? undefined : found?.contact;
  }

  /** Why the version must not be published. `foundSet` is the result of `readSet`. */
  refusalOf(version: EncodedContact, foundSet: EncodedContact | undefined): Refusal | undefined {
    const { admission, arbitration, contacts, self } = this.#deps;
    const previous = contacts.registrations.get(version.id);
    const refusal = admission?.refusalOfOwn(version, previous, self.contact.id);
    if (refusal !== undefined) return refusal;
    // One oversized element would keep the whole set from growing.
    const custom = arbitration.largeSets.rulesOf(version.id)?.custom;
    const excess =
      custom?.countOf(version.contact) && arbitration.isSet(version) && custom.excessOf(version.contact);
    if (excess) return new Refusal('CONTACT_TOO_LARGE', excess);
    if (!this.isAddition(version)) return undefined;
    const set = contacts.knownSet(version.id, foundSet);
    const mismatch = set && arbitration.mismatchOf(set, version);
    if (mismatch !== undefined) return new Refusal('BAD_CONTACT', mismatch);
    if (set !== undefined && !this.#hasRoom(set, version)) {
      const remedy = custom?.excessOf(set.contact)
        ? `much of it is outside ${custom.paths}, so check largeSetAt`
        : 'split it among several names';
      return new Refusal('SET_FULL', `the set has no room for the new elements: ${remedy}`);
    }
    if (version.isLarge || (previous !== undefined && !this.#fitsInPart(previous, version)))
      return new Refusal(
        'SET_FULL',
        `this host's elements, with its earlier ones, exceed ${limits.contactBytes} B or ${limits.jsonKeys} elements: add the new ones at another host`,
      );
    return undefined;
  }

  /** A custom merge may lack the host's address, but the registration needs room for it. */
  #fitsInPart(previous: EncodedContact, version: EncodedContact): boolean {
    const part = this.#deps.arbitration.decide(previous, version);
    if (part.isLarge) return false;
    return part.addresses.length > 0 || withTransportOf(part, version) !== part;
  }

  /** Whether the set takes all elements of `part`, and keeps its own. */
  #hasRoom(set: EncodedContact, part: EncodedContact): boolean {
    const { arbitration } = this.#deps;
    if (arbitration.hasNoRoomFor(set, part)) return false;
    const merged = arbitration.decide(set, part);
    if (arbitration.hasNoRoomFor(merged, set)) return false;
    return !arbitration.largeSets.rulesOf(part.id)?.growsIntoMargin(set.contact, merged.contact);
  }
}
