// Prepares a clone: installs from the lock file and builds `dist`. Each step runs only if its inputs changed.
// It runs before anything is installed, so it imports only Node's own modules. npm runs it as `prepare`:
// after `npm install` and `npm ci` in a clone, before packing, and when a project installs from a git URL.
//   --build        builds even when nothing changed
//   --keep-build   builds only if there is no build yet
//   --bench        also installs the dependencies of bench/
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  chmodSync,
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const inRoot = (...names) => join(root, ...names);

/** Lists the files under a path, sorted. */
const filesOf = (path) => {
  if (!existsSync(path)) return [];
  if (statSync(path).isFile()) return [path];
  return readdirSync(path, { recursive: true })
    .map((name) => join(path, name))
    .filter((name) => statSync(name).isFile())
    .sort();
};

/** Hashes names and contents. Unlike file times, the hash survives a checkout and detects deleted files. */
const digestOf = (...paths) => {
  const hash = createHash('sha256');
  for (const file of paths.flatMap(filesOf))
    hash
      .update(`${relative(root, file)}\0`)
      .update(readFileSync(file))
      .update('\0');
  return hash.digest('hex');
};

const run = (title, command, args, options) => {
  console.error(`disgover: ${title}`);
  // The output of npm and the compiler is shown only on failure.
  const { status, error, stdout, stderr } = spawnSync(command, args, {
    cwd: root,
    encoding: 'utf8',
    ...options,
  });
  if (status === 0) return;
  console.error(error?.message ?? `${stdout}${stderr}`);
  process.exit(1);
};

/** The packages of a lock file, by their paths. npm also writes a lock file of the installed packages. */
const packagesIn = (path) => (existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')).packages : {});

const isInstalled = (directory) => {
  const installed = packagesIn(join(directory, 'node_modules', '.package-lock.json'));
  // Optional packages are those of other platforms.
  return Object.entries(packagesIn(join(directory, 'package-lock.json')))
    .filter(([path, { optional }]) => path.startsWith('node_modules/') && !optional)
    .every(([path, { version }]) => path in installed && installed[path].version === version);
};

const install = (title, directory) => {
  if (isInstalled(directory)) return;
  // Install development dependencies even if NODE_ENV is "production". Skip scripts: no dependency needs one,
  // and `prepare` would run this file again.
  const options = ['--include=dev', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
  run(title, 'npm', ['ci', ...options], { cwd: directory, shell: process.platform === 'win32' });
};

install('installing dependencies', root);
if (process.argv.includes('--bench') && existsSync(inRoot('bench', 'package-lock.json'))) {
  install('installing what bench/ compares with', inRoot('bench'));
}

const dist = inRoot('dist');
if (process.argv.includes('--keep-build') && existsSync(dist)) process.exit(0);
if (process.argv.includes('--build')) rmSync(dist, { recursive: true, force: true });
const settings = [
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'tsconfig.build.json',
  join('tools', 'notices.mjs'),
];
const sources = ['src', 'transports', 'arbiters'];
const isMadeFrom = (path, digest) => existsSync(path) && readFileSync(path, 'utf8') === digest;
const stampOf = (directory, part = 'disgover') => join(directory, `.${part}-stamp`);
const bundlers = {
  node: join('tools', 'bundle-node.mjs'),
  fallbacks: join('tools', 'bundle-fallbacks.mjs'),
  browser: join('tools', 'browser'),
  explorer: join('tools', 'bundle-explorer.mjs'),
};
const pruner = join('tools', 'prune-declarations.mjs');
const tools = [
  join('tools', 'internals.ts'),
  join('tools', 'load-k-bucket.cjs'),
  pruner,
  ...Object.values(bundlers),
];
const inputs = [...sources, 'page', ...tools, ...settings];
const digest = digestOf(...inputs.map((name) => inRoot(name)));

if (!isMadeFrom(stampOf(dist), digest)) {
  // Build in another folder and rename it. `dist` is then never half built, and keeps no output of deleted
  // sources.
  const fresh = inRoot(`.dist-${process.pid}`);
  process.on('exit', () => rmSync(fresh, { recursive: true, force: true }));
  const compiler = inRoot('node_modules', 'typescript', 'bin', 'tsc');
  run('building', process.execPath, [compiler, '-p', 'tsconfig.build.json', '--outDir', fresh]);
  run('pruning the declarations', process.execPath, [pruner, fresh]);
  run('bundling for Node', process.execPath, [bundlers.node, fresh]);
  run('bundling the fallbacks', process.execPath, [bundlers.fallbacks, fresh]);
  // `npx disgover` in a clone needs it.
  chmodSync(join(fresh, 'cli', 'main.js'), 0o755);

  // The browser builds are the slowest, and most changes do not affect them.
  const forNode = ['actors', 'agent', 'cli', 'control', 'testing'].map((name) => inRoot('src', name));
  const shared = sources.flatMap((name) => filesOf(inRoot(name)));
  const forBrowsers = shared.filter((file) => !forNode.some((folder) => file.startsWith(join(folder, '/'))));
  const build = (title, name, own, command) => {
    const digest = digestOf(...forBrowsers, ...[...own, ...settings].map((input) => inRoot(input)));
    const directory = join(fresh, name);
    if (isMadeFrom(stampOf(dist, name), digest)) {
      cpSync(join(dist, name), directory, { recursive: true });
    } else {
      run(title, process.execPath, command(directory));
    }
    writeFileSync(stampOf(fresh, name), digest);
  };
  const bundler = join(bundlers.browser, 'bundle.mjs');
  build('bundling for browsers', 'browser', [bundlers.browser], (directory) => [bundler, directory]);
  build('building the page of the agent', 'page', ['page'], (directory) => {
    const vite = inRoot('node_modules', 'vite', 'bin', 'vite.js');
    return [vite, 'build', 'page', '--outDir', directory, '--emptyOutDir', '--logLevel', 'warn'];
  });
  run('bundling the explorer', process.execPath, [bundlers.explorer, fresh]);

  writeFileSync(stampOf(fresh), digest);
  rmSync(dist, { recursive: true, force: true });
  renameSync(fresh, dist);
}
