// Gives ids to the checks of a declared service that have none.

import { isDeepStrictEqual } from 'node:util';
import { type Check, isSameCheck, kindOf } from './check.js';
import { defaultCheckId } from './consul-id.js';

/** The ways to recognize an earlier check, the surest first. */
const MATCHES: readonly ((a: Check, b: Check) => boolean)[] = [
  isDeepStrictEqual,
  isSameCheck,
  (a, b) => kindOf(a) === kindOf(b),
];

/**
 * A default id depends on the number and order of the checks. But clients report to it, so a check that is among
 * `before` keeps its id when others are added or removed. A new check gets the id of its position, or the next free one.
 * `ofClients` are the checks that clients have added to the service.
 */
export function withCheckIds(
  serviceId: string,
  given: readonly Check[],
  before: readonly Check[],
  ofClients: readonly Check[],
): readonly Check[] {
  const base = defaultCheckId(serviceId);
  const numbered = before.filter(({ id }) => id === base || id?.replace(/:\d+$/, '') === base);
  const ids = given.map(({ id }) => id);
  for (const matches of MATCHES)
    for (const [index, check] of given.entries())
      ids[index] ??= numbered.find(
        (old) => !ids.includes(old.id) && matches(old, { ...check, id: old.id as string }),
      )?.id;
  return given.map((check, index) => {
    for (let at = index; ids[index] === undefined; at++) {
      const id = defaultCheckId(serviceId, at, Math.max(given.length, at + 1));
      if (!ids.includes(id) && !ofClients.some((other) => other.id === id)) ids[index] = id;
    }
    return { ...check, id: ids[index] as string };
  });
}
