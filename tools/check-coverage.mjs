// Checks the line coverage of each folder against its minimum. It reads c8's summary in coverage/.
// .c8rc.json includes `file:/**`, because c8 names the sources of a bundle by their URLs. Without that
// pattern, every line of a loaded chunk counts as covered.
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { transformSync } from 'esbuild';

const root = fileURLToPath(new URL('..', import.meta.url));
const strict = new Set([
  'src/base/id',
  'src/base/wire',
  'src/dht/arbitration',
  'src/dht/kademlia/lookup',
  'src/dht/kademlia/routing',
  'src/dht/entities/reader',
  'src/dht/entities/contacts',
]);

/** Files with only types have no code to cover. Browser versions have code, and run only in the bundle. */
const isTypesOnly = (file) =>
  !file.endsWith('.browser.ts') &&
  transformSync(readFileSync(join(root, file)), { loader: 'ts' }).code === '';

const groups = new Map();
const summary = JSON.parse(readFileSync(join(root, 'coverage', 'coverage-summary.json'), 'utf8'));
for (const [path, { lines }] of Object.entries(summary)) {
  if (path === 'total') continue;
  const file = relative(root, path).replaceAll('\\', '/');
  if (isTypesOnly(file)) continue;
  const name = /^src\/(?:(?:base|io|net|dht(?:\/kademlia|\/entities|\/features)?)\/)?[^/]+(?=\/)|^[^/]+/.exec(
    file,
  )[0];
  const group = groups.get(name) ?? { covered: 0, total: 0 };
  groups.set(name, { covered: group.covered + lines.covered, total: group.total + lines.total });
}

for (const [name, { covered, total }] of [...groups].sort()) {
  const percent = (100 * covered) / total;
  const wanted = strict.has(name) ? 95 : 85;
  const isMet = percent >= wanted;
  console.log(
    `${isMet ? 'ok ' : 'LOW'} ${percent.toFixed(1).padStart(5)} % of lines, ${wanted} wanted: ${name}`,
  );
  if (!isMet) process.exitCode = 1;
}
