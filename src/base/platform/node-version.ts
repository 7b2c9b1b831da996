// Checks the version of Node.js. npm only warns of `engines`, and an older one would fail later with a `TypeError`.

import { DisgoverError } from '../errors.js';

/** Must match `engines` in package.json. */
export const MIN_NODE = 26;

/** Bun and Deno pass, whichever Node.js they pose as. @throws DisgoverError `ERR_NODE_TOO_OLD`. */
export function checkNodeVersion(versions: { readonly node: string } = process.versions): void {
  if ('bun' in versions || 'deno' in versions || Number.parseInt(versions.node, 10) >= MIN_NODE) return;
  throw new DisgoverError('NODE_TOO_OLD', `this is Node.js ${versions.node}: install ${MIN_NODE} or later`);
}
