// The answer of a route, and how it is written to the client.

import type { ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';

type Fields = Readonly<Record<string, string>>;
/** The parts of an iterable are read as fast as the client takes them. */
type Content = string | Uint8Array | AsyncIterable<Uint8Array> | null;

/** Routes use this in place of `new Response`, whose streams cost more than all the rest of a request. */
export function reply(content: Content, headers: Fields = {}, status = 200): Response {
  return new Reply(content, headers, status) as unknown as Response;
}

/** Stands in for a `Response`. It makes a real one only for code that reads the answer. */
class Reply {
  readonly content: Content;
  readonly fields: Fields;
  readonly status: number;
  real: Response | undefined;

  constructor(content: Content, fields: Fields, status: number) {
    this.content = content;
    this.fields = fields;
    this.status = status;
  }

  get headers(): Headers {
    return this.#toReal().headers;
  }

  get body(): Response['body'] {
    return this.#toReal().body;
  }

  text(): Promise<string> {
    return this.#toReal().text();
  }

  json(): Promise<unknown> {
    return this.#toReal().json();
  }

  #toReal(): Response {
    this.real ??= new Response(this.content, { status: this.status, headers: this.fields });
    return this.real;
  }
}

/** Writes the answer, unless the request has one already. Returns a promise while the body is streamed. */
export function send(response: Response, outgoing: ServerResponse): Promise<void> | undefined {
  if (outgoing.headersSent || outgoing.destroyed) return undefined;
  const { content, fields, status } = partsOf(response);
  if (content === null || typeof content === 'string' || content instanceof Uint8Array) {
    const hasNoLength = status === 204 || status === 304;
    const length = content === null ? 0 : Buffer.byteLength(content);
    outgoing.writeHead(status, hasNoLength ? fields : { 'Content-Length': length, ...fields });
    outgoing.end(content ?? undefined);
    return undefined;
  }
  outgoing.writeHead(status, fields);
  if (outgoing.req.method === 'HEAD') return void outgoing.end();
  return pipeline(content, outgoing).catch((error: NodeJS.ErrnoException) => {
    // A client may disconnect at any time.
    if (error.code !== 'ERR_STREAM_PREMATURE_CLOSE') throw error;
  });
}

function partsOf(response: Response): Pick<Reply, 'content' | 'fields' | 'status'> {
  if (response instanceof Reply && response.real === undefined) return response;
  return { content: response.body, fields: Object.fromEntries(response.headers), status: response.status };
}
