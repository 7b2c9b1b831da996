// Bundles the entries that a browser can load into plain ES modules that need no bundler: `bundle.mjs DIRECTORY`.
// What entries share stands once, in chunks: a class that stood in two of them would be two classes.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const root = fileURLToPath(new URL('../..', import.meta.url));
const [directory] = process.argv.slice(2);

/** Where an entry lies in the package, and its source. Arbiters are one file each. */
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

/** What `k-bucket` takes from Node, as far as the engine uses it: its events, and no random ids. */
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

/** Pages that ask an agent load nothing else: one file, so that the chunks of nodes are not cut smaller for it. */
const alone = { client: 'src/client/index.ts' };

const settings = {
  absWorkingDir: root,
  outdir: directory,
  bundle: true,
  format: 'esm',
  platform: 'browser',
  // The twins of `#…` imports are taken from the sources.
  conditions: ['browser', 'disgover-source'],
  target: 'es2022',
  // lru-cache asks for it, to warn of options that are not used here.
  define: { process: 'undefined' },
  minify: true,
  sourcemap: true,
  legalComments: 'none', // in the file of notices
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

/** The licences of what is inside: each asks to go with every copy. */
const packages = new Set(
  inputs.flatMap((path) => /^node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? []),
);
const notices = [...packages].sort().map((name) => {
  const folder = join(root, 'node_modules', name);
  const { version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const licence = readdirSync(folder).find((file) => /^licen[cs]e/i.test(file));
  return `${name} ${version}\n\n${readFileSync(join(folder, licence), 'utf8').trim()}\n`;
});
writeFileSync(join(directory, 'NOTICES.txt'), notices.join(`\n${'-'.repeat(80)}\n\n`));
