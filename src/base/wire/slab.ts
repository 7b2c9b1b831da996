// A slab allocator for short byte arrays. An ArrayBuffer costs more memory than a contact (bench: `memory`).

/** Slabs are small because one long-lived array retains its whole slab. */
const SLAB_BYTES = 4_096;
/** Longer arrays get their own buffer. */
const MAX_BYTES = 256;

class Slabs {
  #slab = new Uint8Array(SLAB_BYTES);
  #used = 0;

  /** Copies a range of at most MAX_BYTES into the current slab. */
  copyOf(bytes: Uint8Array, start: number, end: number): Uint8Array {
    const length = end - start;
    if (this.#used + length > SLAB_BYTES) {
      this.#slab = new Uint8Array(SLAB_BYTES);
      this.#used = 0;
    }
    const slab = this.#slab;
    const at = this.#used;
    this.#used += length;
    // For so few bytes, a loop is faster than `set`.
    for (let i = 0; i < length; i++) slab[at + i] = bytes[start + i] as number;
    return slab.subarray(at, this.#used);
  }
}

const passing = new Slabs();
const kept = new Slabs();

export function copyOf(bytes: Uint8Array, start = 0, end: number = bytes.length): Uint8Array {
  return end - start > MAX_BYTES
    ? new Uint8Array(bytes.subarray(start, end))
    : passing.copyOf(bytes, start, end);
}

/** Copies long-lived bytes to separate slabs. In a mixed slab they would keep about 40 dead arrays alive. */
export function keptCopyOf(bytes: Uint8Array): Uint8Array {
  return bytes.length > MAX_BYTES ? bytes : kept.copyOf(bytes, 0, bytes.length);
}
