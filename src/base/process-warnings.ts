// Emits the warnings of code that has no node to report them.

import { warn } from '#platform';
import type { DisgoverError } from './errors.js';
import { limits } from './limits.js';

// The messages of each topic. Topics are constants, and each list is bounded by limits.warningsOfACode.
const warned = new Map<string, readonly string[]>();

/** Emits a process warning, once for each message. */
export function warnOnce({ message, code }: DisgoverError, topic: string = code): void {
  const messages = warned.get(topic) ?? [];
  if (messages.includes(message) || messages.length >= limits.warningsOfACode) return;
  warned.set(topic, [...messages, message]);
  warn(message, code, undefined);
}
