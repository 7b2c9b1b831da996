// Bundles the command `disgover` into a few files: `bundle-command.mjs DIRECTORY`, the folder `cli` of a
// build. Node needs about a millisecond to load a file, and an unbundled command would load hundreds.
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const root = fileURLToPath(new URL('..', import.meta.url));
const [directory] = process.argv.slice(2);

/**
 * A user's arbiter imports these modules through the package, and must share their instances with the
 * command. They identify errors and hold the names of arbiters.
 */
const shared = ['src/base/errors.ts', 'src/base/arbiter/described.ts'];

const outsideTheBundle = {
  name: 'outside the bundle',
  setup: ({ onResolve }) =>
    onResolve({ filter: /^\.{1,2}\/.*\.js$/ }, ({ path, resolveDir }) => {
      const module = relative(root, join(resolveDir, path)).replaceAll('\\', '/');
      if (!shared.includes(module.replace(/js$/, 'ts'))) return undefined;
      return { path: `../${module}`, external: true, sideEffects: false };
    }),
};

await build({
  absWorkingDir: root,
  entryPoints: ['src/cli/main.ts', 'src/cli/arbiter-worker.ts'],
  outdir: directory,
  bundle: true,
  splitting: true,
  format: 'esm',
  platform: 'node',
  conditions: ['disgover-source'],
  packages: 'external',
  target: 'node20',
  logLevel: 'warning',
  plugins: [outsideTheBundle],
});
