// Writes the numbers of src/base/limits.ts where they are used. Pages would load all of them with their names, for every file imports them.
// Code that browsers load writes `limits.name`: `const { name } = limits` would find no `limits`.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { build } from 'esbuild';

/** `limits.peerShare.requests`, and no `limits` of something else. */
const use = /(?<![\w./])limits((?:\.\w+)+)/g;
/** Left without a use. Line ends stay, so that source maps fit. */
const imported = /^(?:import|export) \{ limits \} from '[^']+';$|^ {2}limits,$/gm;

/** `file`: of the limits. */
export async function inlineLimits(file) {
  const { outputFiles } = await build({ entryPoints: [file], bundle: true, format: 'esm', write: false });
  const { limits } = await import(`data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`);
  return {
    name: 'inline limits',
    setup: ({ onResolve, onLoad }) => {
      // Authors of plugins have the limits by the entry; files of the package take it without them.
      onResolve({ filter: /\/plugin\.js$/ }, async ({ path, resolveDir }) => ({
        path: join(resolveDir, path.replace(/js$/, 'ts')),
        suffix: '?inside',
      }));
      onLoad({ filter: /\.ts$/ }, async ({ path, suffix }) => {
        const text = await readFile(path, 'utf8');
        const inlined = text.replace(use, (written, names) => textOf(limits, names) ?? written);
        const isEntry = path.endsWith('plugin.ts') && suffix === '';
        return { loader: 'ts', contents: isEntry ? inlined : inlined.replace(imported, '') };
      });
    },
  };
}

function textOf(limits, names) {
  const path = names.slice(1).split('.');
  const text = JSON.stringify(path.reduce((within, name) => within?.[name], limits));
  return text && `(${text})`;
}
