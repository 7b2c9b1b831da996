// Builds a contact from the application's fields, this node's address, and the arbiter's version fields.

import type { Contact, GivenContact } from '../../base/contracts/contact.js';
import { DisgoverError, Refusal } from '../../base/errors.js';
import { type ContactId, contactIdOfBytes, nameIn, parseContactId } from '../../base/id/contact-id.js';
import { idOfName } from '../../base/id/name.js';
import { wallClock } from '../../base/runtime/wall-clock.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import { isSameJson } from '../../base/wire/json.js';
import { checkObject, descriptorsOf, givenId, withId } from '../contact-input.js';
import type { Relays } from '../relay/relays.js';
import type { RegistrarDeps } from './deps.js';

const RANDOM_ID_BYTES = 20;
/** The length of random ids if contacts are signed. Ids of 20 bytes are then reserved for public keys. */
const ADMITTED_ID_BYTES = 24;

/** Options that users put into a contact by mistake, each with the advice for its warning. */
const MISPLACED_OPTIONS = [
  ['ttl', 'pass it as an option, in milliseconds: register(contact, { ttlMs })'],
  ['ttlMs', 'pass it as an option: register(contact, { ttlMs })'],
  ['leaseMs', 'pass it as an option: claim(contact, { leaseMs })'],
  ['check', 'only an agent runs checks: register(contact, { check }) of AgentClient'],
  ['standby', 'only an agent keeps standbys: register(contact, { standby }) of AgentClient'],
] as const;

export class ContactBuilder {
  readonly #deps: RegistrarDeps;
  readonly #relays: Pick<Relays, 'addresses'>;

  constructor(deps: RegistrarDeps, relays: Pick<Relays, 'addresses'>) {
    this.#deps = deps;
    this.#relays = relays;
    for (const detail of deps.options.arbiter.warnings ?? [])
      deps.reports.warn(new DisgoverError('BAD_OPTION', detail));
  }

