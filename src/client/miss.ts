// Warns of a find that has missed because the caller has probably meant something else.

import { warn } from '#platform';
import { quote } from '../base/errors.js';
import { contactIdOf, type IdInput } from '../base/id/contact-id.js';
import { bareNameText, looksLikeName, nameMeantBy } from '../base/id/name.js';
import { limits } from '../base/limits.js';
import { type AgentError, NameOfService } from './agent-error.js';

// Bounded by limits.warningsOfACode.
const warned = new Set<string>();

/** The process warns once of each cause. */
export function warnOfMiss(given: IdInput, miss: AgentError): void {
  const detail = adviceFor(given, miss);
  if (detail === undefined || warned.has(detail) || warned.size >= limits.warningsOfACode) return;
  warned.add(detail);
  warn(`NOT_FOUND: ${detail}`, 'ERR_NOT_FOUND', undefined);
}

function adviceFor(given: IdInput, miss: AgentError): string | undefined {
  const id = contactIdOf(given);
  if (!(miss instanceof NameOfService))
    return given === id && looksLikeName(id) ? bareNameText(id) : undefined;
  const name = quote(nameMeantBy(id) ?? id);
  return `no entity has the name ${name}, but a service has: call instances(${name})`;
}
