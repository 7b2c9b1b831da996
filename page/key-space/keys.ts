// The keys of ids, and their XOR distances (docs/contributing/protocol.md).

import { sha256 } from '@noble/hashes/sha2.js';

export const KEY_BITS = 256;

const MAX_KEYS = 2_000;
const keys = new Map<string, bigint>();

function keyOf(id: string): bigint {
  let key = keys.get(id);
  if (key !== undefined) return key;
  const bytes = Uint8Array.from(atob(id), (character) => character.charCodeAt(0));
  key = sha256(bytes).reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n);
  if (keys.size < MAX_KEYS) keys.set(id, key);
  return key;
}

export function bitsOf(id: string): string {
  return keyOf(id).toString(2).padStart(KEY_BITS, '0');
}

/** The ids whose keys have the same number of leading bits in common with one key. */
export interface Band {
  readonly sharedBits: number;
  readonly ids: readonly string[];
}

/** The farthest band and id come first. Around a node, the bands are the ranges of its k-buckets. */
export function bandsAround(origin: string, ids: readonly string[]): readonly Band[] {
  const key = keyOf(origin);
  const distances = ids.map((id) => ({ id, distance: keyOf(id) ^ key }));
  const bands: { sharedBits: number; ids: string[] }[] = [];
  for (const { id, distance } of distances.sort((a, b) => (a.distance < b.distance ? 1 : -1))) {
    const sharedBits = KEY_BITS - (distance === 0n ? 0 : distance.toString(2).length);
    if (bands.at(-1)?.sharedBits !== sharedBits) bands.push({ sharedBits, ids: [] });
    bands.at(-1)?.ids.push(id);
  }
  return bands;
}
