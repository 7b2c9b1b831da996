// Warns of calls with which the caller has probably meant something else.

import { DisgoverError, quote, shown } from '../base/errors.js';
import { contactIdOf, type IdInput } from '../base/id/contact-id.js';
import { bareNameText, looksLikeName, nameMeantBy } from '../base/id/name.js';
import { warnOnce } from '../base/process-warnings.js';
import { type AgentError, NameOfService } from './agent-error.js';

const CONTACT_FIELDS = ['id', 'name', 'data', 'service', 'ttl', 'check', 'checks', 'standby'];

export function warnOfContact(
  contact: unknown,
  onWarning: (warning: DisgoverError) => void = warnOnce,
): void {
  const warning = mistypedName(Object(contact));
  if (warning !== undefined) onWarning(warning);
}

/** `register` replaces the contact's `ttl`, so the agent cannot refuse an invalid one. */
export function warnOfTtl(contact: unknown, onWarning: (warning: DisgoverError) => void = warnOnce): void {
  const ttl = Object(contact).ttl ?? 0;
  if (typeof ttl !== 'number')
    onWarning(
      new DisgoverError('BAD_TTL', `register ignores a ttl of ${shown(ttl)}: give a number of seconds`),
    );
}

function mistypedName(contact: Readonly<Record<string, unknown>>): DisgoverError | undefined {
  if (contact.id !== undefined || contact.name !== undefined) return undefined;
  // An instance of a service needs no name, and may have fields for its arbiter.
  const mayMeanName = (field: string) => contact.service === undefined || /^n[ame]{2,4}s?$/i.test(field);
  const field = Object.keys(contact).find(
    (one) => typeof contact[one] === 'string' && !CONTACT_FIELDS.includes(one) && mayMeanName(one),
  );
  if (field === undefined) return undefined;
  const detail = `a contact has the field ${quote(field)} but no name or id, so it gets a random id: set name`;
  return new DisgoverError('UNKNOWN_FIELD', detail);
}

/** Call it if no contact has the id. */
export function warnOfBareName(given: IdInput): void {
  if (typeof given === 'string' && looksLikeName(contactIdOf(given)))
    warnOnce(new DisgoverError('NOT_FOUND', bareNameText(given)));
}

export function warnOfMiss(given: IdInput, miss: AgentError): void {
  if (miss instanceof NameOfService) {
    const id = contactIdOf(given);
    const name = quote(nameMeantBy(id) ?? id);
    const detail = `no entity has the name ${name}, but a service has: call instances(${name})`;
    warnOnce(new DisgoverError('NOT_FOUND', detail));
  } else warnOfBareName(given);
}
