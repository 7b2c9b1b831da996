// Bundles the library and the command for Node: `bundle-node.mjs DIRECTORY`. Node needs about a millisecond
// to load a file, and the sources have hundreds. All entries share their chunks, so each class exists once.
//
// The bundler is Rolldown, as in Vite. esbuild cannot be told what goes into a chunk, and it renames classes.
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'rolldown';
import { esmExternalRequirePlugin } from 'rolldown/plugins';
import { writeNotices } from './notices.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const [directory] = process.argv.slice(2);
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const { exports, imports } = manifest;
const packages = Object.keys({ ...manifest.dependencies, ...manifest.optionalDependencies });

/** Output path → source, both without extension. `dist` mirrors the sources, as the declarations do. */
const entries = { 'cli/main': 'src/cli/main', 'tools/internals': 'tools/internals' };
for (const target of [...Object.values(exports), ...Object.values(imports)]) {
  const [, path] = /^\.\/dist\/(.+)\.js$/.exec(target.default) ?? [];
  if (path !== undefined) entries[path] = path;
}
// A worker is started by a path that is relative to a chunk.
for (const file of readdirSync(join(root, 'src'), { recursive: true })) {
  if (file.endsWith('worker.ts')) entries[`chunks/${basename(file, '.ts')}`] = join('src', file.slice(0, -3));
}

/**
 * Chunk → sources. The first match counts, and a chunk also takes the imports that no earlier one has. Other
 * sources are split by the entries that use them, which would cut these into 40 files.
 */
const chunks = {
  // `disgover --version` needs nothing else of `base`.
  errors: /^src\/(base\/errors|base\/option-names|client\/agent-error|agent\/config\/problem)\.ts/,
  base: /^src\/(base\/|plugin\.ts|dht\/seed\.ts)/,
  engine: /^src\/(net\/|dht\/|node\/|index\.ts)/,
  sockets: /^transports\/(sockets|tcp)\//,
};
const sourceOf = (id) => relative(root, id).replaceAll('\\', '/');

// Two small packages are development dependencies, and so become part of the bundle. `k-bucket` calls `require`, which
// fails inside an application's ES module bundle. `multiformats` has no export for `require`, so Jest cannot find it.
const { output } = await build({
  cwd: root,
  input: Object.fromEntries(Object.entries(entries).map(([name, path]) => [name, join(root, `${path}.ts`)])),
  // For `node`, each entry would load `node:module`.
  platform: 'neutral',
  external: [/^node:/, ...packages.map((name) => new RegExp(`^${name}(/|$)`))],
  plugins: [esmExternalRequirePlugin({ external: ['crypto', 'events'] })],
  resolve: { conditionNames: ['disgover-source', 'node', 'import'], mainFields: ['main'] },
  output: {
    dir: directory,
    chunkFileNames: 'chunks/[name].js',
    paths: { crypto: 'node:crypto', events: 'node:events' },
    codeSplitting: {
      groups: Object.entries(chunks).map(([name, sources]) => ({
        name,
        test: (id) => sources.test(sourceOf(id)),
      })),
    },
    // Only top-level names that clash are restored, once, when the chunk loads.
    keepNames: true,
    minifyInternalExports: false,
    comments: { jsdoc: false },
    // The maps name the lines of the sources. With their text, they would be a fifth of the install.
    sourcemap: true,
    sourcemapExcludeSources: true,
  },
});

const inputs = output.flatMap(({ moduleIds = [] }) => moduleIds.map(sourceOf));
writeNotices(join(directory, 'chunks'), inputs);
