// Bundles the entries that a browser can load into plain ES modules that need no bundler: `bundle.mjs DIRECTORY`.
// What entries share stands once, in chunks: a class that stood in two of them would be two classes.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { minify } from 'terser';
import { inlineLimits } from './inline-limits.mjs';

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

/** `@stablelib/x25519` imports a source of randomness that the engine never asks for. Marked so, it is left out. */
const unusedRandom = {
  name: 'unused random',
  setup({ onResolve }) {
    onResolve({ filter: /^@stablelib\/random$/ }, ({ path, importer }) => ({
      path: createRequire(importer).resolve(path),
      sideEffects: false,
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
  plugins: [forBuckets, unusedRandom, await inlineLimits(join(root, 'src/base/limits.ts'))],
};
const pointsOf = (given) => Object.entries(given).map(([out, source]) => ({ in: source, out }));
const built = [
  await build({ ...settings, entryPoints: pointsOf(entries), splitting: true, chunkNames: 'chunks/[hash]' }),
  await build({ ...settings, entryPoints: pointsOf(alone) }),
];
const metafile = {
  inputs: Object.assign({}, ...built.map((result) => result.metafile.inputs)),
  outputs: Object.assign({}, ...built.map((result) => result.metafile.outputs)),
};

// A second pass makes them 3 % smaller.
for (const path of Object.keys(metafile.outputs).filter((name) => name.endsWith('.js'))) {
  const file = join(root, path);
  const before = readFileSync(`${file}.map`, 'utf8');
  const { code, map } = await minify(readFileSync(file, 'utf8'), {
    module: true,
    ecma: 2022,
    compress: { passes: 3 },
    sourceMap: { content: before, url: `${basename(file)}.map` },
  });
  writeFileSync(file, code);
  writeFileSync(`${file}.map`, withSources(JSON.parse(map), JSON.parse(before)));
}

/** terser leaves out the texts of the sources, without which the map of a package shows nothing. */
function withSources(map, { sources, sourcesContent }) {
  const texts = new Map(sources.map((source, i) => [source, sourcesContent[i]]));
  return JSON.stringify({ ...map, sourcesContent: map.sources.map((source) => texts.get(source) ?? null) });
}

/** The licences of what is inside: each asks to go with every copy. */
const packages = new Set(
  Object.keys(metafile.inputs).flatMap((path) => /^node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? []),
);
const notices = [...packages].sort().map((name) => {
  const folder = join(root, 'node_modules', name);
  const { version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const licence = readdirSync(folder).find((file) => /^licen[cs]e/i.test(file));
  return `${name} ${version}\n\n${readFileSync(join(folder, licence), 'utf8').trim()}\n`;
});
writeFileSync(join(directory, 'NOTICES.txt'), notices.join(`\n${'-'.repeat(80)}\n\n`));
if (process.argv.includes('--analyse'))
  writeFileSync(join(directory, 'metafile.json'), JSON.stringify(metafile));
