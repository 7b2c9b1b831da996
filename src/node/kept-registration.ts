// Warns of an `unregister({ id })` that has ended nothing. The call keeps its result.

import { DisgoverError } from '../base/errors.js';
import type { Reports } from '../dht/reports.js';

/** Whether the argument of `unregister` is `{ id }`, which stands for the first version of a contact. */
export function hasOnlyId(target: unknown): boolean {
  return (
    typeof target === 'object' &&
    target !== null &&
    Object.hasOwn(target, 'id') &&
    Object.keys(target).length === 1
  );
}

export function warnOfKeptRegistration(reports: Pick<Reports, 'warn'>): void {
  const detail =
    'unregister({ id }) has ended nothing, because the contact has a newer version: call unregister(id)';
  reports.warn(new DisgoverError('BAD_CONTACT', detail));
}
