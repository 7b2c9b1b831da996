// Synchronous SHA-256, which WebCrypto does not offer.

import { hash } from 'node:crypto';

const BYTES = 32;

export function sha256(bytes: Uint8Array): Uint8Array {
  // For short inputs, Node returns hex several times faster than a Buffer (bench: `micro key`).
  const text = hash('sha256', bytes, 'hex');
  const digest = new Uint8Array(BYTES);
  for (let i = 0; i < BYTES; i++)
    digest[i] = (nibble(text.charCodeAt(2 * i)) << 4) | nibble(text.charCodeAt(2 * i + 1));
  return digest;
}

/** The value of a lower-case hex digit. */
function nibble(code: number): number {
  return code < 58 ? code - 48 : code - 87;
}
