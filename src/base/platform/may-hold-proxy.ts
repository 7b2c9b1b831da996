// Whether an object contains a Proxy. This is cheaper than a trial `structuredClone` (bench: `memory`).

import { types } from 'node:util';

/** The object must have no cycles and be no deeper than a contact. */
export function mayHoldProxy(object: object): boolean {
  if (types.isProxy(object)) return true;
  for (const key of Object.keys(object)) {
    const value: unknown = (object as Record<string, unknown>)[key];
    if (typeof value === 'object' && value !== null && mayHoldProxy(value)) return true;
  }
  return false;
}
