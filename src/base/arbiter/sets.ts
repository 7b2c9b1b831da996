// Lets an arbiter say which contacts are sets. Its results cannot show that while one host's set contains all
// the others, because the merge then equals that host's contact.

const tests = new WeakMap<object, (value: never) => boolean>();

/**
 * Attaches a test to an `arbiter` function or to a field rule's `merge`, and returns the function. `isSet`
 * says whether a contact, or the field's value, is a set that the function merges with those of other hosts.
 * Such a contact never displaces another. Without the test, a set is known only by a merge that equals
 * neither of its inputs.
 */
export function withSets<Decision extends object, Value>(
  decision: Decision,
  isSet: (value: Value) => boolean,
): Decision {
  tests.set(decision, isSet);
  return decision;
}

/** The answer of the test that `withSets` attached to the function. False if there is none, or it throws. */
export function isSetOf(decision: object, value: unknown): boolean {
  try {
    return tests.get(decision)?.(value as never) === true;
  } catch {
    return false;
  }
}
