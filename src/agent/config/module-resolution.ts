// How the user's modules find this package, and how this package finds the user's packages.
//
// Invariant: in a module that a command loads, `disgover` is the running package, even if another copy lies beside that
// module. A global install is on no module's search path, and the other copy may be left over from before an upgrade.

import Module, { createRequire, type ResolveHookSync } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const require = createRequire(import.meta.url);
const manifestUrl: URL = pathToFileURL(require.resolve('disgover/package.json'));
const entries: Record<string, { readonly default?: string }> = require('disgover/package.json').exports;

const RESOLVE_FROM = 'disgover-resolve:';

/** A specifier that resolves as `specifier` would in another module. `import.meta.resolve` needs a flag for that. */
function asImportedBy(parentUrl: URL, specifier: string): string {
  return RESOLVE_FROM + JSON.stringify([parentUrl, specifier]);
}

/** The URL of an entry of the running package, such as `disgover/plugin`. `undefined` for any other specifier. */
function ownEntry(specifier: string): string | undefined {
  const [name, ...subPath] = specifier.split('/');
  const file = name === 'disgover' ? entries[['.', ...subPath].join('/')]?.default : undefined;
  return file && new URL(file, manifestUrl).href;
}

const resolve: ResolveHookSync = (specifier, context, next) => {
  const url = ownEntry(specifier);
  if (url !== undefined) return { url, shortCircuit: true };
  // Node.js then says that there is no such entry, instead of no such package.
  if (specifier.startsWith('disgover/')) return next(specifier, { ...context, parentURL: manifestUrl.href });
  if (!specifier.startsWith(RESOLVE_FROM)) return next(specifier, context);
  const [parentURL, wanted] = JSON.parse(specifier.slice(RESOLVE_FROM.length));
  return next(wanted, { ...context, parentURL });
};

/** The directory that has this package. After a global install, it has all global packages. */
export const installFolder: string = dirname(dirname(fileURLToPath(manifestUrl)));

let isHooked = false;

/** Applies to all later uses of `import` and `require` in this thread. */
export function hookResolution(): void {
  if (isHooked) return;
  isHooked = true;
  // Bun has no such hooks.
  Module.registerHooks?.({ resolve });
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
