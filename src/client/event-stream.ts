// Parses server-sent events (HTML standard).

export interface ServerEvent {
  readonly id: string | undefined;
  readonly type: string;
  readonly data: string;
}

/** Turns bytes into events. Comments, which only keep the connection alive, yield no event. */
export class EventStream {
  readonly #decoder = new TextDecoder();
  /** The start of an unfinished line. It is not searched again, because a line may have megabytes. */
  #line = '';
  /** A CR at the end of the last chunk. An LF may follow it, and both together end one line. */
  #held = '';
  #id: string | undefined;
  #type = '';
  #data: string[] = [];

  *read(bytes: Uint8Array): Generator<ServerEvent> {
    const text = this.#held + this.#decoder.decode(bytes, { stream: true });
    this.#held = text.endsWith('\r') ? '\r' : '';
    const ends = text.slice(0, text.length - this.#held.length).split(/\r\n|\n|\r/);
    const rest = ends.pop() as string;
    for (const end of ends) {
      const line = this.#line + end;
      this.#line = '';
      if (line !== '') this.#take(line);
      else if (this.#data.length > 0) yield this.#event();
      else this.#type = '';
    }
    this.#line += rest;
  }

  #take(line: string): void {
    const [, name, value = ''] = /^([^:]*)(?:: ?(.*))?$/s.exec(line) ?? [];
    if (name === 'data') this.#data.push(value);
    else if (name === 'event') this.#type = value;
    else if (name === 'id') this.#id = value;
  }

  #event(): ServerEvent {
    const event = { id: this.#id, type: this.#type || 'message', data: this.#data.join('\n') };
    this.#data = [];
    this.#type = '';
    return event;
  }
}
