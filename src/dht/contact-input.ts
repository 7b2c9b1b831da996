// Contacts as the application writes them. They are read by their descriptors: a getter must be refused, not run.

import { mayHoldProxy } from '#platform';
import type { GivenContact } from '../base/contracts/contact.js';
import { DisgoverError, typeName } from '../base/errors.js';
import { idOf, nameIn } from '../base/id/contact-id.js';
import { limits } from '../base/limits.js';

export const descriptorsOf = Object.getOwnPropertyDescriptors;

/** @throws DisgoverError `ERR_BAD_CONTACT`. */
export function checkObject(contact: unknown): GivenContact {
  if (typeof contact === 'object' && contact !== null && !Array.isArray(contact))
    return contact as GivenContact;
  throw new DisgoverError('BAD_CONTACT', `expected object, got ${typeName(contact)}`);
}

/**
 * The id of a contact that is to be registered; `undefined` where it has none. A promise that was not awaited, bytes or a date would
 * be registered under a random id, and never found.
 * @throws DisgoverError `ERR_BAD_CONTACT`, `ERR_NOT_PLAIN`.
 */
export function givenId(contact: GivenContact): unknown {
  if (Object.prototype.toString.call(contact) !== '[object Object]')
    throw new DisgoverError('BAD_CONTACT', `expected a plain object, got ${typeName(contact)}`);
  const id = Object.getOwnPropertyDescriptor(contact, 'id');
  if (id?.get !== undefined) throw new DisgoverError('NOT_PLAIN', 'id has a getter');
  return id?.value ?? undefined;
}

/** The contact with the id of its `name` in the place of that, where it has no id. @throws DisgoverError `ERR_BAD_ID`. */
export function withId(contact: unknown): unknown {
  const name = nameIn(contact);
  if (name === undefined) return contact;
  const { name: _, ...properties } = descriptorsOf(contact as GivenContact);
  return Object.create(Object.prototype, { ...properties, ...descriptorsOf({ id: idOf(name) }) });
}

/**
 * A copy of plain data, to be read later: the application may change its own object as soon as a call has returned. Undefined for anything
 * else, which has to be read at once. Far cheaper than reading it (bench: `memory --loop`).
 */
export function copyOfPlain(value: unknown): object | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  try {
    return mayHoldProxy(value) ? undefined : copyOf(value, limits.jsonDepth);
  } catch {
    return undefined; // a cycle
  }
}

/** Finds a getter without running it, for a tenth of what a descriptor costs. */
const { __lookupGetter__: getterOf } = Object.prototype as unknown as {
  readonly __lookupGetter__: (this: object, key: string) => unknown;
};

function copyOf(value: object, depth: number): object | undefined {
  const isArray = Array.isArray(value);
  const prototype = isArray ? Array.prototype : Object.prototype;
  if (depth === 0 || Object.getPrototypeOf(value) !== prototype) return undefined;
  let count = 0;
  for (const key in value) {
    // Something undefined may have a setter.
    if (getterOf.call(value, key) !== undefined || (value as Fields)[key] === undefined) return undefined;
    count++;
  }
  if (isArray && count !== value.length) return undefined;
  const copy = (isArray ? [...value] : { ...value }) as Fields;
  for (const key in copy) {
    const inner = copy[key];
    if (typeof inner !== 'object' || inner === null) continue;
    const copied = copyOf(inner, depth - 1);
    if (copied === undefined) return undefined;
    copy[key] = copied;
  }
  return copy;
}

type Fields = Record<string, unknown>;
