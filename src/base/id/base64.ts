// Padded base64 (RFC 4648 §4), the text form of ids and keys.

import { base64pad } from 'multiformats/bases/base64';
import { binaryText } from './bytes.js';

/** The longest id. Longer inputs are rare, and could exceed the argument limit of `binaryText`. */
const MAX_SHORT_BYTES = 255;

export function base64Of(bytes: Uint8Array): string {
  // multiformats appends character by character. V8 keeps such an id as a rope of 550 B, and not in 50 B.
  return bytes.length > MAX_SHORT_BYTES ? base64pad.baseEncode(bytes) : btoa(binaryText(bytes));
}

/** @throws Error for characters outside the alphabet, and for trailing bits that are not zero. */
export function bytesOfBase64(text: string): Uint8Array {
  return base64pad.baseDecode(text);
}
