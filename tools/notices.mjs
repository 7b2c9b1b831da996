// The licences of bundled packages must accompany every copy.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const modules = fileURLToPath(new URL('../node_modules', import.meta.url));

/** Adds the terms of the MIT licence wherever a notice only links to them, as that of multiformats does. */
export function withLicenceTexts(notices) {
  const ours = readFileSync(new URL('../LICENSE', import.meta.url), 'utf8');
  const terms = ours.slice(ours.indexOf('Permission is hereby granted')).trim();
  return notices.replaceAll(
    /^MIT: https:.*\nApache-2\.0: https:.*$/gm,
    `$&\n\nIt is used under the MIT licence:\n\n${terms}`,
  );
}

/** Writes NOTICES.txt into `directory`. `inputs`: the paths of all bundled files. */
export function writeNotices(directory, inputs) {
  const packages = new Set(
    inputs.flatMap(
      (path) => /node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path.replaceAll('\\', '/'))?.[1] ?? [],
    ),
  );
  const notices = [...packages].sort().map((name) => {
    const folder = join(modules, name);
    const { version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
    const licence = readdirSync(folder).find((file) => /^licen[cs]e/i.test(file));
    return `${name} ${version}\n\n${readFileSync(join(folder, licence), 'utf8').trim()}\n`;
  });
  writeFileSync(join(directory, 'NOTICES.txt'), withLicenceTexts(notices.join(`\n${'-'.repeat(80)}\n\n`)));
}
