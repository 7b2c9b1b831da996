// Reads an arbiter that another arbiter wraps.

import { type Arbiter, type ArbiterOptions, DisgoverError } from '../../src/plugin.js';

/** Without `arbiterDefaults`, contacts are registered as they are. @throws DisgoverError `ERR_BAD_OPTION`. */
export function readInner(option: string, given: ArbiterOptions): Arbiter {
  if (typeof given?.arbiter !== 'function')
    throw new DisgoverError('BAD_OPTION', `${option} lacks arbiter()`);
  if (given.arbiterDefaults === undefined)
    return { ...given, arbiter: given.arbiter, arbiterDefaults: (contact) => contact };
  if (typeof given.arbiterDefaults === 'function') return given as Arbiter;
  throw new DisgoverError('BAD_OPTION', `${option}: arbiterDefaults must be a function`);
}
