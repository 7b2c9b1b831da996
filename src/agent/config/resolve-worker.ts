// The hook that `module-resolution.ts` gives to Node.js. Before 22.15, Node.js runs it in a worker thread.

import { createRequire, type ResolveHook } from 'node:module';
import { pathToFileURL } from 'node:url';

const require = createRequire(import.meta.url);
export const manifestUrl: URL = pathToFileURL(require.resolve('disgover/package.json'));
const entries: Record<string, { readonly default?: string }> = require('disgover/package.json').exports;

const RESOLVE_FROM = 'disgover-resolve:';

/** A specifier that resolves as `specifier` would in another module. `import.meta.resolve` needs a flag for that. */
export function asImportedBy(parentUrl: URL, specifier: string): string {
  return RESOLVE_FROM + JSON.stringify([parentUrl, specifier]);
}

/** The URL of an entry of the running package, such as `disgover/plugin`. `undefined` for any other specifier. */
export function ownEntry(specifier: string): string | undefined {
  const [name, ...subPath] = specifier.split('/');
  const file = name === 'disgover' ? entries[['.', ...subPath].join('/')]?.default : undefined;
  return file && new URL(file, manifestUrl).href;
}

export const resolve: ResolveHook = (specifier, context, next) => {
  const url = ownEntry(specifier);
  if (url !== undefined) return { url, shortCircuit: true };
  // Node.js then says that there is no such entry, instead of no such package.
  if (specifier.startsWith('disgover/')) return next(specifier, { ...context, parentURL: manifestUrl.href });
  if (!specifier.startsWith(RESOLVE_FROM)) return next(specifier, context);
  const [parentURL, wanted] = JSON.parse(specifier.slice(RESOLVE_FROM.length));
  return next(wanted, { ...context, parentURL });
};
