// The nonces of HELLOs that came in: one that comes again was recorded. Proofs do not rest on it, since they cover a nonce of ours, too.

import { binaryText } from '../../base/id/bytes.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';

export class SeenNonces {
  readonly #seen = new LatestMap<string, true>(limits.noncesRemembered);

  get size(): number {
    return this.#seen.size;
  }

  /** False when it was there. */
  add(nonce: Uint8Array): boolean {
    const text = binaryText(nonce);
    if (this.#seen.has(text)) return false;
    this.#seen.set(text, true);
    return true;
  }
}
