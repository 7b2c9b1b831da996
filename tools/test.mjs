// `npm test`: all tests but those of the package, in two processes beside each other. The last line counts the tests of both.
// `npm test -- test/dht/lookup/*.test.ts --grep something` runs only these files, in one process. Other options are mocha's, too.
import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const mocha = join(root, 'node_modules', 'mocha', 'bin', 'mocha.js');
const options = process.argv.slice(2);

/** Both take about as long, where each has a processor; the first often waits for other processes, which need one, too. */
const first = ['integration', 'hostile'];
const halves = [
  first.map((folder) => `test/${folder}/**/*.test.ts`),
  ['test/**/*.test.ts', ...[...first, 'package'].map((folder) => `--ignore=test/${folder}/**`)],
];
const hasFiles = options.some((option) => option.endsWith('.ts'));

const folder = mkdtempSync(join(tmpdir(), 'disgover-test-'));
const children = [];

/** Runs mocha and resolves to the counts of its tests. `output`: a file, or undefined for our own. */
const run = (files, output) => {
  const countsFile = join(folder, `${children.length}.json`);
  const stream = output === undefined ? 'inherit' : openSync(output, 'a');
  const child = spawn(process.execPath, [mocha, ...files, ...options], {
    cwd: root,
    env: { ...process.env, DISGOVER_TEST_COUNTS: countsFile },
    stdio: ['ignore', stream, stream],
  });
  children.push(child);
  return new Promise((resolve) => {
    child.once('exit', (code) => {
      // Another reporter than ours leaves none.
      const counts = existsSync(countsFile) ? JSON.parse(readFileSync(countsFile, 'utf8')) : {};
      const { passed = 0, failed = 0, skipped = 0 } = counts;
      // A run that broke off, leaked or hung has failed, even where each test that it reached has passed.
      resolve({ passed, failed: failed || Number(code !== 0), skipped });
    });
  });
};

const kept = join(folder, 'output');
const printKept = () => existsSync(kept) && process.stdout.write(readFileSync(kept));
process.on('exit', () => rmSync(folder, { recursive: true }));
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, () => {
    for (const child of children) child.kill(signal);
    printKept();
    process.exit(1);
  });
}

const runs = hasFiles ? [run([])] : [run(halves[0]), run(halves[1], kept)];
const total = { passed: 0, failed: 0, skipped: 0 };
for (const counts of await Promise.all(runs)) for (const name in total) total[name] += counts[name];
printKept();
const { passed, failed, skipped } = total;
if (process.env.DISGOVER_TEST_COUNTS) writeFileSync(process.env.DISGOVER_TEST_COUNTS, JSON.stringify(total));
if (passed + failed + skipped > 0)
  console.log(`${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`);
process.exitCode = Number(failed > 0);
