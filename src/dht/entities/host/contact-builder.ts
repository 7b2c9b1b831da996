// Builds a contact from the application's fields, this node's address, and the arbiter's version fields.

import { checkContactFields } from '../../../base/contact-fields.ts';
import type { Contact, GivenContact } from '../../../base/contracts/contact.ts';
import { DisgoverError, quote, Refusal } from '../../../base/errors.ts';
import { type ContactId, contactIdOfBytes, nameIn, parseContactId } from '../../../base/id/contact-id.ts';
import { idOfName, looksLikeName, quoteId } from '../../../base/id/name.ts';
import { limits } from '../../../base/limits.ts';
import { wallClock } from '../../../base/runtime/wall-clock.ts';
import { haveSameAddresses } from '../../../base/wire/addresses.ts';
import { EncodedContact } from '../../../base/wire/contact-codec.ts';
import { checkObject, descriptorsOf, givenId, lacksAddressType, withId } from '../../contact-input.ts';
import { contains, differsOnlyInDefaults, isSame } from './contact-match.ts';
import type { RegistrarDeps } from './deps.ts';
import { LEASED_SET_WRITTEN_BACK } from './preflight.ts';
import type { Relays } from './relays.ts';

const RANDOM_ID_BYTES = 20;
/** Signed contacts reserve 20-byte ids for those derived from public keys, so random ids need another length. */
const SIGNED_RANDOM_ID_BYTES = 24;

/** How much longer the address of a later relay may be. */
const ADDRESS_GROWTH_BYTES = 16;

/** The fields that a contact with a random id is expected to have. Any other may be a misspelled `name` or `id`. */
const FIELDS_WITHOUT_ID = ['id', 'data', 'transport', 'service', 'vectorClock'];

const FIELDS_WITHOUT_VERSION = ['name', 'service'];

const DROPPED_UPDATE =
  "register has not applied an update, because the arbiter prefers this node's earlier contact: " +
  "leave out any old version, give the node the arbiter's arbiterDefaults if it has one, or unregister(id) first, as for a lower rank";

export class ContactBuilder {
  readonly #deps: RegistrarDeps;
  readonly #relays: Pick<Relays, 'addresses'>;

  constructor(deps: RegistrarDeps, relays: Pick<Relays, 'addresses'>) {
    this.#deps = deps;
    this.#relays = relays;
  }

  /**
   * Validates and encodes the argument of `register`, and gives it an id if it has none. Drops `transport`, so
   * that a contact returned by `find` can be registered at this node's address.
   * @throws `ERR_BAD_CONTACT`, `ERR_BAD_ID` and the like.
   */
  read(contact: unknown): EncodedContact {
    const { self } = this.#deps;
    const input = checkObject(contact);
    const id = parseContactId(givenId(input) ?? this.#idFor(input));
    if (id === self.contact.id)
      throw new DisgoverError('BAD_CONTACT', "the id is the node's own: see the option data");
    const encoded = this.#encodeWithoutAddress(id, this.#ownPartOf(id, input));
    if (givenId(input) === id && looksLikeName(id)) {
      const detail = `the id "${id}" looks like a name, but find({ name }) will miss it: register { name: "${id}" }`;
      this.#deps.reports.warn(new DisgoverError('BAD_ID', detail));
    }
    return encoded;
  }

  /** Whether the id looks like one that `read` picks in a group with signed contacts. */
  hasRandomSignedId(input: EncodedContact): boolean {
    return input.idBytes.length === SIGNED_RANDOM_ID_BYTES && nameIn(input.contact) === undefined;
  }

  /** Validates and encodes the argument of `unregister`. @throws as `read`. */
  readWithdrawal(contact: unknown): EncodedContact {
    const input = checkObject(withId(contact));
    if (!Object.hasOwn(input, 'id')) throw new DisgoverError('BAD_CONTACT', 'id is missing');
    // An address without a type cannot come from a node. `register` ignores it, so it tells no versions apart.
    const ignored = lacksAddressType(input) ? descriptorsOf({ transport: undefined }) : {};
    const properties = { ...descriptorsOf(input), ...ignored };
    const largeSet = this.#largeSetIn(properties);
    return largeSet ? this.#deps.arbitration.largeSets.abridge(largeSet) : this.#encode(properties);
  }

  #largeSetIn(properties: PropertyDescriptorMap): EncodedContact | undefined {
    const { largeSets } = this.#deps.arbitration;
    const id: unknown = properties.id?.value;
    if (typeof id !== 'string' || !largeSets.mayBeLarge(id)) return undefined;
    return largeSets.recognize(Object.create(Object.prototype, properties));
  }

