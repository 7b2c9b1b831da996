// The answer of a route, and how it is written to the client.

import type { ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';

export type Fields = Readonly<Record<string, string>>;
/** The parts of an iterable are read as fast as the client takes them. */
type Content = string | Uint8Array | AsyncIterable<Uint8Array> | null;

export interface Reply {
  readonly content: Content;
  readonly headers: Fields;
  readonly status: number;
}

export function reply(content: Content, headers: Fields = {}, status = 200): Reply {
  return { content, headers, status };
}

/** Writes the answer, unless the request has one already. Returns a promise while the body is streamed. */
export function send(
  { content, headers, status }: Reply,
  outgoing: ServerResponse,
): Promise<void> | undefined {
  if (outgoing.headersSent || outgoing.destroyed) return undefined;
  if (content === null || typeof content === 'string' || content instanceof Uint8Array) {
    const hasNoLength = status === 204 || status === 304;
    const length = content === null ? 0 : Buffer.byteLength(content);
    outgoing.writeHead(status, hasNoLength ? headers : { 'Content-Length': length, ...headers });
    outgoing.end(content ?? undefined);
    return undefined;
  }
  outgoing.writeHead(status, headers);
  if (outgoing.req.method === 'HEAD') return void outgoing.end();
  return pipeline(content, outgoing).catch((error: NodeJS.ErrnoException) => {
    // A client may disconnect at any time.
    if (error.code !== 'ERR_STREAM_PREMATURE_CLOSE') throw error;
  });
}
