// Warns of calls with which the caller has probably meant something else.

import { warn } from '#platform';
import { DisgoverError, quote } from '../base/errors.js';
import { contactIdOf, type IdInput } from '../base/id/contact-id.js';
import { bareNameText, looksLikeName, nameMeantBy } from '../base/id/name.js';
import { limits } from '../base/limits.js';
import { misplacedAddress } from '../base/misplaced-address.js';
import { type AgentError, NameOfService } from './agent-error.js';

// The messages of each code. Each list is bounded by limits.warningsOfACode.
const warned = new Map<string, readonly string[]>();

/** The process warns once of each cause. */
function warnOnce({ message, code }: DisgoverError): void {
  const messages = warned.get(code) ?? [];
  if (messages.includes(message) || messages.length >= limits.warningsOfACode) return;
  warned.set(code, [...messages, message]);
  warn(message, code, undefined);
}

export function warnOfContact(contact: unknown, onWarning = warnOnce): void {
  const warning = misplacedAddress(Object(contact));
  if (warning !== undefined) onWarning(warning);
}

export function warnOfMiss(given: IdInput, miss: AgentError): void {
  const detail = adviceFor(given, miss);
  if (detail !== undefined) warnOnce(new DisgoverError('NOT_FOUND', detail));
}

function adviceFor(given: IdInput, miss: AgentError): string | undefined {
  const id = contactIdOf(given);
  if (!(miss instanceof NameOfService))
    return given === id && looksLikeName(id) ? bareNameText(id) : undefined;
  const name = quote(nameMeantBy(id) ?? id);
  return `no entity has the name ${name}, but a service has: call instances(${name})`;
}
