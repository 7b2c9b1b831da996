// A queue of frames in one buffer. As separate objects, small frames would take many times their size.

const LENGTH_BYTES = 4;
const NOTHING = new Uint8Array(0);

/** The queue has no limit of its own. Its owner pauses the connection when it grows too long. */
export class WaitingFrames {
  /** The buffer. When it is full, it is replaced by one of twice the bytes in use. */
  #block = NOTHING;
  #view = new DataView(NOTHING.buffer);
  #from = 0;
  #to = 0;

  /** The queued bytes, including a 4-byte length for each frame. */
  get bytes(): number {
    return this.#to - this.#from;
  }

  add(frame: Uint8Array): void {
    this.#makeRoom(LENGTH_BYTES + frame.length);
    this.#view.setUint32(this.#to, frame.length);
    this.#block.set(frame, this.#to + LENGTH_BYTES);
    this.#to += LENGTH_BYTES + frame.length;
  }

  /** Removes the oldest frame, if any. The view is valid until the next call. */
  take(): Uint8Array | undefined {
    if (this.#from === this.#to) {
      this.clear();
      return undefined;
    }
    const start = this.#from + LENGTH_BYTES;
    this.#from = start + this.#view.getUint32(this.#from);
    return this.#block.subarray(start, this.#from);
  }

  clear(): void {
    this.#from = 0;
    this.#to = 0;
    if (this.#block.length > 0) this.#become(NOTHING);
  }

  #makeRoom(bytes: number): void {
    if (this.#to + bytes <= this.#block.length) return;
    const used = this.#block.subarray(this.#from, this.#to);
    const block = new Uint8Array(2 * (used.length + bytes));
    block.set(used);
    this.#from = 0;
    this.#to = used.length;
    this.#become(block);
  }

  #become(block: Uint8Array<ArrayBuffer>): void {
    this.#block = block;
    this.#view = new DataView(block.buffer);
  }
}
