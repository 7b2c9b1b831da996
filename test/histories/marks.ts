// Lists the marks in the sources, including those that no history reaches.

import { readdirSync, readFileSync } from 'node:fs';

const FOLDERS = ['../../src/', './'];
const CALL = /(?<![\w.#])mark\(\s*(['"])(.+?)\1\s*[,)]/g;

/** The first argument of each call of `mark` in the text. */
function marksIn(text: string): string[] {
  return Array.from(text.matchAll(CALL), ([, , name]) => name as string);
}

/** The marks of the product, and those of the scenes and models. */
export function declaredMarks(): string[] {
  return FOLDERS.map((path) => new URL(path, import.meta.url)).flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts') && !file.endsWith('.test.ts'))
      .flatMap((file) => marksIn(readFileSync(new URL(file, folder), 'utf8'))),
  );
}
