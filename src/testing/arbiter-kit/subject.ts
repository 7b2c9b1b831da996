// The arbiter under test, its sample contacts, and the defaults that registration fills in.

import { canonicalText } from '../../base/arbiter/text.js';
import type {
  Arbiter,
  ArbiterFunction,
  ArbiterParts,
  RegistrationContext,
  SharedArbiter,
} from '../../base/contracts/arbiter.js';
import type { Contact, ContactInput } from '../../base/contracts/contact.js';
import { DisgoverError, quoteThrown, Refusal, typeName } from '../../base/errors.js';
import { type ContactId, idOf, parseContactId } from '../../base/id/contact-id.js';
import { Identity } from '../../base/identity/identity.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import { copyOfJson } from '../../base/wire/json.js';
import { badOption, checkArray, checkFunction } from '../check.js';
import type { Fields } from './fields.js';
import { withFieldsRead } from './guess-fields.js';
import { NOW, type Text, textOfContact } from './trial.js';

/** The samples if the user gives none. */
const USUAL_SAMPLES: readonly Fields[] = [
  { data: { url: 'http://10.0.0.1:80', weight: 1 }, vectorClock: 1 },
  { data: { url: 'http://10.0.0.2:80' }, vectorClock: 2 },
];
/** The arbiter also sees the contacts of nodes, which have no data. */
export const NODES: readonly Fields[] = ['10.0.0.1', '10.0.0.2'].map((host) => ({
  transport: { type: 'tcp', host, port: 6742 },
}));

export class Subject {
  readonly arbiter: ArbiterFunction;
  readonly samples: readonly Fields[];
  /** Whether no samples were given, and contacts had to be guessed. */
  readonly isGuessed: boolean;
  readonly isPart: ArbiterParts | undefined;
  readonly #defaults: Arbiter['arbiterDefaults'] | undefined;
  readonly #id: ContactId;
  readonly #identity = new Identity(new Uint8Array(32).fill(1));
  /** Fields that only `arbiterDefaults` may set, because each signed contact builds on the previous one. */
  readonly #own: readonly string[];

  /** @throws DisgoverError `ERR_BAD_OPTION`, and the codes of contacts for samples. */
  constructor(given: ArbiterFunction | Partial<SharedArbiter>, samples: readonly ContactInput[] | undefined) {
    const { arbiter, arbiterDefaults, arbiterAdmission, arbiterParts } =
      typeof given === 'function' ? { arbiter: given } : Object(given);
    checkFunction('arbiter', arbiter);
    if (isFactory(arbiter)) throw badOption('arbiter: this function makes one: call it, as in vectorClock()');
    if (arbiterDefaults !== undefined) checkFunction('arbiterDefaults', arbiterDefaults);
    if (arbiterParts !== undefined) checkFunction('arbiterParts', arbiterParts);
    this.arbiter = arbiter;
    this.isPart = arbiterParts;
    this.#defaults = arbiterDefaults;
    this.#own = [];
    const list = checkArray('samples', samples ?? USUAL_SAMPLES);
    if (list.length === 0) throw badOption('samples must hold a contact');
    const [id] = list.flatMap((sample) => (sample as ContactInput | null)?.id ?? []);
    this.#id = id === undefined ? idOf('thing') : parseContactId(id);
    const isSigned = arbiterAdmission !== undefined;
    if (isSigned)
      this.#own = Object.keys(JSON.parse(this.#registered({}, 0))).filter((name) => name !== 'id');
    const checked = list.map((sample, i) => this.#checked(sample, i));
    const read = this.#withFieldsRead(checked);
    this.isGuessed = samples === undefined;
    this.samples = this.isGuessed && read.length > 0 ? read : [...checked, ...read];
  }

  /** Returns two samples with the missing fields that the arbiter reads; none if nothing is missing. */
  #withFieldsRead(samples: readonly Fields[]): readonly Fields[] {
    const [a = {}, b = a] = samples;
    const id = this.#id;
    const read = withFieldsRead(this.arbiter, [
      { ...a, id },
      { ...b, id },
    ]).map(({ id: _, ...fields }) => fields);
    const isNew = canonicalText(read) !== canonicalText([a, b]);
    return isNew && this.fill(read) !== undefined ? read : [];
  }

  /** Registers the contacts in order. Returns `undefined` if one is refused. */
  fill(contacts: readonly Fields[]): readonly Text[] | undefined {
    const filled: Text[] = [];
    try {
      for (const [i, contact] of contacts.entries()) filled.push(this.#registered(contact, i, filled.at(-1)));
      return filled;
    } catch (error) {
      if (error instanceof DisgoverError) return undefined;
      throw error;
    }
  }

  #checked(sample: unknown, i: number): Fields {
    if (typeName(sample) !== 'object')
      throw badOption(`samples[${i}] must be a contact, got ${typeName(sample)}`);
    const { id: _, ...fields } = sample as ContactInput;
    try {
      this.#registered(fields, i);
    } catch (cause) {
      if (!(cause instanceof DisgoverError)) throw cause;
      throw badOption(`samples[${i}] cannot be registered: ${cause.message}`, cause);
    }
    // `register` adds the node's address.
    return { ...NODES[i % NODES.length], ...fields };
  }

  /** @throws DisgoverError if `register` would refuse the contact. */
  #registered(fields: Fields, second: number, before?: Text): Text {
    const given = Object.entries(fields).filter(([name]) => !this.#own.includes(name));
    const contact: Contact = { id: this.#id, ...copyOfJson(Object.fromEntries(given)) };
    const known: Contact | undefined = before && this.#own.length > 0 ? JSON.parse(before) : undefined;
    const context = { now: NOW + second * 1_000, known, identity: this.#identity };
    const filled = this.#filledIn(contact, context);
    const encoded = EncodedContact.encode(filled);
    if (encoded instanceof Refusal) throw DisgoverError.from(encoded);
    return textOfContact(filled);
  }

  #filledIn(contact: Contact, context: RegistrationContext): Contact {
    if (this.#defaults === undefined) return contact;
    try {
      return this.#defaults(contact, context);
    } catch (thrown) {
      if (thrown instanceof DisgoverError) throw thrown;
      throw badOption(`arbiterDefaults throws ${quoteThrown(thrown)}`, thrown);
    }
  }
}

/** Whether the function returns an arbiter instead of a contact. */
function isFactory(given: (...contacts: readonly unknown[]) => unknown): boolean {
  try {
    return (
      typeof (given(undefined, { id: idOf('thing') }) as Partial<Arbiter> | undefined)?.arbiter === 'function'
    );
  } catch {
    return false;
  }
}
