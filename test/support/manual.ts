// The code blocks of the manual, for tests that run them.

import { readInRoot } from './programs.js';

/** The first block of the document that contains the text. */
export function codeIn(document: string, text: string): string {
  const blocks = Array.from(readInRoot(document).matchAll(/^ *```\w+\n(.*?)^ *```$/gms), ([, code]) => code);
  const block = blocks.find((code) => code?.includes(text));
  if (block === undefined) throw new Error(`${document} has no code with ${text}`);
  return block;
}
