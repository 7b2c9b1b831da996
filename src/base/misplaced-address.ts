// The resolver, DNS and the exports read an address only from a contact's `data`, and fall back to the machine of the
// hosting node. An address in another place is no error, because a contact may have any field.

import { DisgoverError } from './errors.js';

const HOST_FIELDS = ['url', 'address', 'host'];
const FIELDS = [...HOST_FIELDS, 'port'];

/** Other usual names for an address. */
const SYNONYM =
  /^(?:ip(?:v[46])?|(?:ip_?)?addr(?:ess)?|host(?:_?name)?|(?:base_?)?ur[il]|endpoint|server|fqdn)$/i;

type Fields = Readonly<Record<string, unknown>>;

/** The warning for the registration of a contact whose address the resolver would misread. Its message is ASCII. */
export function misplacedAddress(contact: Fields): DisgoverError | undefined {
  const { port } = Object(contact.data);
  // Other contacts may be meant only for `find`, whose callers read `data` as they like.
  const isServer = isGiven(contact.service) || (isGiven(port) && /\d/.test(port));
  return besideData(contact) ?? (isServer ? unreadData(contact) : undefined);
}

/** The warning for an address, a port or a weight in `data` that the resolver does not read. */
export function unreadData({ data: given, service }: Fields): DisgoverError | undefined {
  if (typeof given === 'string')
    return /:(?:\/\/|\d+$)/.test(given) ? ignoring('data if it is a string: set data.url') : undefined;
  const data: Fields = Object(given);
  const hasHost = HOST_FIELDS.some((field) => isGiven(data[field]));
  const other = !hasHost && Object.keys(data).find((field) => SYNONYM.test(field) && isGiven(data[field]));
  if (other) return ignoring(`data.${other}, and use the registering node's host: set data.host or data.url`);
  // Only the instances of a service share calls.
  const invalid = (isGiven(service) ? ['port', 'weight'] : ['port']).find(
    (field) => !isUint16(data[field] ?? 0),
  );
  return invalid ? ignoring(`data.${invalid}: set it to an integer up to 65535`) : undefined;
}

/** The warning for a contact that has a host or a port beside `data`, and none inside it. */
function besideData(contact: Fields): DisgoverError | undefined {
  const isInData = (field: string) => isGiven(Object(contact.data)[field]);
  const ignored = FIELDS.filter(
    (field) => isGiven(contact[field]) && !(field === 'port' ? isInData(field) : HOST_FIELDS.some(isInData)),
  );
  if (ignored.length === 0) return undefined;
  const moved = ignored.map((field) => `data.${field}`).join(' and ');
  return ignoring(`${ignored.join(' and ')} outside data: set ${moved}`);
}

function isGiven(value: unknown): boolean {
  return typeof value === 'number' || (typeof value === 'string' && value !== '');
}

function ignoring(detail: string): DisgoverError {
  return new DisgoverError('OPTION_IN_CONTACT', `the resolver and DNS ignore a contact's ${detail}`);
}

/** The resolver also reads a number in quotes. */
function isUint16(value: unknown): boolean {
  return isGiven(value) && /^\d{1,5}$/.test(String(value)) && Number(value) <= 65_535;
}