  /**
   * Validates and encodes the argument of `register`. It adds a missing id and drops the address, so a found
   * contact can be passed in to take over its entity. @throws `ERR_BAD_CONTACT`, `ERR_BAD_ID` and the like.
   */
  read(contact: unknown): EncodedContact {
    const { self, reports } = this.#deps;
    const input = checkObject(contact);
    const id = parseContactId(givenId(input) ?? this.#idFor(nameIn(input)));
    if (id === self.contact.id)
      throw new DisgoverError('BAD_CONTACT', "the id is the node's own: see the option data");
    const given = this.#encodeEntity(id, input);
    for (const [field, advice] of MISPLACED_OPTIONS) {
      if (!Object.hasOwn(input, field) || input[field] === undefined) continue;
      const detail = `the field ${field} of a contact is only stored; ${advice}`;
      reports.warn(new DisgoverError('OPTION_IN_CONTACT', detail));
    }
    return given;
  }

  /** Validates and encodes the argument of `unregister`. @throws as `read`. */
  readWithdrawal(contact: unknown): EncodedContact {
    const given = checkObject(withId(contact));
    if (!Object.hasOwn(given, 'id')) throw new DisgoverError('BAD_CONTACT', 'id is missing');
    return this.fill(this.#encode(descriptorsOf(given)).draft(), undefined);
  }

  /**
   * Completes a contact with the address of this node or of its relays. The `arbiterDefaults` function then adds
   * the fields for the version after `known`, and may mutate `given`.
   * @throws if `arbiterDefaults` throws.
   */
  fill(given: Contact, known: EncodedContact | undefined): EncodedContact {
    const { self } = this.#deps;
    const { addresses } = this.#relays;
    const transport = self.contact.contact.transport ?? (addresses.length > 0 ? addresses : undefined);
    return self.fill(given, transport, known, known && this.#timeOfClaim(known));
  }

  /**
   * Like `fill`, but also handles `{ ...found, data }`. Such a copy still carries the version fields of
   * `known`. They are dropped and filled in again, so that the copy becomes the next version.
   */
  nextOf(known: EncodedContact | undefined, given: EncodedContact): EncodedContact {
    const filled = this.fill(given.draft(), known);
    if (known === undefined) return filled;
    const { id, data, ...fields } = given.contact;
    const names = Object.keys(fields);
    if (names.length === 0 || !haveSameFields(names, given, known) || filled.equals(known)) return filled;
    // Filling a bare id shows which fields the arbiter adds. Drop those, and keep the application's own fields.
    const defaults = this.fill({ id }, known).contact;
    const kept = Object.entries(fields).filter(([name]) => !Object.hasOwn(defaults, name));
    const next = EncodedContact.from({
      id,
      ...(data !== undefined && { data }),
      ...Object.fromEntries(kept),
    });
    const refilled = this.fill(next.draft(), known);
    // Some arbiters do not increment the version. `refilled` is then older than `known`, so use `filled`.
    return this.#deps.arbitration.prefersStored(known, refilled) ? filled : refilled;
  }

  /**
   * Builds the contact for a retry after `rival` has superseded ours. If both have the same data, `nextOf` may
   * increment a version that `given` shares with the rival. If the data differs, a shared version means two
   * concurrent changes. `fill` leaves that version as it is, and the arbiter decides.
   * @throws as `fill`.
   */
  nextAgainst(rival: EncodedContact, given: EncodedContact): EncodedContact {
    return haveSameFields(['data'], given, rival)
      ? this.nextOf(rival, given)
      : this.fill(given.draft(), rival);
  }

  /** The contact to send as withdrawal. `undefined` if the arbiter's defaults throw; replicas then expire. */
  withdrawalOf(own: EncodedContact): EncodedContact | undefined {
    try {
      return this.#deps.self.withdrawalOf(own);
    } catch (error) {
      this.#deps.reports.fault(error);
      return undefined;
    }
  }

  /**
   * The time when we won the claim, if `known` is our signed contact of a claimed id. Updates are signed with
   * that time, because we may have lost the claim without knowing. An update with the current time would then be
   * newer than the next owner's contact, and nodes would refuse that contact.
   */
  #timeOfClaim(known: EncodedContact): number | undefined {
    const { admission, claims, contacts } = this.#deps;
    const { id } = known;
    const isClaimed = claims?.ownerships.isEstablished(id) && known === contacts.registrations.own(id);
    return isClaimed && admission?.appliesTo(id) ? known.stamp : undefined;
  }

  /**
   * Derives an id from the name, or picks a random id. An invalid name only causes a warning, because the
   * application may be using `name` as an ordinary field.
   */
  #idFor(name: string | undefined): ContactId {
    const { options, reports } = this.#deps;
    const id = name === undefined ? undefined : idOfName(name);
    if (id !== undefined) return id;
    if (name !== undefined)
      reports.warn(
        new DisgoverError('NAME_WITHOUT_ID', 'a name must be 1 to 255 bytes of UTF-8: the id is random'),
      );
    const { runtime, arbiterAdmission } = options;
    const length = arbiterAdmission === undefined ? RANDOM_ID_BYTES : ADMITTED_ID_BYTES;
    return contactIdOfBytes(runtime.randomBytes(length));
  }

  #encodeEntity(id: ContactId, input: GivenContact): EncodedContact {
    // Plain objects have a fast path. Anything else is read through its property descriptors.
    const isPlain = Object.getPrototypeOf(input) === Object.prototype;
    const encoded = isPlain && EncodedContact.encodeEntity(id, input);
    if (encoded instanceof EncodedContact) return encoded;
    return this.#encode({ ...descriptorsOf(input), ...descriptorsOf({ id, transport: undefined }) });
  }

  #encode(properties: PropertyDescriptorMap): EncodedContact {
    const { runtime, arbiterDefaults, identity } = this.#deps.options;
    const encoded = EncodedContact.encode(Object.create(Object.prototype, properties));
    if (!(encoded instanceof Refusal)) return encoded;
    // The bad number may be a version of NaN. The arbiter's defaults then throw a more helpful error.
    if (encoded.code === 'BAD_NUMBER')
      arbiterDefaults(Object.create(Object.prototype, properties), {
        now: wallClock(runtime),
        known: undefined,
        identity,
      });
    throw DisgoverError.from(encoded);
  }
}

function haveSameFields(
  fields: readonly string[],
  { contact: a }: EncodedContact,
  { contact: b }: EncodedContact,
): boolean {
  return fields.every((name) => isSameJson(a[name] ?? null, b[name] ?? null));
}
