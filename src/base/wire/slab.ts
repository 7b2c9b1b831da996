// A slab allocator for short byte arrays. An ArrayBuffer costs more memory than a contact (bench: `memory`).
//
// One live array retains its whole slab, so arrays share a slab only with others of a similar lifetime. Whatever stores
// an array beyond the current call moves it out of the slabs of `copyOf`, which are nearly all garbage.

/** Slabs are small because one long-lived array retains its whole slab. */
const SLAB_BYTES = 4_096;
/** Longer arrays get their own buffer. */
const MAX_BYTES = 256;

class Slabs {
  #slab = new Uint8Array(0);
  #used = 0;
  readonly #onSlab: ((slab: ArrayBufferLike) => void) | undefined;

  constructor(onSlab?: (slab: ArrayBufferLike) => void) {
    this.#onSlab = onSlab;
  }

  /** Copies a range into the current slab, unless it is too long. */
  copyOf(bytes: Uint8Array, start: number, end: number): Uint8Array {
    const length = end - start;
    if (length > MAX_BYTES) return new Uint8Array(bytes.subarray(start, end));
    if (this.#used + length > this.#slab.length) {
      this.#slab = new Uint8Array(SLAB_BYTES);
      this.#used = 0;
      this.#onSlab?.(this.#slab.buffer);
    }
    const slab = this.#slab;
    const at = this.#used;
    this.#used += length;
    // For so few bytes, a loop is faster than `set`.
    for (let i = 0; i < length; i++) slab[at + i] = bytes[start + i] as number;
    return slab.subarray(at, this.#used);
  }
}

const lifetimes = new WeakMap<ArrayBufferLike, 'kept' | 'lasting'>();
const passing = new Slabs();
const interned = new Slabs();
const kept = new Slabs((slab) => lifetimes.set(slab, 'kept'));
const lasting = new Slabs((slab) => lifetimes.set(slab, 'lasting'));

export function copyOf(bytes: Uint8Array, start = 0, end: number = bytes.length): Uint8Array {
  return passing.copyOf(bytes, start, end);
}

/** A copy for an interned contact. Most of those belong to nodes, or to the rows of a cluster. */
export function internedCopyOf(bytes: Uint8Array, start = 0, end: number = bytes.length): Uint8Array {
  return interned.copyOf(bytes, start, end);
}

/** Moves bytes into the slabs of stored arrays, unless they are there already. */
export function keptCopyOf(bytes: Uint8Array): Uint8Array {
  return bytes.length > MAX_BYTES || lifetimes.has(bytes.buffer)
    ? bytes
    : kept.copyOf(bytes, 0, bytes.length);
}

/** Moves stored bytes once more when they have turned out to last, because their neighbours may all have been deleted. */
export function lastingCopyOf(bytes: Uint8Array): Uint8Array {
  const isInPlace = bytes.length > MAX_BYTES || lifetimes.get(bytes.buffer) === 'lasting';
  return isInPlace ? bytes : lasting.copyOf(bytes, 0, bytes.length);
}
