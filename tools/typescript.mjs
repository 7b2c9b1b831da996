// `node --import ./tools/typescript.mjs` runs the TypeScript of this repository. The tests use it in place of
// tsx, which names each closure when it is created, and so slows simulations down.
import { createHash, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire, registerHooks } from 'node:module';
import { fileURLToPath } from 'node:url';

/** The sources import `./x.js` for the file `x.ts`. */
function resolve(specifier, context, next) {
  if (!/^\.{1,2}\/.*\.js$/.test(specifier) || !/\.tsx?$/.test(context.parentURL))
    return next(specifier, context);
  const urls = ['ts', 'tsx'].map((type) => new URL(specifier.replace(/js$/, type), context.parentURL));
  const url = urls.find(existsSync);
  return url === undefined ? next(specifier, context) : { url: url.href, shortCircuit: true };
}

/** Each test process loads about a thousand files, so they share the compiled ones. A file has one entry for runs with coverage, and one for others. */
const cache = new URL('../node_modules/.cache/typescript/', import.meta.url);
const lockFile = new URL('../package-lock.json', import.meta.url);
const hashOf = (...texts) => createHash('sha256').update(texts.join('\0')).digest('hex');
const hasSources = Boolean(process.env.NODE_V8_COVERAGE);
const compiler = hashOf(readFileSync(new URL(import.meta.url)), readFileSync(lockFile), hasSources);

function load(url, context, next) {
  const [, loader] = /\.(tsx?)$/.exec(url) ?? [];
  if (loader === undefined) return next(url, context);
  const sourcefile = fileURLToPath(url);
  const text = readFileSync(sourcefile, 'utf8');
  const entry = fileURLToPath(new URL(hashOf(url, hasSources), cache));
  const stamp = `// ${hashOf(compiler, text)}\n`;
  let source = readEntry(entry);
  if (!source.startsWith(stamp)) {
    source = stamp + compile(text, loader, sourcefile);
    writeEntry(entry, source);
  }
  return { format: 'module', source: source.slice(stamp.length), shortCircuit: true };
}

/** An entry may be missing. On Windows, it also cannot be opened while another process replaces it. */
function readEntry(entry) {
  try {
    return readFileSync(entry, 'utf8');
  } catch {
    return '';
  }
}

/** Renames a draft, because another process may be reading the entry. */
function writeEntry(entry, source) {
  mkdirSync(cache, { recursive: true });
  const draft = `${entry}.${randomUUID()}`;
  writeFileSync(draft, source);
  try {
    renameSync(draft, entry);
  } catch {
    // Windows does not replace a file that is open. Losing the entry only costs another compilation.
    rmSync(draft, { force: true });
  }
}

function compile(text, loader, sourcefile) {
  const { transformSync } = createRequire(import.meta.url)('esbuild');
  const { code } = transformSync(text, {
    loader,
    sourcefile,
    target: 'node26',
    sourcemap: 'inline',
    sourcesContent: hasSources,
    tsconfigRaw: {
      compilerOptions: { verbatimModuleSyntax: true, jsx: 'react-jsx', jsxImportSource: 'preact' },
    },
  });
  return code;
}

process.setSourceMapsEnabled(true);
registerHooks({ resolve, load });
