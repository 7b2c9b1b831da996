// The code blocks of the manual, for tests that run them. A block is marked after its language: ```js sample=NAME

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { readInRoot, root } from './programs.js';

const pages = readdirSync(join(root, 'docs')).flatMap((name) => (name.endsWith('.md') ? `docs/${name}` : []));
const blocks = ['README.md', ...pages].flatMap((page) => [
  ...readInRoot(page).matchAll(/^ *```\w+ sample=(\S+)\n(.*?)^ *```$/gms),
]);

/** The block with this mark, on whichever page it is. */
export function sample(name: string): string {
  const marked = blocks.filter(([, mark]) => mark === name);
  if (marked.length !== 1) throw new Error(`the manual has ${marked.length} samples named ${name}`);
  return marked[0]?.[2] as string;
}
