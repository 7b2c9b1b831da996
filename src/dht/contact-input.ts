// Reads the contacts that the application passes. It uses property descriptors, so getters never run.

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
 * The id of a contact to register, or `undefined`. Throws for a promise, bytes, a date and the like, which
 * would otherwise get a random id and never be found.
 * @throws DisgoverError `ERR_BAD_CONTACT`, `ERR_NOT_PLAIN`.
 */
export function givenId(contact: GivenContact): unknown {
  if (Object.prototype.toString.call(contact) !== '[object Object]')
    throw new DisgoverError('BAD_CONTACT', `expected a plain object, got ${typeName(contact)}`);
  const id = Object.getOwnPropertyDescriptor(contact, 'id');
  if (id?.get !== undefined) throw new DisgoverError('NOT_PLAIN', 'id has a getter');
  return id?.value ?? undefined;
}

/**
 * Checks the `name` of a contact that is claimed without an id; `idOf` throws if it is invalid. Without this
 * check the contact would get a random id, as in `register`, and every claim of that name would win.
 * @throws DisgoverError `ERR_BAD_ID`, and as `givenId`.
 */
export function checkName(contact: unknown): void {
  const given = checkObject(contact);
  const name = Object.getOwnPropertyDescriptor(given, 'name');
  if (givenId(given) === undefined && name !== undefined && name.get === undefined) idOf(name.value);
}

/** If the contact has no id, replaces its `name` with the id of that name. @throws `ERR_BAD_ID`. */
export function withId(contact: unknown): unknown {
  const name = nameIn(contact);
  if (name === undefined) return contact;
  const { name: _, ...properties } = descriptorsOf(contact as GivenContact);
  return Object.create(Object.prototype, { ...properties, ...descriptorsOf({ id: idOf(name) }) });
}

/**
 * Copies plain data, because the application may change its object once the call returns. A copy is far
 * cheaper than encoding (bench: `memory --loop`). Returns `undefined` for other values; encode those at once.
 */
export function copyOfPlain(value: unknown): object | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  try {
    return mayHoldProxy(value) ? undefined : copyOf(value, limits.jsonDepth);
  } catch {
    return undefined; // a cycle
  }
}

/** Finds a getter without running it, at a tenth of the cost of a descriptor. */
const { __lookupGetter__: getterOf } = Object.prototype as unknown as {
  readonly __lookupGetter__: (this: object, key: string) => unknown;
};

/**
 * A deep copy, or `undefined` if the value is nested deeper than `depth` or contains a class instance, an
 * accessor, an `undefined` or a sparse array.
 */
function copyOf(value: object, depth: number): object | undefined {
  const isArray = Array.isArray(value);
  const prototype = isArray ? Array.prototype : Object.prototype;
  if (depth === 0 || Object.getPrototypeOf(value) !== prototype) return undefined;
  let count = 0;
  for (const key in value) {
    // A property that reads as undefined may have only a setter.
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
