// The resolver, DNS and the exports read an address only from a contact's `data`, and fall back to the machine of the
// hosting node. An address beside `data` is no error, because a contact may have any field.

import { DisgoverError } from './errors.js';

const HOST_FIELDS = ['url', 'address', 'host'];
const FIELDS = [...HOST_FIELDS, 'port'];

/** The warning for a contact that has a host or a port beside `data`, and none inside it. Its message is ASCII. */
export function misplacedAddress(contact: Readonly<Record<string, unknown>>): DisgoverError | undefined {
  const isInData = (field: string) => isGiven(Object(contact.data)[field]);
  const ignored = FIELDS.filter(
    (field) => isGiven(contact[field]) && !(field === 'port' ? isInData(field) : HOST_FIELDS.some(isInData)),
  );
  if (ignored.length === 0) return undefined;
  const moved = ignored.map((field) => `data.${field}`).join(' and ');
  return new DisgoverError(
    'OPTION_IN_CONTACT',
    `the resolver and DNS ignore a contact's ${ignored.join(' and ')} outside data: set ${moved}`,
  );
}

function isGiven(value: unknown): boolean {
  return typeof value === 'number' || (typeof value === 'string' && value !== '');
}
