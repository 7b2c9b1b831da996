// Bundles the browser entries into plain ES modules: `bundle.mjs DIRECTORY`. Shared code goes into chunks,
// because a class that is bundled twice would break `instanceof`.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { writeNotices } from '../notices.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));
const [directory] = process.argv.slice(2);

/** Output path → source. Each arbiter is an entry. */
const entries = {
  index: 'src/index.ts',
  plugin: 'src/plugin.ts',
  'transports/memory': 'transports/memory/index.ts',
  'transports/ws': 'transports/ws/index.browser.ts',
  ...Object.fromEntries(
    readdirSync(join(root, 'arbiters'))
      .filter((name) => name.endsWith('.ts'))
      .map((name) => [`arbiters/${name.replace(/\.ts$/, '')}`, `arbiters/${name}`]),
  ),
};

/** Stubs for the Node modules that `k-bucket` imports. The engine uses its events, but not its random ids. */
const forBuckets = {
  name: 'for k-bucket',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^(events|randombytes)$/ }, ({ path }) => ({ path, namespace: 'for-buckets' }));
    onLoad({ filter: /^randombytes$/, namespace: 'for-buckets' }, () => ({ contents: '' }));
    onLoad({ filter: /^events$/, namespace: 'for-buckets' }, () => ({
      contents: `export class EventEmitter {
        #listeners = new Map();
        on(name, listener) { this.#listeners.set(name, listener); }
        emit(name, ...values) { this.#listeners.get(name)?.(...values); }
      }`,
    }));
  },
};

/** The agent client is one file of its own: pages that use it load nothing else. */
const alone = { client: 'src/client/index.ts' };

const settings = {
  absWorkingDir: root,
  outdir: directory,
  bundle: true,
  format: 'esm',
  platform: 'browser',
  // Resolve `#…` imports to the browser versions in the sources.
  conditions: ['browser', 'disgover-source'],
  target: 'es2022',
  // lru-cache reads `process` only to warn about options that are not used here.
  define: { process: 'undefined' },
  minify: true,
  sourcemap: true,
  legalComments: 'none', // they go into NOTICES.txt
  metafile: true,
  logLevel: 'warning',
  plugins: [forBuckets],
};
const pointsOf = (given) => Object.entries(given).map(([out, source]) => ({ in: source, out }));
const built = [
  await build({ ...settings, entryPoints: pointsOf(entries), splitting: true, chunkNames: 'chunks/[hash]' }),
  await build({ ...settings, entryPoints: pointsOf(alone) }),
];
const inputs = built.flatMap(({ metafile }) => Object.keys(metafile.inputs));
writeNotices(directory, inputs);
