// The browser version of platform.ts.

import { sha256 as digest } from '@noble/hashes/sha2.js';

export * from './crypto.browser.js';

export const isPage = true;

export function sha256(bytes: Uint8Array): Uint8Array {
  return digest(bytes);
}

/** Browsers cannot detect a Proxy. */
export function mayHoldProxy(_object: object): boolean {
  return true;
}

/** The message already starts with its code. */
export function warn(message: string, _code: string, detail: string | undefined): void {
  console.warn(`disgover: ${message}`, ...(detail === undefined ? [] : [detail]));
}
