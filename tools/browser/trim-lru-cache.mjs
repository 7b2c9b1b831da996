// Leaves out the methods of `lru-cache` that src/contacts/contact-cache.ts does not call. A bundler drops
// unused functions, but no unused methods.
import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';

const unused = [
  ...['unsafeExposeInternals', 'rentries', 'keys', 'rkeys', 'values', 'rvalues'],
  ...['find', 'forEach', 'rforEach', 'purgeStale', 'info', 'dump', 'load', 'peek', '#peek'],
  ...[
    'fetch',
    '#fetch',
    '#backgroundFetch',
    'forceFetch',
    '#forceFetch',
    'memo',
    '#memo',
    '#isBackgroundFetch',
  ],
];

/** Conditions for what the cache is never given: fetches, a status, callbacks, timers, a diagnostics channel. */
const neverTrue = [
  /this\.#isBackgroundFetch\([^()]*\)/g,
  /(?<=if \()status(?=\))/g,
  /this\.(?:#hasDisposeAfter|#hasDispose|#hasOnInsert|ttlAutopurge)\b(?! =)/g,
  /metrics\.hasSubscribers/g,
];

export const trimLruCache = {
  name: 'trim lru-cache',
  setup({ onResolve, onLoad, resolve }) {
    // The same code before it is minified, where each method ends at a brace with its own indentation.
    onResolve({ filter: /^lru-cache$/ }, ({ kind, resolveDir }) =>
      resolve('lru-cache/raw', { kind, resolveDir }),
    );
    onLoad({ filter: /lru-cache[\\/].*[\\/]index\.js$/ }, async ({ path }) => {
      const source = unused.reduce(withoutMethod, await readFile(path, 'utf8'));
      const contents = neverTrue.reduce((text, condition) => text.replace(condition, 'false'), source);
      return { contents, resolveDir: dirname(path) };
    });
  },
};

function withoutMethod(source, name) {
  const method = new RegExp(`^ {4}(?:static |async |\\*)?${name}\\(.*\\{$[^]*?^ {4}\\}$`, 'm');
  if (!method.test(source))
    throw new Error(`lru-cache has no method ${name}: update the list of unused ones`);
  return source.replace(method, '');
}
