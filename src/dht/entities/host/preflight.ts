// Checks a new version of a registration before it is stored or published.
//
// Problem: a new version replaces the host's earlier one at once. If holders then refuse it, the id is left without a
// valid contact, and their responses carry only a code. And a full set makes room for a new element by dropping an old
// one, because an arbiter must give the same result in any order of arrival.
//
// So the host itself runs `arbiterAdmission` first, and tries its elements on the set that it has read from the holders.
//
// Invariant: a version that is refused here changes nothing, and its caller is told why. So a grow-only set drops an
// element only if a host did not see it full: it raced with others beyond the set's margin, or reached no holder.
// The holders then tell the element's host (`contacts/grow-only-sets.ts`).

import { arbiterFor } from '../../../base/arbiter/rules.ts';
import { checkContactFields } from '../../../base/contact-fields.ts';
import type { ArbiterFunction, LargeSetRules } from '../../../base/contracts/arbiter.ts';
import type { GivenContact } from '../../../base/contracts/contact.ts';
import { DisgoverError, quote, Refusal } from '../../../base/errors.ts';
import type { ContactId } from '../../../base/id/contact-id.ts';
import { idOfName, quoteEntity } from '../../../base/id/name.ts';
import { limits } from '../../../base/limits.ts';
import { checkWeight } from '../../../base/weight.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import { isSameJson } from '../../../base/wire/json.ts';
import { lacksAddressType } from '../../contact-input.ts';
import { reads } from '../reader/reads.ts';
import { ignoredElementOf } from './contact-match.ts';
import type { RegistrarDeps } from './deps.ts';
import type { Winners } from './winners.ts';

export const LEASED_SET_WRITTEN_BACK =
  "a set with leases is registered as it was found, so other hosts' elements would outlast them: register { name, data } with only this host's elements";

export class Preflight {
  readonly #deps: RegistrarDeps;
  readonly #winners: Pick<Winners, 'readFromHolders'>;

  constructor(deps: RegistrarDeps, winners: Pick<Winners, 'readFromHolders'>) {
    this.#deps = deps;
    this.#winners = winners;
  }

  /** Whether the contact adds to a grow-only set. */
  isAddition(contact: EncodedContact): boolean {
    return this.#deps.contacts.sets.isPart(contact);
  }

  /** Whether the holders' value must be read first. The unions of `compose` drop elements when they are full, as a set does. */
  needsRead(contact: EncodedContact): boolean {
    const { arbitration, options } = this.#deps;
    if (!arbitration.mayMerge(contact.id)) return false;
    const isBounded = arbiterFor(options.arbiter, contact.id).kind === 'mergesFields';
    return this.isAddition(contact) || (isBounded && arbitration.kindOf(contact) === 'merged');
  }

  /** Whether refused elements must not stay registered. At a new holder, they would take the places of older ones. */
  isAlwaysUndone(version: EncodedContact): boolean {
    return (
      this.isAddition(version) && this.#deps.arbitration.largeSets.rulesOf(version)?.custom !== undefined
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

  /** The holders' set, if there is one and they respond. They check its hosts, and so learn whether all have ended. Never rejects. */
  async readSet(id: ContactId): Promise<EncodedContact | undefined> {
    const found = await this.#winners.readFromHolders(id, reads.set);
    return found === 'failed' ? undefined : found?.contact;
  }

  /** Why the version must not be published. `foundSet` is the result of `readSet`. @throws if the arbiter fails on it. */
  refusalOf(version: EncodedContact, foundSet: EncodedContact | undefined): Refusal | undefined {
    const { admission, arbitration, contacts, self } = this.#deps;
    const previous = contacts.registrations.get(version.id);
    const refusal = admission?.refusalOfOwn(version, previous, self.contact.id);
    if (refusal !== undefined) return refusal;
    // One oversized element would keep the whole set from growing.
    const declared = arbiterFor(this.#deps.options.arbiter, version.id).largeSet?.custom;
    const excess =
      declared?.countOf(version.contact) &&
      arbitration.isShared(version) &&
      declared.excessOf(version.contact);
    if (excess) return new Refusal('CONTACT_TOO_LARGE', excess);
    if (arbitration.isLeasedSet(version)) return this.#refusalByListedParts(version, previous);
    if (!this.needsRead(version)) return undefined;
    if (version.isLarge)
      return new Refusal(
        'CONTACT_TOO_LARGE',
        `one call may add ${limits.contactBytes} B or ${limits.jsonKeys} elements: add the others in further calls`,
      );
    const set = contacts.knownSet(version.id, foundSet);
    return set && this.#refusalBySet(set, version);
  }

  /** An object would hide the arrays of all other members. A set's only host may change its form. */
  #refusalByListedParts(part: EncodedContact, previous: EncodedContact | undefined): Refusal | undefined {
    const { arbitration, contacts } = this.#deps;
    const listed = contacts.listed(part.id);
    if (listed === undefined || isSameJson(listed.contact.data, previous?.contact.data)) return undefined;
    const mismatch = arbitration.mismatchOf(listed, part);
    return mismatch === undefined ? undefined : new Refusal('BAD_CONTACT', mismatch);
  }

  #refusalBySet(set: EncodedContact, part: EncodedContact): Refusal | undefined {
    const { arbitration, options } = this.#deps;
    const mismatch = arbitration.mismatchOf(set, part);
    if (mismatch !== undefined) return new Refusal('BAD_CONTACT', mismatch);
    const { result: merged, failure } = arbitration.attempt(part.id, () => arbitration.decide(set, part));
    if (failure !== undefined) throw failure;
    const rules = arbitration.largeSets.rulesOf(set);
    const arbiter = arbiterFor(options.arbiter, part.id);
    if (!this.#hasRoom(set, part, merged))
      return new Refusal(
        'SET_FULL',
        `the set has no room for the new elements: ${remedyFor(set, rules, arbiter)}`,
      );
    if (!this.isAddition(part)) return undefined;
    const paths = rules?.custom?.paths ?? arbiter.fieldPaths ?? ['data'];
    const given = arbitration.decide(undefined, part);
    const ignored = ignoredElementOf(
      given.contact,
      [set.contact, merged.contact],
      paths,
      arbiter.kind === 'gSet',
    );
    if (ignored === undefined) return undefined;
    return new Refusal(
      'SUPERSEDED',
      `${quoteEntity(part.id, part.contact)}: the set ignores ${ignored}, because its arbiter prefers what the set has. Give a value that it prefers, such as a later version or generation, or use another key`,
    );
  }

  /** Whether the set takes all elements of `part`, and keeps its own. */
  #hasRoom(set: EncodedContact, part: EncodedContact, merged: EncodedContact): boolean {
    const { arbitration } = this.#deps;
    if (arbitration.hasNoRoomFor(set, part) || arbitration.hasNoRoomFor(merged, set)) return false;
    return !arbitration.largeSets.rulesOf(merged)?.growsIntoMargin(set.contact, merged.contact);
  }
}

function remedyFor(set: EncodedContact, rules: LargeSetRules | undefined, arbiter: ArbiterFunction): string {
  if (rules === undefined && arbiter.countDropped === undefined)
    return "it stays below 3 KiB unless the node knows where they are. Wrap the arbiter: withSets(arbiter, isSet, { largeSetAt: 'data.<field>' })";
  const excess = rules?.custom?.excessOf(set.contact);
  return excess ? `${excess}, so make it smaller, or check largeSetAt` : 'split it among several names';
}
