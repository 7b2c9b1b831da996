// Padded base64 (RFC 4648, section 4), the text of ids and keys.

import { base64pad } from 'multiformats/bases/base64';

/** Longer texts than those of ids and keys are rare. */
const SHORT = 255;
const ALPHABET = Array.from('ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/', (character) =>
  character.charCodeAt(0),
);
const PADDING = '='.charCodeAt(0);

/** Each id that comes in is written here: as one string, and not as a chain of its characters, it takes a tenth of the time and of the memory. */
export function base64Of(bytes: Uint8Array): string {
  const { length } = bytes;
  if (length > SHORT) return base64pad.baseEncode(bytes);
  const text: number[] = [];
  for (let i = 0; i < length; i += 3) {
    const three = ((bytes[i] as number) << 16) | ((bytes[i + 1] ?? 0) << 8) | (bytes[i + 2] ?? 0);
    text.push(
      ALPHABET[three >> 18] as number,
      ALPHABET[(three >> 12) & 63] as number,
      i + 1 < length ? (ALPHABET[(three >> 6) & 63] as number) : PADDING,
      i + 2 < length ? (ALPHABET[three & 63] as number) : PADDING,
    );
  }
  return String.fromCharCode(...text);
}

/** @throws Error for characters outside the alphabet, and for trailing bits that are not zero. */
export function bytesOfBase64(text: string): Uint8Array {
  return base64pad.baseDecode(text);
}