  /**
   * An application may register a set that it has found, with or without changes. If that is too large for one host, the
   * elements of the other hosts are left out. A contact counts as found if it has a `transport`, which the merge of a
   * custom arbiter may lack.
   * @throws `ERR_BAD_CONTACT` for such a merge with leases.
   */
  #ownPartOf(id: ContactId, input: GivenContact): GivenContact {
    const { arbitration, contacts } = this.#deps;
    if (!arbitration.largeSets.mayBeLarge(id)) return input;
    const found = this.#largeSetIn({ ...descriptorsOf(input), ...descriptorsOf({ id }) });
    const rules = found && arbitration.largeSets.rulesOf(found);
    if (found === undefined || rules === undefined || !(rules.custom || Object.hasOwn(input, 'transport')))
      return input;
    const known = contacts.knownSet(id, contacts.cache.incumbent(id)?.contact);
    if (known === undefined) return input;
    const own = contacts.registrations.get(id)?.contact;
    const withoutKnown = rules.ownPartOf(found.contact, known.contact, own);
    if (!arbitration.isLeasedSet(found)) return withoutKnown;
    // `Preflight.checkGiven` reports the mistake, but recognises it only by the transport.
    if (!Object.hasOwn(input, 'transport')) throw new DisgoverError('BAD_CONTACT', LEASED_SET_WRITTEN_BACK);
    // With leases, another host may be our own predecessor, whose elements will expire. So if there is room, an element is
    // left out only if it is the very object that `find` has returned.
    const copied = rules.ownPartOf(known.contact, withoutFoundObjects(input) as Contact, undefined);
    const part = rules.ownPartOf(found.contact, copied, own);
    return arbitration.largeSets.recognize(part) ? withoutKnown : part;
  }

  /**
   * The version that `unregister(input)` shows to the arbiter. The arbiter's defaults make a first version of a contact
   * that has none. But a registration that follows an ended one has a later version, without ever being updated. So a
   * contact that equals our registration, apart from what the node fills in, stands for it.
   */
  versionToEnd(input: EncodedContact): EncodedContact {
    const { contacts } = this.#deps;
    const filled = this.fill(input.draft(), undefined);
    const registration = contacts.registrations.get(input.id);
    if (registration === undefined || !contacts.hasNewerRegistration(filled)) return filled;
    return this.#standsFor(input, filled, registration) ? registration : filled;
  }

  #standsFor(input: EncodedContact, filled: EncodedContact, registration: EncodedContact): boolean {
    const { arbitration, contacts } = this.#deps;
    // A contact to which we had nothing to add may be another host's. Otherwise we ignore its address, as `register` does.
    if (input.equals(filled) && !haveSameAddresses(input, registration)) return false;
    // What we have registered of a merge also has the elements of our earlier calls.
    const whole = contacts.sets.hosted(input.id)?.contact ?? registration;
    const isAddition =
      input.contact.data !== undefined &&
      arbitration.kindOf(filled) !== 'single' &&
      !arbitration.isLeasedSet(filled) &&
      contains(whole.contact.data, filled.contact.data);
    // `withId` has replaced the name with the id.
    const ignored = { transport: null, name: null, ...(isAddition && { data: null }) };
    return differsOnlyInDefaults(
      { data: {}, ...input.contact, ...ignored },
      { ...filled.contact, ...ignored },
      { ...registration.contact, ...ignored },
    );
  }

  /**
   * Adds the fields that the application leaves out: our address (or those of our relays), and the arbiter's
   * fields for the version after `previousVersion`. May mutate `input`. `isRenewal`: the application has changed nothing.
   * @throws if the arbiter's `defaults` function throws.
   */
  fill(input: Contact, previousVersion: EncodedContact | undefined, isRenewal = false): EncodedContact {
    const { self } = this.#deps;
    const { addresses } = this.#relays;
    const transport = self.contact.contact.transport ?? (addresses.length > 0 ? addresses : undefined);
    const signingTime = previousVersion && this.#keptTimestamp(previousVersion, isRenewal);
    return self.completeContact(input, transport, previousVersion, signingTime);
  }

  /** In a small group, a client-only node has fewer relays than it will have later. @throws `ERR_CONTACT_TOO_LARGE`. */
  checkRoomForRelays(version: EncodedContact): void {
    const sizes = this.#relays.addresses.map((address) => JSON.stringify(address).length);
    if (sizes.length === 0) return;
    const room = limits.relays * (Math.max(...sizes) + ADDRESS_GROWTH_BYTES);
    const size = version.bytes.length - sizes.reduce((sum, one) => sum + one) + room;
    if (size <= limits.contactBytes) return;
    const detail = `${size} B with the addresses of ${limits.relays} relays, and a contact may have ${limits.contactBytes} B`;
    throw new DisgoverError('CONTACT_TOO_LARGE', detail);
  }

  /** Builds the version of the application's contact that follows `previousVersion`. */
  nextOf(previousVersion: EncodedContact | undefined, input: EncodedContact): EncodedContact {
    const asWritten = this.fill(input.draft(), previousVersion);
    if (previousVersion === undefined) return asWritten;
    if (!hasMetadataCopiedFrom(previousVersion, input) || asWritten.equals(previousVersion)) return asWritten;
    // The application has passed an edited copy, such as `{ ...found, data }`, which still has the old version. So
    // we remove the arbiter's fields, and let the arbiter fill them in again.
    const withNewVersion = this.fill(this.#withoutArbiterFields(input, previousVersion), previousVersion);
    // An arbiter that does not increment versions may have filled in a lower one. Then keep the copied version.
    return this.#deps.arbitration.prefersStored(previousVersion, withNewVersion) ? asWritten : withNewVersion;
  }

  /** Like `nextOf`, and also follows our registration. That may have a later version than a rival that wins by its rank. */
  nextOfAll(latest: EncodedContact | undefined, input: EncodedContact): EncodedContact {
    const { arbitration, contacts } = this.#deps;
    const version = this.nextOf(latest, input);
    const own = contacts.registrations.get(input.id);
    if (own === undefined || latest?.equals(own) || arbitration.isShared(version)) return version;
    const afterOwn = this.fill(input.draft(), own);
    return arbitration.prefersStored(afterOwn, version) ? afterOwn : version;
  }

  /**
   * Gives an edited copy of `original` the version after `latest`. Returns `undefined` if the copy must keep its
   * version: the application has set it, or the latest version is not our own. `nextOf` then applies.
   */
  nextOfCopy(original: Contact, input: EncodedContact, latest: EncodedContact): EncodedContact | undefined {
    const { contacts, arbitration } = this.#deps;
    const { id } = input;
    const registration = contacts.registrations.get(id);
    if (original.id !== id || registration === undefined || hasMetadataCopiedFrom(latest, input))
      return undefined;
    if (!haveSameAddresses(latest, registration) || contacts.hasNewerVersion(registration)) return undefined;
    const unversioned = this.#withoutArbiterFields(input, latest);
    const versionFields = Object.keys(input.contact).filter((name) => !Object.hasOwn(unversioned, name));
    if (versionFields.length === 0 || !haveSameFields(versionFields, input, EncodedContact.from(original)))
      return undefined;
    const next = this.fill(unversioned, latest);
    return arbitration.prefersStored(latest, next) ? undefined : next;
  }

  /**
   * Another host's contact, with the version that it would have got if that host had known `previous`. Returns `undefined`
   * if the arbiter's defaults throw.
   */
  asSuccessor(contact: EncodedContact, previous: EncodedContact): EncodedContact | undefined {
    try {
      return this.fill(this.#withoutArbiterFields(contact, previous), previous);
    } catch {
      return undefined;
    }
  }

  /** Whether `version` has a field of the arbiter with the value that the application has given in `input`. */
  hasGivenVersion(version: EncodedContact, input: EncodedContact): boolean {
    const isGiven = (name: string) =>
      !FIELDS_WITHOUT_VERSION.includes(name) && haveSameFields([name], input, version);
    const given = metadataNamesOf(input).filter(isGiven);
    if (given.length === 0) return false;
    try {
      const applicationFields = this.#withoutArbiterFields(input, version);
      return given.some((name) => !Object.hasOwn(applicationFields, name));
    } catch {
      return true; // The arbiter's defaults need one of the given fields.
    }
  }

  /** Warns if we have just registered `update`, but the arbiter has kept the content of our `previous` registration. */
  warnIfDropped(update: EncodedContact, previous: EncodedContact): void {
    const { contacts, reports } = this.#deps;
    if (this.#isDropped(update, previous, contacts.registrations.get(update.id)))
      reports.warn(new DisgoverError('SUPERSEDED', DROPPED_UPDATE));
  }

  /** The same check before `update` is registered. @throws `ERR_SUPERSEDED`, `ERR_SET_FULL`; as `decideOrThrow`. */
  throwIfDropped(update: EncodedContact, previous: EncodedContact): void {
    const { arbitration } = this.#deps;
    if (arbitration.isLeasedSet(update) || arbitration.isLeasedSet(previous)) return;
    const result = arbitration.decideOrThrow(previous, update);
    if (result !== update && arbitration.hasNoRoomFor(result, update))
      throw new DisgoverError('SET_FULL', "this host's earlier elements leave no room for the new ones");
    if (this.#isDropped(update, previous, result))
      throw new DisgoverError('SUPERSEDED', `${quoteId(update.id)}: ${DROPPED_UPDATE}`);
  }

  #isDropped(update: EncodedContact, previous: EncodedContact, result: EncodedContact | undefined): boolean {
    const { contacts, arbitration } = this.#deps;
    if (result === undefined || result.equals(update)) return false;
    if (!arbitration.isShared(update)) return result.equals(previous);
    // A full set has its own warning.
    if (contains(result.contact.data, update.contact.data) || arbitration.hasNoRoomFor(result, update))
      return false;
    const isOldVersion =
      !haveSameFields(metadataNamesOf(update), update, result) && contacts.hasNewerRegistration(update);
    return isOldVersion || haveSameFields(['data'], result, previous);
  }

  #withoutArbiterFields(input: EncodedContact, previousVersion: EncodedContact): Contact {
    const { id, data, ...metadata } = input.contact;
    // To learn which fields the arbiter adds, let it complete a contact that has only an id.
    const arbiterFields = this.fill({ id }, previousVersion).contact;
    const applicationFields = Object.entries(metadata).filter(
      ([name]) => !Object.hasOwn(arbiterFields, name),
    );
    const idAndData = data === undefined ? { id } : { id, data };
    return EncodedContact.from({ ...idAndData, ...Object.fromEntries(applicationFields) }).draft();
  }

  /**
   * Builds the contact for a retry after `winner` has superseded ours.
   * @throws if the arbiter's defaults throw.
   */
  nextAgainst(winner: EncodedContact, input: EncodedContact): EncodedContact {
    if (haveSameFields(['data'], input, winner)) return this.nextOf(winner, input);
    // Our data differs from the winner's. If the application has given the same version as the winner has, the two
    // are concurrent changes, and the arbiter must choose. So we avoid `nextOf`, which would raise our version.
    return this.fill(input.draft(), winner);
  }

  hasLeases(contact: EncodedContact): boolean {
    return this.#deps.arbitration.isLeasedSet(contact);
  }

  /** Builds the retry of a part, if the fields beside its elements have lost to another host's, and a later version wins. */
  nextInSet(input: EncodedContact): EncodedContact | undefined {
    const { arbitration, contacts } = this.#deps;
    const set = contacts.registeredValue(input.id);
    if (set === undefined || contains(set.contact, input.contact)) return undefined;
    const next = this.nextAgainst(set, input);
    if (contacts.registrations.get(input.id)?.equals(next)) return undefined;
    return contains(arbitration.decide(set, next).contact, input.contact) ? next : undefined;
  }

  /**
   * Builds the withdrawal of our contact. Returns `undefined` if the arbiter throws. The replicas are then left to
   * expire.
   */
  withdrawalOf(ourContact: EncodedContact): EncodedContact | undefined {
    try {
      return this.#deps.self.withdrawalOf(ourContact);
    } catch (error) {
      this.#deps.reports.fault(error);
      return undefined;
    }
  }

  /**
   * A renewal, and an update of a claimed contact, are signed with the timestamp of the registration. Returns that, or
   * `undefined` if the version is neither, or is not signed.
   */
  #keptTimestamp(previousVersion: EncodedContact, isRenewal: boolean): number | undefined {
    const { admission, claimHooks, contacts } = this.#deps;
    const { id } = previousVersion;
    if (!isRenewal && !claimHooks?.ownerships?.isEstablished(id)) return undefined;
    if (previousVersion !== contacts.registrations.get(id)) return undefined;
    // Another host may have taken over unnoticed. Among signed contacts the latest wins, so a version that is signed
    // with the current time would supersede that host's contact.
    const mayBeSigned = admission?.appliesTo(id);
    return mayBeSigned ? previousVersion.stamp : undefined;
  }

  /** Derives an id from the name, or picks a random id. @throws `ERR_NAME_WITHOUT_ID` for an invalid or misspelled name. */
  #idFor(input: GivenContact): ContactId {
    const name = nameIn(input);
    const id = name === undefined ? undefined : idOfName(name);
    if (id !== undefined) return id;
    const mistake = whyNoName(input);
    if (mistake === undefined) return this.#randomId();
    // A misplaced option has a better message.
    checkContactFields(input);
    throw new DisgoverError('NAME_WITHOUT_ID', mistake);
  }

  #randomId(): ContactId {
    const { runtime, arbiterAdmission } = this.#deps.options;
    const length = arbiterAdmission === undefined ? RANDOM_ID_BYTES : SIGNED_RANDOM_ID_BYTES;
    return contactIdOfBytes(runtime.randomBytes(length));
  }

  #encodeWithoutAddress(id: ContactId, input: GivenContact): EncodedContact {
    // Plain objects have a fast path. Anything else is read through its property descriptors.
    if (Object.getPrototypeOf(input) === Object.prototype) {
      const encoded = EncodedContact.encodeEntity(id, input);
      if (encoded instanceof EncodedContact) return encoded;
    }
    return this.#encode({ ...descriptorsOf(input), ...descriptorsOf({ id, transport: undefined }) });
  }

  #encode(properties: PropertyDescriptorMap): EncodedContact {
    const { runtime, arbiterDefaults, identity } = this.#deps.options;
    const encoded = EncodedContact.encode(Object.create(Object.prototype, properties));
    if (!(encoded instanceof Refusal)) return encoded;
    // `arbiterDefaults` throws a more helpful error than ours if the invalid number is the contact's version, or if
    // the contact is a whole set. So we call it first, only to let it throw.
    if (encoded.code === 'BAD_NUMBER' || this.#largeSetIn(properties) !== undefined)
      arbiterDefaults(Object.create(Object.prototype, properties), {
        now: wallClock(runtime),
        known: undefined,
        identity,
      });
    throw DisgoverError.from(encoded);
  }
}

