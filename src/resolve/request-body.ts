// Lets a request send its body again. `fetch` hands each body to undici as an iterator, even a text.

const MAX_KEPT_BYTES = 1024 * 1024;
const VALUES = new Set(['ArrayBuffer', 'Blob', 'File', 'FormData']);

type Chunk = string | { readonly byteLength: number };

interface Stream {
  destroy?(): void;
  readonly readableEnded?: boolean;
  readonly httpVersionMajor?: number;
  socket?: unknown;
}

export class RequestBody {
  /** The caller's stream has ended with an error. */
  hasFailed = false;
  readonly #body: unknown;
  /** Each attempt reads the same promises, so a read that a failed attempt has begun is not lost. */
  readonly #reads: Promise<IteratorResult<Chunk>>[] = [];
  #iterator: AsyncIterator<Chunk> | undefined;
  #bytes = 0;
  #attempts = 0;

  constructor(body: unknown) {
    this.#body = body;
  }

  /** Whether the next attempt would send the whole body, although an earlier one has read from it. */
  get canRepeat(): boolean {
    return isIterator(this.#body) ? this.#bytes <= MAX_KEPT_BYTES : isValue(this.#body);
  }

  /** The current attempt reads no further. */
  stop(): void {
    this.#attempts++;
  }

  /** The body for one attempt. */
  open(): unknown {
    return isIterator(this.#body) ? this.#read(this.#body, this.#attempts) : this.#body;
  }

  /** Frees a stream that was not read to its end, as undici does. */
  destroy(): void {
    const stream = this.#body as Stream | null | undefined;
    if (stream?.destroy === undefined || stream.readableEnded) return;
    // The request of a server would take its connection along, on which the caller still has to answer.
    if (stream.httpVersionMajor === 1) stream.socket = null;
    stream.destroy();
  }

  async *#read(source: AsyncIterable<Chunk>, attempt: number): AsyncGenerator<Chunk> {
    this.#iterator ??= this.#counted(source);
    for (let i = 0; ; i++) {
      // A failed attempt must not take a chunk that is not kept for its successor.
      if (attempt !== this.#attempts) throw new Error('a later attempt sends the body');
      const read = this.#reads[i] ?? this.#iterator.next();
      if (this.canRepeat) this.#reads[i] = read;
      const { done, value } = await read.catch((error) => {
        this.hasFailed = true;
        throw error;
      });
      if (done) return;
      yield value;
    }
  }

  async *#counted(source: AsyncIterable<Chunk>): AsyncGenerator<Chunk> {
    for await (const chunk of source) {
      this.#bytes += typeof chunk === 'string' ? chunk.length : chunk.byteLength;
      // The source may fill the same buffer again.
      yield this.canRepeat && chunk instanceof Uint8Array ? Buffer.from(chunk) : chunk;
    }
  }
}

function isIterator(body: unknown): body is AsyncIterable<Chunk> {
  if (typeof body !== 'object' || body === null) return false;
  return Symbol.asyncIterator in body || typeof Object(body).next === 'function';
}

/** Whether reading leaves the body as it is. Undici takes more, such as any object with `pipe`. */
function isValue(body: unknown): boolean {
  if (typeof body !== 'object' || body === null || ArrayBuffer.isView(body)) return true;
  // Each copy of undici has its own class `FormData`. The streams of the package form-data have that tag, too.
  if ('pipe' in body) return false;
  return Array.isArray(body) || VALUES.has(Object(body)[Symbol.toStringTag]);
}
