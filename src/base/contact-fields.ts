// Refuses the fields of a contact that the application has meant as something else. Any other field beside `data`
// belongs to the arbiter. Stored contacts and those of peers are not checked.

import { DisgoverError, quote, typeName } from './errors.js';
import { nearest } from './option-names.js';

/** Options that would only be stored, each with its right place. */
const MISPLACED_OPTIONS = {
  ttl: 'pass it as an option, in milliseconds: register(contact, { ttlMs })',
  ttlMs: 'pass it as an option: register(contact, { ttlMs })',
  leaseMs: 'pass it as an option: claim(contact, { leaseMs })',
  check: 'only an agent runs checks: register(contact, { check }) of AgentClient',
  checks: 'only an agent runs checks: register(contact, { checks }) of AgentClient',
  standby: 'only an agent keeps standbys: register(contact, { standby }) of AgentClient',
};

/** @throws DisgoverError `ERR_OPTION_IN_CONTACT`; `ERR_BAD_CONTACT` for a misspelled `data`. */
export function checkContactFields(contact: Readonly<Record<string, unknown>>): void {
  // This must not run a getter.
  const valueAt = (field: string): unknown => Object.getOwnPropertyDescriptor(contact, field)?.value;
  for (const field of Object.keys(contact)) {
    if (field === 'id' || field === 'name' || field === 'data' || valueAt(field) === undefined) continue;
    if (Object.hasOwn(MISPLACED_OPTIONS, field)) {
      const place = MISPLACED_OPTIONS[field as keyof typeof MISPLACED_OPTIONS];
      const detail = `the field ${field} of a contact has no effect; ${place}. A field of your own belongs in data`;
      throw new DisgoverError('OPTION_IN_CONTACT', detail);
    }
    if (valueAt('data') === undefined && typeName(valueAt(field)) === 'object' && nearest(field, ['data']))
      throw new DisgoverError(
        'BAD_CONTACT',
        `a contact has the field ${quote(field)}, but no data: did you mean data?`,
      );
  }
}
