// Contacts as they are registered: what the application wrote, with the address of this node and the arbiter's fields.

import type { Contact, GivenContact } from '../../base/contracts/contact.js';
import { DisgoverError, Refusal } from '../../base/errors.js';
import { type ContactId, contactIdOfBytes, nameIn, parseContactId } from '../../base/id/contact-id.js';
import { idOfName } from '../../base/id/name.js';
import { wallClock } from '../../base/runtime/wall-clock.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import { canonicalJson } from '../../base/wire/json.js';
import { checkObject, descriptorsOf, givenId, withId } from '../contact-input.js';
import type { Relays } from '../relay/relays.js';
import type { RegistrarParts } from './registrar.js';

const FILLED_ID_BYTES = 20;
/** Where contacts are admitted by their signatures, an id of 20 bytes is that of a key. */
const ADMITTED_ID_BYTES = 24;

/** Options that have no effect inside a contact, and where they have one. */
const OPTIONS = [
  ['ttl', 'pass it as an option, in milliseconds: register(contact, { ttlMs })'],
  ['ttlMs', 'pass it as an option: register(contact, { ttlMs })'],
  ['check', 'only an agent runs checks: register(contact, { check }) of AgentClient'],
  ['standby', 'only an agent keeps standbys: register(contact, { standby }) of AgentClient'],
] as const;

export class ContactBuilder {
  readonly #parts: RegistrarParts;
  readonly #relays: Pick<Relays, 'addresses'>;

  constructor(parts: RegistrarParts, relays: Pick<Relays, 'addresses'>) {
    this.#parts = parts;
    this.#relays = relays;
  }

  /**
   * What the application registers, as it wrote it: with an id, and without an address. A found contact may be passed in to take over its
   * entity. @throws DisgoverError `ERR_BAD_CONTACT`, `ERR_BAD_ID`, and the other codes of contacts.
   */
  read(contact: unknown): EncodedContact {
    const { self, reports } = this.#parts;
    const input = checkObject(contact);
    const id = parseContactId(givenId(input) ?? this.#idFor(nameIn(input)));
    if (id === self.contact.id)
      throw new DisgoverError('BAD_CONTACT', "the id is the node's own: see the option data");
    const given = this.#encodeEntity(id, input);
    for (const [field, advice] of OPTIONS) {
      if (!Object.hasOwn(input, field) || input[field] === undefined) continue;
      const detail = `the field ${field} of a contact is only stored; ${advice}`;
      reports.warn(new DisgoverError('OPTION_IN_CONTACT', detail));
    }
    return given;
  }

  /** What the application unregisters. @throws as `read`. */
  readEnded(contact: unknown): EncodedContact {
    const given = checkObject(withId(contact));
    if (!Object.hasOwn(given, 'id')) throw new DisgoverError('BAD_CONTACT', 'id is missing');
    return this.fill(this.#encode(descriptorsOf(given)).draft(), undefined);
  }

  /**
   * The contact with the arbiter's fields, so that it follows `known`, and with the address where it can be asked for: that of this node, or
   * those of its relays. `given` may be changed. @throws what the arbiter's defaults throw.
   */
  fill(given: Contact, known: EncodedContact | undefined): EncodedContact {
    const { self } = this.#parts;
    const { addresses } = this.#relays;
    const transport = self.contact.contact.transport ?? (addresses.length > 0 ? addresses : undefined);
    return self.fill(given, transport, known);
  }

  /**
   * As `fill`. A contact that was found or registered before, `{ ...found, data }`, carries the arbiter's fields of its version. Registered
   * again it is the next version: then without the fields that the arbiter's defaults fill in.
   */
  nextOf(known: EncodedContact | undefined, given: EncodedContact): EncodedContact {
    const filled = this.fill(given.draft(), known);
    if (known === undefined) return filled;
    const { id, data, ...fields } = given.contact;
    const names = Object.keys(fields);
    if (names.length === 0 || !haveSame(names, given, known) || filled.equals(known)) return filled;
    const defaults = this.fill({ id }, known).contact;
    const kept = Object.entries(fields).filter(([name]) => !Object.hasOwn(defaults, name));
    const next = EncodedContact.from({
      id,
      ...(data !== undefined && { data }),
      ...Object.fromEntries(kept),
    });
    return this.fill(next.draft(), known);
  }

  /**
   * What is registered after `against` was found to stand in its way. Other data at the same version is a concurrent change, between which
   * the arbiter decides. @throws as `fill`.
   */
  nextAgainst(against: EncodedContact, given: EncodedContact): EncodedContact {
    return haveSame(['data'], given, against)
      ? this.nextOf(against, given)
      : this.fill(given.draft(), against);
  }

  /** What holders are told when the registration ends. Undefined where the arbiter's defaults fail: then the contact expires by itself. */
  withdrawalOf(own: EncodedContact): EncodedContact | undefined {
    try {
      return this.#parts.self.withdrawalOf(own);
    } catch (fault) {
      this.#parts.reports.fault(fault);
      return undefined;
    }
  }

  /** The id of the name, or a random one. A text that cannot be a name may be plain data, so it is not refused. */
  #idFor(name: string | undefined): ContactId {
    const { options, reports } = this.#parts;
    const id = name === undefined ? undefined : idOfName(name);
    if (id !== undefined) return id;
    if (name !== undefined)
      reports.warn(
        new DisgoverError('NAME_WITHOUT_ID', 'a name must be 1 to 255 bytes of UTF-8: the id is random'),
      );
    const { runtime, arbiterAdmission } = options;
    const length = arbiterAdmission === undefined ? FILLED_ID_BYTES : ADMITTED_ID_BYTES;
    return contactIdOfBytes(runtime.randomBytes(length));
  }

  #encodeEntity(id: ContactId, input: GivenContact): EncodedContact {
    const encoded = isPlain(input) && EncodedContact.encodeEntity(id, input);
    if (encoded instanceof EncodedContact) return encoded;
    return this.#encode({ ...descriptorsOf(input), ...descriptorsOf({ id, transport: undefined }) });
  }

  #encode(properties: PropertyDescriptorMap): EncodedContact {
    const { runtime, arbiterDefaults, identity } = this.#parts.options;
    const encoded = EncodedContact.encode(Object.create(Object.prototype, properties));
    if (!(encoded instanceof Refusal)) return encoded;
    // NaN is no number for JSON and no clock for an arbiter, which has the better message.
    if (encoded.code === 'BAD_NUMBER')
      arbiterDefaults(Object.create(Object.prototype, properties), {
        now: wallClock(runtime),
        known: undefined,
        identity,
      });
    throw DisgoverError.from(encoded);
  }
}

/** Whether both have the same in these fields. */
function haveSame(
  fields: readonly string[],
  { contact: a }: EncodedContact,
  { contact: b }: EncodedContact,
): boolean {
  const textOf = (contact: Contact, name: string) => canonicalJson(contact[name] ?? null);
  return fields.every((name) => textOf(a, name) === textOf(b, name));
}

/** Plain objects are read as they are; others by their descriptors. */
function isPlain(input: object): boolean {
  return Object.getPrototypeOf(input) === Object.prototype;
}
