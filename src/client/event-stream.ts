// Parses server-sent events (HTML standard).

/** Turns bytes into the data of each event. The other fields are skipped, since the data repeats them. */
export class EventStream {
  readonly #decoder = new TextDecoder();
  /** The start of an unfinished line. It is not searched again, because a line may have megabytes. */
  #line = '';
  /** A CR at the end of the last chunk. An LF may follow it, and both together end one line. */
  #held = '';
  readonly #data: string[] = [];

  *read(bytes: Uint8Array): Generator<string> {
    const text = this.#held + this.#decoder.decode(bytes, { stream: true });
    this.#held = text.endsWith('\r') ? '\r' : '';
    const ends = text.slice(0, text.length - this.#held.length).split(/\r\n|\n|\r/);
    const rest = ends.pop() as string;
    for (const end of ends) {
      const line = this.#line + end;
      this.#line = '';
      if (line === '' && this.#data.length > 0) yield this.#data.splice(0).join('\n');
      else if (/^data(?::|$)/.test(line)) this.#data.push(line.replace(/^data:? ?/, ''));
    }
    this.#line += rest;
  }
}
