// Checks the name of an arbiter. Separate from arbiter-choice.ts, which loads the arbiters' code.

import { DisgoverError, quote } from '../../base/errors.js';

/** `name`: the option, for messages. No file is read. @throws DisgoverError `ERR_BAD_OPTION`. */
export function checkArbiter(name: string, text: string): string {
  if (/^(?:vector-clock|last-write-wins|g-set:.*)$|[./\\]/s.test(text)) return text;
  const known = 'vector-clock, last-write-wins, g-set:PATH[,leases] or ./FILE';
  throw new DisgoverError('BAD_OPTION', `${name}: ${known}, got ${quote(text)}`);
}