/** Why a contact that gets a random id seems to be meant to have a name, if it does. */
function whyNoName(input: GivenContact): string | undefined {
  if (Object.hasOwn(input, 'name'))
    return `a name must be ${nameIn(input) === undefined ? 'a string' : '1 to 255 bytes of UTF-8'}`;
  const unknown = Object.keys(input).find((field) => !FIELDS_WITHOUT_ID.includes(field));
  return (
    unknown &&
    `a contact has the field ${quote(unknown)}, but no name or id (give it one, or move the field into data)`
  );
}

/** A copy of a JSON value without its frozen objects, as which a node returns all its results. */
function withoutFoundObjects(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value)
    .filter(([, inner]) => (Object(inner) === inner ? !Object.isFrozen(inner) : inner !== undefined))
    .map(([key, inner]) => [key, withoutFoundObjects(inner)]);
  return Array.isArray(value) ? entries.map(([, item]) => item) : Object.fromEntries(entries);
}

/** Whether `input` has fields besides its id and data, and all of them have the same values in `original`. */
function hasMetadataCopiedFrom(original: EncodedContact, input: EncodedContact): boolean {
  const metadataNames = metadataNamesOf(input);
  return metadataNames.length > 0 && haveSameFields(metadataNames, input, original);
}

function metadataNamesOf({ contact }: EncodedContact): string[] {
  return Object.keys(contact).filter((name) => name !== 'id' && name !== 'data');
}

function haveSameFields(
  fields: readonly string[],
  { contact: a }: EncodedContact,
  { contact: b }: EncodedContact,
): boolean {
  return fields.every((name) => isSame(a[name], b[name]));
}
