// Repairs pasted PEM (RFC 7468).

import { decodeText } from './decode-text.js';

const block = /-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \1-----/gs;
const LINE_LENGTH = 64;

/**
 * Extracts the PEM blocks of a text and formats them for OpenSSL. It accepts spaces or a literal `\n` as line
 * ends, which are common in environment variables. Returns an empty string if there is no block.
 */
export function pemOf(saved: string | Uint8Array): string {
  const blocks = decodeText(saved).text.matchAll(block);
  return Array.from(blocks, ([, label, body = '']) => {
    const lines = linesOf(body.replace(/\\r|\\n/g, '\n'));
    return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
  }).join('');
}

/** Whether a block lacks its beginning or its end, as in a file that is still being written. `pemOf` leaves it out. */
export function hasIncompleteBlock(saved: string | Uint8Array): boolean {
  return /-----(?:BEGIN|END) |(?:^|\n)-{1,5}(?:(?<=-----)B(?:E(?:G(?:IN?)?)?)?)?$/.test(
    decodeText(saved).text.replace(block, ''),
  );
}

function linesOf(body: string): readonly string[] {
  // Headers, such as those of an encrypted key, must keep their lines.
  if (body.includes(':')) return body.trim().split(/[^\S\n]*\n[^\S\n]*/);
  return body.replace(/\s+/g, '').match(new RegExp(`.{1,${LINE_LENGTH}}`, 'g')) ?? [];
}
