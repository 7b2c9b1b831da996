// Small strings of bytes side by side in slabs: an ArrayBuffer of its own costs more than the bytes of a contact (bench: `memory`).

/** Small: a single string that is kept for long keeps its slab, and nothing more. */
const SLAB_BYTES = 4_096;
/** Longer ones have a buffer of their own. */
const MAX_BYTES = 256;

class Slabs {
  #slab = new Uint8Array(SLAB_BYTES);
  #used = 0;

  /** A copy of `bytes` from `start` to `end`, of no more than MAX_BYTES. */
  copyOf(bytes: Uint8Array, start: number, end: number): Uint8Array {
    const length = end - start;
    if (this.#used + length > SLAB_BYTES) {
      this.#slab = new Uint8Array(SLAB_BYTES);
      this.#used = 0;
    }
    const slab = this.#slab;
    const at = this.#used;
    this.#used += length;
    // Shorter than what a call to the engine's own copy costs.
    for (let i = 0; i < length; i++) slab[at + i] = bytes[start + i] as number;
    return slab.subarray(at, this.#used);
  }
}

const passing = new Slabs();
const kept = new Slabs();

/** A copy of `bytes` from `start` to `end`. */
export function copyOf(bytes: Uint8Array, start = 0, end: number = bytes.length): Uint8Array {
  return end - start > MAX_BYTES
    ? new Uint8Array(bytes.subarray(start, end))
    : passing.copyOf(bytes, start, end);
}

/** The same bytes apart from those that soon go: one of forty that stays would keep the memory of all. */
export function keptCopyOf(bytes: Uint8Array): Uint8Array {
  return bytes.length > MAX_BYTES ? bytes : kept.copyOf(bytes, 0, bytes.length);
}
