// The pages of the manual, and its code blocks for tests that run them.
// A block is marked after its language: ```js sample=NAME

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { readInRoot, root } from './programs.js';

/** The Markdown files in a folder of the repository, at any depth. */
export const pagesIn = (folder: string): string[] =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md') && !name.includes('node_modules'))
    .map((name) => join(folder, name));

/** The pages that only forward from the paths of earlier releases, each with the anchors that it had. */
export const formerPages: ReadonlyMap<string, string[]> = new Map(
  readInRoot('test/fixtures/manual-former-anchors.txt')
    .trim()
    .split('\n')
    .map((line) => {
      const [name, ...anchors] = line.split(' ');
      return [`docs/${name}`, anchors];
    }),
);

export const pages: readonly string[] = pagesIn('docs').filter((page) => !formerPages.has(page));

const blocks = ['README.md', ...pages].flatMap((page) => [
  ...readInRoot(page).matchAll(/^ *```\w+ sample=(\S+)\n(.*?)^ *```$/gms),
]);

/** The block with this mark, on whichever page it is. */
export function sample(name: string): string {
  const marked = blocks.filter(([, mark]) => mark === name);
  if (marked.length !== 1) throw new Error(`the manual has ${marked.length} samples named ${name}`);
  return marked[0]?.[2] as string;
}
