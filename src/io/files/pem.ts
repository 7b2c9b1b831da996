// Keys and certificates in PEM (RFC 7468), as they are copied and pasted.

import { decodeText } from './decode-text.js';

const block = /-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \1-----/gs;
const LINE_LENGTH = 64;

/**
 * The PEM blocks of a file or a string, laid out as OpenSSL reads them. Text around the blocks is left out. Variables of the
 * environment often hold `\n` as two characters, or blanks, for line ends. Empty where there is no block.
 */
export function pemOf(saved: string | Uint8Array): string {
  const blocks = decodeText(saved).text.matchAll(block);
  return Array.from(blocks, ([, label, body = '']) => {
    const lines = linesOf(body.replace(/\\r|\\n/g, '\n'));
    return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
  }).join('');
}

function linesOf(body: string): readonly string[] {
  // Headers, as of an encrypted key, have lines of their own.
  if (body.includes(':')) return body.trim().split(/[^\S\n]*\n[^\S\n]*/);
  return body.replace(/\s+/g, '').match(new RegExp(`.{1,${LINE_LENGTH}}`, 'g')) ?? [];
}
