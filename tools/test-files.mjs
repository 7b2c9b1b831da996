// Lists the test files, and decides which of them are left to `npm run test:all`.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Directories and files that start many processes, or simulate large networks or long times. */
const SLOW = [
  'integration/',
  'histories/saved',
  'scenarios/',
  'agent/control',
  'agent/grace',
  'agent/interop/killed-agents',
  'agent/own-trouble',
  'agent/page/page',
  'agent/registry/moves',
  'cli/hops/matrix',
  'cli/hops/traffic',
  'cluster/partitions',
  'cluster/separate-clusters',
  'cluster/twins',
  'compliance/etcd',
  'control/backends/etcd',
  'control/backends/etcd-access',
  'control/backends/etcd-data',
  'control/recovery',
  'hostile/attacks',
  'hostile/signed',
  'testing/hops/measure-hops',
];

/** Exceptions to `SLOW`, so that `npm test` runs each part of the product from end to end. */
const QUICK = [
  'integration/browser-bundle',
  'integration/cli-claim',
  'integration/documents',
  'integration/relay',
  'integration/resolver',
  'integration/tls',
  'integration/ws',
  'scenarios/bootstrap',
  'scenarios/claim',
  'scenarios/goodbye',
  'scenarios/partition',
  'scenarios/sets',
  'scenarios/take-over',
  'scenarios/user-arbiters',
  'scenarios/watch',
];

const matches = (file, name) =>
  name.endsWith('/') ? file.startsWith(`test/${name}`) : file === `test/${name}.test.ts`;
const isIn = (names, file) => names.some((name) => matches(file, name));

/** The tests of the packed package need a registry, so they run only when they are named. */
export const allFiles = readdirSync(new URL('../test', import.meta.url), { recursive: true })
  .map((name) => `test/${name.replaceAll('\\', '/')}`)
  .filter((file) => file.endsWith('.test.ts') && !file.startsWith('test/package/'))
  .sort();

export const quickFiles = allFiles.filter((file) => !isIn(SLOW, file) || isIn(QUICK, file));

const missing = [...SLOW, ...QUICK].filter((name) => !allFiles.some((file) => matches(file, name)));
if (missing.length > 0)
  throw new Error(`tools/test-files.mjs names tests that do not exist: ${missing.join(', ')}`);

const USES_BUILD = /node:child_process|\bdist[/']|['`]disgover['/$]/;

/** Whether one of these tests, or a helper that it imports, may run the built package instead of the sources. */
export function needsBuild(files) {
  const reached = new Set(files);
  // The loop also visits the files that it adds, each once.
  for (const file of reached) {
    // It may be a pattern, which mocha expands.
    if (!existsSync(file)) return true;
    const text = readFileSync(file, 'utf8');
    if (USES_BUILD.test(text)) return true;
    for (const [, path] of text.matchAll(/from '(\.[^']+)\.js'/g))
      if (!/\.\.\/(?:src|transports|arbiters)\//.test(path)) reached.add(join(dirname(file), `${path}.ts`));
  }
  return false;
}
