// Checks the version of Node.js.

import { DisgoverError } from '../../base/errors.js';

/** Must match `engines` in package.json. */
export const MIN_NODE = '20.19';

/** `version`: `20.19.0`. @throws DisgoverError `ERR_NODE_TOO_OLD`. */
export function checkNodeVersion(version: string): void {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  const [minMajor = 0, minMinor = 0] = MIN_NODE.split('.').map(Number);
  if (major > minMajor || (major === minMajor && minor >= minMinor)) return;
  throw new DisgoverError('NODE_TOO_OLD', `need >= ${MIN_NODE}, have ${version}`);
}
