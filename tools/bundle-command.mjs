// Bundles the command `disgover` into a few files: `bundle-command.mjs DIRECTORY`, the folder `cli` of a build. Node needs about a
// millisecond for each file that it loads, and a command that asks the network would load hundreds.
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const root = fileURLToPath(new URL('..', import.meta.url));
const [directory] = process.argv.slice(2);

/**
 * An arbiter from a file of the user's imports these through the package, and must get the instances that the command has: by the one an
 * error is known, by the other the name of an arbiter.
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
