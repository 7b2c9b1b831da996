// The first bits of a key as one number: enough to order keys and to tell regions apart, and quick.

import type { Key } from './key.js';

export const PREFIX_BITS = 32;

/** The first 32 bits of a key, as a number. */
export function prefixOf(key: Key): number {
  // By index: to take bytes apart makes an object of each.
  const first = ((key[0] as number) << 24) | ((key[1] as number) << 16);
  return (first | ((key[2] as number) << 8) | (key[3] as number)) >>> 0;
}

/** How far a key is from another, as a share of the whole key space: from 0 to below 1. */
export function shareBetween(a: Key, b: Key): number {
  return ((prefixOf(a) ^ prefixOf(b)) >>> 0) / 2 ** PREFIX_BITS;
}
