// Lets an arbiter say which contacts are sets. Its results cannot show that while one host's set contains all
// the others, because the merge then equals that host's contact.

import { badValue } from '../option-checks.js';
import { sharedByCopies } from '../package-copies.js';

export const UNDECLARED_SET_ADVICE =
  'the arbiter merges contacts that it does not declare as sets. Use withSets of disgover/plugin, with a test that is true for them. Otherwise a contact that includes all others counts as a winner, and its elements leave with its host';

const tests = sharedByCopies('setTests', new WeakMap<object, (value: never) => boolean | undefined>());

/** `withSets` without its options. @throws DisgoverError `ERR_BAD_OPTION`. */
export function declareSets<Decision extends object>(
  decision: Decision,
  isSet: (value: never) => boolean | undefined,
): Decision {
  if (typeof decision !== 'function') throw badValue('the arbiter', 'the function itself', decision);
  tests.set(decision, isSet);
  return decision;
}

/**
 * Declares that an `arbiter` function always picks one of its two contacts, and returns the function. A find can then
 * end with the response of one holder instead of three.
 */
export function neverMerges<Decision extends object>(decision: Decision): Decision {
  return declareSets(decision, () => false);
}

/** Whether the function declares the value a set. `undefined` if it does not say, or if its test throws. */
export function declaredSetOf(decision: object, value: unknown): boolean | undefined {
  try {
    const isSet = tests.get(decision)?.(value as never);
    return typeof isSet === 'boolean' ? isSet : undefined;
  } catch {
    return undefined;
  }
}

/** The answer of the test that `withSets` attached to the function. False if there is none, or it throws. */
export function isSetOf(decision: object, value: unknown): boolean {
  return declaredSetOf(decision, value) === true;
}
