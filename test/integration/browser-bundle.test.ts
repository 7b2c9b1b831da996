import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { expect } from 'chai';
import { type BuildOptions, build } from 'esbuild';

const folder = fileURLToPath(new URL('../../dist/browser', import.meta.url));
const all = readdirSync(folder, { recursive: true, encoding: 'utf8' })
  .map((name) => name.replaceAll('\\', '/'))
  .filter((name) => name.endsWith('.js') && !name.startsWith('chunks/'));
/** What a page loads that joins a network. */
const joining = ['index.js', 'transports/ws.js'];

/** In KiB, of each file compressed by itself, as a server sends them. */
const MAX_GZIPPED = 165;

/** Reads the entries and what they import; finding a module of Node's, it throws. */
async function read(entryPoints: readonly string[], options: BuildOptions = {}) {
  const { metafile, outputFiles } = await build({
    absWorkingDir: folder,
    entryPoints: [...entryPoints],
    bundle: true,
    format: 'esm',
    platform: 'neutral',
    outdir: 'nowhere',
    write: false,
    metafile: true,
    logLevel: 'silent',
    ...options,
  });
  return {
    inputs: metafile?.inputs ?? {},
    text: (outputFiles ?? []).map((file) => file.text).join('\n'),
  };
}

/** An entry that only re-exports from the chunks has no source map. */
const hasCode = (path: string) => readFileSync(join(folder, path), 'utf8').includes('(');

function sourcesOf(path: string): string[] {
  const map = JSON.parse(readFileSync(join(folder, `${path}.map`), 'utf8'));
  return map.sources.map((source: string) => join(path, '..', source));
}

/** The parts that listen or claim are imported dynamically. */
async function loadedToJoin(): Promise<string[]> {
  const { inputs } = await read(joining);
  const loaded = new Set(joining);
  // The loop also visits the paths that it adds.
  for (const path of loaded)
    for (const one of inputs[path]?.imports ?? []) if (one.kind === 'import-statement') loaded.add(one.path);
  return [...loaded];
}

describe('the bundle for browsers', () => {
  it('imports only its own modules, and never calls require', async () => {
    const { inputs } = await read(all);
    expect(Object.keys(inputs)).to.include.members(all);
    expect(Object.keys(inputs).filter((path) => path.startsWith('..'))).to.deep.equal([]);
    const kinds = Object.values(inputs).flatMap(({ imports }) => imports.map(({ kind }) => kind));
    expect(new Set(kinds)).to.deep.equal(new Set(['import-statement', 'dynamic-import']));
  });

  it('uses no global of Node', async () => {
    const globals = ['Buffer', 'process', 'global', 'setImmediate', '__dirname', 'require', 'module'];
    // Replaces a name that nothing in the file declares, and no property of that name.
    const define = Object.fromEntries(globals.map((name) => [name, `NODE_${name}`]));
    const { text } = await read(all, { define });
    expect(text.match(/\bNODE_\w+/g) ?? []).to.deep.equal([]);
  });

  it('has each source file once across the entry points of a node', async () => {
    const { inputs } = await read(all.filter((name) => name !== 'client.js'));
    const sources = Object.keys(inputs).filter(hasCode).flatMap(sourcesOf);
    expect(sources.filter((source) => source.endsWith('src/base/errors.ts'))).to.have.lengthOf(1);
    expect(sources.filter((source, i) => sources.indexOf(source) < i)).to.deep.equal([]);
  });

  it('leaves claims out of what a page loads to join', async () => {
    const sources = (await loadedToJoin()).filter(hasCode).flatMap(sourcesOf);
    expect(sources.filter((source) => source.endsWith('src/node/disgover.ts'))).to.have.lengthOf(1);
    expect(sources.filter((source) => source.includes('features/claim/'))).to.deep.equal([]);
  });

  it(`is at most ${MAX_GZIPPED} KiB for a page that joins over WebSocket`, async () => {
    const paths = await loadedToJoin();
    const sizes = paths.map((path) => gzipSync(readFileSync(join(folder, path)), { level: 9 }).length);
    const kibibytes = sizes.reduce((sum, size) => sum + size, 0) / 1_024;
    const figures = paths.map((path, i) => `${path} ${sizes[i]} B`).join(', ');
    expect(kibibytes, figures).to.be.at.most(MAX_GZIPPED);
  });
});
