// Warns of mistakes in calls that have no node to report them, and that released programs rely on not to throw.
// A new function refuses unknown options instead, with `checkOptionNames`.

import { warn } from '#platform';
import { DisgoverError, typeName } from './errors.js';
import { limits } from './limits.js';
import { nearest, unknownName } from './option-names.js';

// The messages of each topic. Topics are constants, and each list is bounded by limits.warningsOfACode.
const warned = new Map<string, readonly string[]>();

/** Emits a process warning, once for each message. */
export function warnOnce({ message, code }: DisgoverError, topic: string = code): void {
  const messages = warned.get(topic) ?? [];
  if (messages.includes(message) || messages.length >= limits.warningsOfACode) return;
  warned.set(topic, [...messages, message]);
  warn(message, code, undefined);
}

/** `adviceFor` may give a remedy for a name, which the message then adds to the known names. */
export function warnOfUnknownOptions(
  where: string,
  options: unknown,
  known: readonly string[],
  adviceFor?: (name: string) => string | undefined,
): void {
  // A function that serves as a callback gets an event or an index in place of its options.
  if (typeName(options) !== 'object') return;
  for (const [name, value] of Object.entries(options as object)) {
    if (value === undefined || known.includes(name)) continue;
    const advice = adviceFor?.(name);
    const detail = `${where}: ${unknownName('option', name, known)}${advice ? `; ${advice}` : ''}`;
    warnOnce(new DisgoverError('UNKNOWN_OPTION', detail), where);
  }
}

/** For options that may have further names: warns only of those that resemble a known one. */
export function warnOfMisspelledOptions(where: string, options: object, known: readonly string[]): void {
  const similar = Object.entries(options).filter(([name]) => nearest(name, known) !== undefined);
  warnOfUnknownOptions(where, Object.fromEntries(similar), known);
}
