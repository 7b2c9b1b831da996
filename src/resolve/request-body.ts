// Lets a request send its body again. `fetch` hands each body to undici as an iterator, even a text.

const MAX_KEPT_BYTES = 1024 * 1024;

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

  get canRepeat(): boolean {
    return this.#bytes <= MAX_KEPT_BYTES;
  }

  /** The current attempt reads no further. */
  stop(): void {
    this.#attempts++;
  }

  /** The body for one attempt. */
  open(): unknown {
    if (typeof this.#body !== 'object' || this.#body === null) return this.#body;
    const body = Object(this.#body);
    const isReadOnce = Symbol.asyncIterator in body || typeof body.next === 'function';
    return isReadOnce ? this.#read(body, this.#attempts) : this.#body;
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
      yield chunk;
    }
  }
}
