// Reads server-sent events as they come.

import { createParser, type EventSourceMessage } from 'eventsource-parser';

export class Events {
  readonly response: Response;
  readonly #stop: AbortController;
  readonly #events: AsyncGenerator<EventSourceMessage, undefined>;

  private constructor(response: Response, stop: AbortController) {
    this.response = response;
    this.#stop = stop;
    this.#events = read(response);
  }

  static async open(url: string, headers: Readonly<Record<string, string>> = {}): Promise<Events> {
    const stop = new AbortController();
    return new Events(await fetch(url, { headers, signal: stop.signal }), stop);
  }

  /** The next one, with its data. `undefined`: the stream has ended. */
  // biome-ignore lint/suspicious/noExplicitAny: whatever the agent says
  async next(): Promise<any> {
    const { value } = await this.#events.next();
    return value && { ...JSON.parse(value.data), id: value.id };
  }

  close(): void {
    this.#stop.abort();
  }
}

async function* read({ body }: Response): AsyncGenerator<EventSourceMessage, undefined> {
  const decoder = new TextDecoder();
  const events: EventSourceMessage[] = [];
  const parser = createParser({ onEvent: (event) => events.push(event) });
  for await (const bytes of body as unknown as AsyncIterable<Uint8Array>) {
    parser.feed(decoder.decode(bytes, { stream: true }));
    yield* events.splice(0);
  }
  return undefined;
}
