// What the engine knows of an arbiter beside its functions: its name and options, and that it changes no contact that it gets.

import { sha256 } from '#platform';
import { base64Of } from '../id/base64.js';
import { utf8 } from '../id/bytes.js';
import { limits } from '../limits.js';

// Kept as long as the functions themselves.
const descriptions = new WeakMap<object, string>();

/**
 * Describes the function `arbiter` of a module, or the `merge` of a field's rule, and returns it. Two promises go with that: the
 * function **never changes the contacts that it gets**, nor parts of them, and functions of one description decide alike. The engine
 * then passes its own frozen contacts, where other functions get copies, and tells the description to other nodes, so that nodes with
 * different arbiters are noticed.
 *
 * `description`: the module's name, followed by a space and its options as canonical text where it has any: `g-set {"path":"workers"}`.
 */
export function described<Decision extends object>(decision: Decision, description: string): Decision {
  descriptions.set(decision, description);
  return decision;
}

/** Undefined for a function without a description, such as one of the application. */
export function descriptionOf(decision: object): string | undefined {
  return descriptions.get(decision);
}

const CUSTOM = 'custom';
/** Before the text of an arbiter whose nodes keep the parts of several hosts apart. */
const PARTS = 'parts ';

/**
 * What HELLO tells of an arbiter: `custom` and the name that the application gives it, or its description. One that is too long for
 * HELLO is cut to the module's name and a hash of all of it.
 */
export function arbiterText(arbiter: object, name?: string, hasParts = false): string {
  const decision = name === undefined ? (descriptionOf(arbiter) ?? CUSTOM) : `${CUSTOM} ${name}`;
  const text = hasParts ? PARTS + decision : decision;
  if (utf8(text).length <= limits.arbiterTextBytes) return text;
  return `${text.split(' ', 1)[0]} #${base64Of(sha256(utf8(text)))}`;
}

/** Whether the texts are those of different arbiters. `custom` alone may be any that the application wrote. */
export function areDifferentArbiters(a: string, b: string): boolean {
  if (a === b) return false;
  if (a.startsWith(PARTS) && b.startsWith(PARTS))
    return areDifferentArbiters(a.slice(PARTS.length), b.slice(PARTS.length));
  return !(isCustom(a) && isCustom(b) && (a === CUSTOM || b === CUSTOM));
}

function isCustom(text: string): boolean {
  return text === CUSTOM || text.startsWith(`${CUSTOM} `);
}
