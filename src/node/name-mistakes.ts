// Warns of arguments that are valid, but probably not what the caller meant. The calls keep their results.

import { DisgoverError } from '../base/errors.js';
import type { ContactId } from '../base/id/contact-id.js';
import { bareNameText, looksLikeName } from '../base/id/name.js';
import type { Reports } from '../dht/reports.js';

type Warner = Pick<Reports, 'warn'>;

/** Call it if no contact has the id. `target` is an id in any form, or a contact. */
export function warnIfBareName(reports: Warner, target: unknown): void {
  const id = typeof target === 'object' ? Object.getOwnPropertyDescriptor(target ?? {}, 'id')?.value : target;
  if (typeof id === 'string' && looksLikeName(id as ContactId))
    reports.warn(new DisgoverError('NOT_FOUND', bareNameText(id)));
}

/** Whether the argument of `unregister` is `{ id }`, which stands for the first version of a contact. */
export function hasOnlyId(target: unknown): boolean {
  return (
    typeof target === 'object' &&
    target !== null &&
    Object.hasOwn(target, 'id') &&
    Object.keys(target).length === 1
  );
}

export function warnOfKeptRegistration(reports: Warner): void {
  const detail =
    'unregister({ id }) has ended nothing, because the contact has a newer version: call unregister(id)';
  reports.warn(new DisgoverError('BAD_CONTACT', detail));
}
