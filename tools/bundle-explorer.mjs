// Bundles page/explorer into one file that also opens from a disk: `bundle-explorer.mjs DIST`.
// Its engine is the browser build in DIST, so its nodes are those of the package.
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'rolldown';

const page = fileURLToPath(new URL('../page', import.meta.url));
const [dist] = process.argv.slice(2);
const read = (path) => readFileSync(join(page, path), 'utf8');
const { exports } = JSON.parse(read('../package.json'));

const fromBrowserBuild = {
  name: 'the browser build',
  resolveId(name) {
    if (!/^disgover(?:\/|$)/.test(name)) return undefined;
    return join(dist, exports[name.replace('disgover', '.')].browser.replace('./dist', ''));
  },
};

async function bundle(input, define = {}) {
  const { output } = await build({
    cwd: page,
    input,
    platform: 'browser',
    resolve: { conditionNames: ['browser', 'import'] },
    transform: { target: 'es2022', define },
    plugins: [fromBrowserBuild],
    write: false,
    output: { format: 'iife', codeSplitting: false, minify: true, comments: false },
  });
  return output[0].code;
}

const worker = await bundle('explorer/worker/main.ts');
const script = await bundle('explorer/main.tsx', { WORKER_SOURCE: JSON.stringify(worker) });
if (/<\/script|<!--/i.test(script)) throw new Error('the bundle cannot stand inside a script element');
const style = ['base.css', 'key-space/style.css', 'explorer/style.css'].map(read).join('\n');
const notices = ['browser', 'page'].map((part) => readFileSync(join(dist, part, 'NOTICES.txt'), 'utf8'));

const hashOf = (text) => `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
// The user's arbiter needs `eval`. Its thread inherits this policy, and so can reach neither an agent nor any other server.
const policy = `default-src 'none'; script-src ${hashOf(script)} 'unsafe-eval'; worker-src blob:; style-src ${hashOf(style)}; img-src data:; base-uri 'none'; form-action 'none'`;

writeFileSync(
  join(dist, 'page', 'explorer.html'),
  `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>disgover explorer: Kademlia and arbiters at work</title>
<link rel="icon" href="data:image/svg+xml,${encodeURIComponent(read('icon.svg'))}">
<style>${style}</style>
<script type="module">${script}</script>
</head>
<body><noscript>The explorer needs JavaScript.</noscript></body>
</html>
<!--
${notices.join('\n').replaceAll('-->', '-- >')}
-->
`,
);
