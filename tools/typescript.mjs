// `node --import ./tools/typescript.mjs` runs the TypeScript of this repository. The tests use it in place of
// tsx, which names each closure when it is created, and so slows simulations down.
import { existsSync, readFileSync } from 'node:fs';
import { register } from 'node:module';
import { fileURLToPath } from 'node:url';
import { isMainThread } from 'node:worker_threads';

// Node loads this file again in the thread of the hooks.
if (isMainThread) {
  process.setSourceMapsEnabled(true);
  register(import.meta.url);
}

/** The sources import `./x.js` for the file `x.ts`. */
export function resolve(specifier, context, next) {
  if (!/^\.{1,2}\/.*\.js$/.test(specifier) || !/\.tsx?$/.test(context.parentURL))
    return next(specifier, context);
  const urls = ['ts', 'tsx'].map((type) => new URL(specifier.replace(/js$/, type), context.parentURL));
  const url = urls.find(existsSync);
  return url === undefined ? next(specifier, context) : { url: url.href, shortCircuit: true };
}

export async function load(url, context, next) {
  const [, loader] = /\.(tsx?)$/.exec(url) ?? [];
  if (loader === undefined) return next(url, context);
  const { transform } = await import('esbuild');
  const sourcefile = fileURLToPath(url);
  const { code } = await transform(readFileSync(sourcefile), {
    loader,
    sourcefile,
    target: 'node20',
    sourcemap: 'inline',
    sourcesContent: Boolean(process.env.NODE_V8_COVERAGE),
    tsconfigRaw: {
      compilerOptions: { verbatimModuleSyntax: true, jsx: 'react-jsx', jsxImportSource: 'preact' },
    },
  });
  return { format: 'module', source: code, shortCircuit: true };
}
