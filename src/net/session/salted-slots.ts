// Hashes names to a fixed number of slots, so that peers cannot grow a table.

import { sha256 } from '#platform';
import { utf8 } from '../../base/id/bytes.js';

const SALT_BYTES = 32;

/** The secret salt keeps a peer from choosing names that collide with those of others. */
export class SaltedSlots {
  readonly #count: number;
  readonly #randomBytes: (count: number) => Uint8Array;
  #salt: Uint8Array | undefined;

  constructor(count: number, randomBytes: (count: number) => Uint8Array) {
    this.#count = count;
    this.#randomBytes = randomBytes;
  }

  /** A slot from 0 to `count` - 1. */
  of(name: string): number {
    this.#salt ??= this.#randomBytes(SALT_BYTES);
    const digest = sha256(Uint8Array.of(...this.#salt, ...utf8(name)));
    return new DataView(digest.buffer, digest.byteOffset).getUint32(0) % this.#count;
  }
}
