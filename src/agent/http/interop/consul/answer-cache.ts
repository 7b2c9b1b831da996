// The latest answers of the catalog. All readers that one change wakes share one answer.

const MAX_BYTES = 8 * 1_048_576;
/** About the memory of an entry without its key and body. */
const ENTRY_BYTES = 300;

interface Entry {
  readonly index: number;
  readonly body: Promise<Buffer>;
  /** 0 until the body is written. */
  bytes: number;
}

export class AnswerCache {
  // The oldest first. Bounded by MAX_BYTES and the running requests.
  readonly #entries = new Map<string, Entry>();
  #bytes = 0;

  /** Calls `write` unless the answer for this key and index is kept, or is being written. */
  get(key: string, index: number, write: () => Promise<Buffer>): Promise<Buffer> {
    const known = this.#entries.get(key);
    if (known?.index === index) return known.body;
    this.#delete(key);
    const entry = { index, body: write(), bytes: 0 };
    this.#entries.set(key, entry);
    entry.body.then(
      ({ length }) => this.#count(key, entry, length + key.length + ENTRY_BYTES),
      () => this.#delete(key),
    );
    return entry.body;
  }

  #count(key: string, entry: Entry, bytes: number): void {
    if (this.#entries.get(key) !== entry) return;
    if (bytes > MAX_BYTES) return this.#delete(key);
    entry.bytes = bytes;
    this.#bytes += bytes;
    for (const oldest of this.#entries.keys()) {
      if (this.#bytes <= MAX_BYTES) return;
      this.#delete(oldest);
    }
  }

  #delete(key: string): void {
    this.#bytes -= this.#entries.get(key)?.bytes ?? 0;
    this.#entries.delete(key);
  }
}
