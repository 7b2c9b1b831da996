// Copies frames into shared slabs. A buffer per frame costs several times the copy (bench: `simulate`).

const SLAB_BYTES = 65_536;
/** Longer frames get their own buffer, so that little of a slab is wasted. */
const LONGEST = SLAB_BYTES / 8;

let slab = new Uint8Array(0);
let used = 0;

/** The copy retains its whole slab, so do not keep it for long. */
export function copyOf(frame: Uint8Array): Uint8Array {
  const { length } = frame;
  if (length > LONGEST) return new Uint8Array(frame);
  if (used + length > slab.length) {
    slab = new Uint8Array(SLAB_BYTES);
    used = 0;
  }
  const copy = new Uint8Array(slab.buffer, used, length);
  copy.set(frame);
  used += length;
  return copy;
}
