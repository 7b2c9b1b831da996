// The arbiter under test for one id, its sample contacts, and the defaults that registration fills in.

import { admissionFor, arbiterFor } from '../../base/arbiter/rules.js';
import { isSetOf } from '../../base/arbiter/sets.js';
import { canonicalText } from '../../base/arbiter/text.js';
import type {
  Arbiter,
  ArbiterFunction,
  ArbiterParts,
  RegistrationContext,
  SharedArbiter,
} from '../../base/contracts/arbiter.js';
import type { Contact } from '../../base/contracts/contact.js';
import { DisgoverError, quote, quoteThrown, Refusal } from '../../base/errors.js';
import { type ContactId, idOf } from '../../base/id/contact-id.js';
import { nameOf } from '../../base/id/name.js';
import { Identity } from '../../base/identity/identity.js';
import { badOption } from '../../base/option-checks.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import { copyOfJson } from '../../base/wire/json.js';
import type { Fields } from './fields.js';
import { withFieldsRead } from './guess-fields.js';
import { orRefusal } from './laws.js';
import { decideBy, NOW, type Text, textOfContact } from './trial.js';

/** The samples if the user gives none. */
const USUAL_SAMPLES: readonly Fields[] = [
  { data: { url: 'http://10.0.0.1:80', weight: 1 }, vectorClock: 1 },
  { data: { url: 'http://10.0.0.2:80' }, vectorClock: 2 },
];
/** The arbiter also sees the contacts of nodes, which have no data. */
export const NODES: readonly Fields[] = ['10.0.0.1', '10.0.0.2'].map((host) => ({
  transport: { type: 'tcp', host, port: 6742 },
}));

export interface Sample {
  /** The position in the user's list. */
  readonly index: number;
  readonly fields: Fields;
}

export class Subject {
  readonly arbiter: ArbiterFunction;
  readonly samples: readonly Fields[];
  /** The user's samples of this id. */
  readonly givenSamples: readonly Fields[];
  /** Whether no samples were given, and contacts had to be guessed. */
  readonly isGuessed: boolean;
  readonly isPart: ArbiterParts | undefined;
  readonly #defaults: Arbiter['arbiterDefaults'] | undefined;
  readonly id: ContactId;
  /** How a report refers to the id. */
  readonly label: string;
  /** The name that gives the id. A contact may lack it, but has no other. */
  readonly #name: string | undefined;
  readonly #identity = new Identity(new Uint8Array(32).fill(1));
  /** Fields that only `arbiterDefaults` may set, because each signed contact builds on the previous one. */
  readonly #own: readonly string[];

  /** `borrowed`: samples of other ids, used if they fit. @throws DisgoverError `ERR_BAD_OPTION`. */
  constructor(
    options: SharedArbiter,
    id: ContactId,
    samples?: readonly Sample[],
    borrowed: readonly Sample[] = [],
  ) {
    this.arbiter = arbiterFor(options.arbiter, id);
    if (isFactory(this.arbiter))
      throw badOption('arbiter: this function makes one: call it, as in vectorClock()');
    this.isPart = options.arbiterParts;
    this.#defaults = options.arbiterDefaults;
    this.#own = [];
    this.id = id;
    const name = nameOf(id);
    this.label = name === undefined ? `the id ${id}` : `the name ${quote(name)}`;
    this.#name = samples?.some(({ fields }) => fields.name === name) ? name : undefined;
    const isSigned = admissionFor(options.arbiterAdmission, id) !== undefined;
    if (isSigned)
      this.#own = Object.keys(JSON.parse(this.#registered({}, 0))).filter((name) => name !== 'id');
    const own =
      samples?.map(({ fields, index }) => this.#checked(fields, `samples[${index}]`)) ??
      USUAL_SAMPLES.map((fields) => this.#checked(fields, `${this.label} needs a sample: a guessed one`));
    const others = borrowed.map(({ fields }) => fields).filter((fields) => this.fill([fields]));
    // `register` adds the node's address.
    const checked = [...own, ...others].map((fields, i) => ({ ...NODES[i % NODES.length], ...fields }));
    const read = this.#withFieldsRead(checked);
    this.isGuessed = samples === undefined;
    this.givenSamples = this.isGuessed ? [] : own;
    this.samples = this.isGuessed && read.length > 0 ? read : [...checked, ...read];
  }

  /** Returns two samples with the missing fields that the arbiter reads; none if nothing is missing. */
  #withFieldsRead(samples: readonly Fields[]): readonly Fields[] {
    const [a = {}, b = a] = samples;
    const id = this.id;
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

  /** Whether the arbiter merges the first two contacts into one that it does not declare as a set. */
  mergesUndeclared([a = '', b = '']: readonly Text[]): boolean {
    const decide = decideBy(this.arbiter);
    const result = orRefusal(() => {
      const merged = decide(a, b);
      return [a, b, decide(undefined, a), decide(undefined, b)].includes(merged) ? undefined : merged;
    });
    if (typeof result !== 'string') return false;
    return !isSetOf(this.arbiter, JSON.parse(result)) && this.isPart?.(JSON.parse(result)) !== true;
  }

  #checked(fields: Fields, which: string): Fields {
    try {
      this.#registered(fields, 0);
      return fields;
    } catch (cause) {
      if (!(cause instanceof DisgoverError)) throw cause;
      throw badOption(`${which} cannot be registered: ${cause.message}`, cause);
    }
  }

  /** @throws DisgoverError if `register` would refuse the contact. */
  #registered(fields: Fields, second: number, before?: Text): Text {
    const given = Object.entries(fields).filter(([name]) => !this.#own.includes(name));
    const named = this.#name !== undefined && 'name' in fields && { name: this.#name };
    const contact: Contact = { id: this.id, ...copyOfJson(Object.fromEntries(given)), ...named };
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
function isFactory(given: ArbiterFunction): boolean {
  try {
    return (
      typeof (given(undefined, { id: idOf('thing') }) as Partial<Arbiter> | undefined)?.arbiter === 'function'
    );
  } catch {
    return false;
  }
}
