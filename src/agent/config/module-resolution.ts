// How the user's modules find this package, and how this package finds the user's packages.
//
// Invariant: in a module that a command loads, `disgover` is the running package, even if another copy lies beside that
// module. A global install is on no module's search path, and the other copy may be left over from before an upgrade.

import Module, { createRequire, type ResolveHook } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { asImportedBy, manifestUrl, ownEntry, resolve } from './resolve-worker.js';

/** What the types of Node.js 20 lack. */
interface Loader {
  registerHooks?(hooks: { readonly resolve: ResolveHook }): void;
  _resolveFilename(specifier: string, ...others: unknown[]): string;
}

/** The directory that has this package. After a global install, it has all global packages. */
export const installFolder: string = dirname(dirname(fileURLToPath(manifestUrl)));

let isHooked = false;

/** Applies to all later uses of `import` and `require` in this thread. */
export function hookResolution(): void {
  if (isHooked) return;
  isHooked = true;
  const loader = Module as unknown as Loader;
  if (loader.registerHooks) return void loader.registerHooks({ resolve });
  Module.register('./resolve-worker.js', import.meta.url);
  // These older hooks do not see `require`.
  const resolveFilename = loader._resolveFilename.bind(loader);
  loader._resolveFilename = (specifier, ...others) => {
    const url = ownEntry(specifier);
    return url === undefined ? resolveFilename(specifier, ...others) : fileURLToPath(url);
  };
}

/**
 * The file that a module in `folder` gets if it imports the package, or else if it requires it. `undefined` if the
 * package is not installed there. @throws the error of Node.js if the package has no such entry.
 */
export function fileOfPackage(specifier: string, folder: string): string | undefined {
  hookResolution();
  const parentUrl = pathToFileURL(join(folder, '/'));
  try {
    const url = import.meta.resolve(asImportedBy(parentUrl, specifier));
    // A name such as `cluster` is a module of Node.js.
    return url.startsWith('file:') ? fileURLToPath(url) : undefined;
  } catch {
    try {
      return createRequire(parentUrl).resolve(specifier);
    } catch (error) {
      const { code, path } = error as NodeJS.ErrnoException;
      // With a `path`, the package is there, and its main file is not.
      if (code === 'MODULE_NOT_FOUND' && path === undefined) return undefined;
      throw error;
    }
  }
}
