// Handles each request: the guard checks the headers, then the body is read, then the route runs.

import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { getRequestListener } from '@hono/node-server';
import type { Hono } from 'hono';
import { Refusal } from '../../base/errors.js';
import { failure, failureText, headersOf, statusOf } from './answer.js';
import { hasBody, readBody, refusalOfBody } from './guards/body.js';
import type { Guard } from './guards/guard.js';

/**
 * After a refusal the rest of the body is read and dropped, up to these limits. Closing at once could reset
 * the connection before the client reads the answer.
 */
const LINGER_MS = 500;
const LINGER_BYTES = 1_048_576;

export interface FrontOptions {
  readonly app: Hono;
  readonly guard: () => Guard;
  readonly bodyBytes: () => number;
  readonly setTimer: (ms: number, run: () => void) => { cancel(): void };
}

export function makeFront({ app, guard, bodyBytes, setTimer }: FrontOptions): RequestListener {
  // The body has been read before the route runs.
  const route = getRequestListener(app.fetch, {
    autoCleanupIncoming: false,
    errorHandler: (error) => failure(error),
  });

  return (incoming, outgoing) => {
    // Set before any refusal, so that an allowed page can read the error answer.
    const cors = guard().corsHeaders(incoming);
    if (cors !== undefined) for (const [name, value] of Object.entries(cors)) outgoing.setHeader(name, value);
    const refusal = guard().refusalOf(incoming);
    if (refusal !== undefined) return refuse(incoming, outgoing, refusal);
    if (incoming.method === 'OPTIONS' && incoming.headers['access-control-request-method'] !== undefined)
      return answerPreflight(outgoing);
    if (!hasBody(incoming.headers)) return void route(incoming, outgoing);
    const error = refusalOfBody(incoming, bodyBytes());
    if (error !== undefined) return refuse(incoming, outgoing, error);
    if (isAwaited(incoming)) outgoing.writeContinue();
    readBody(incoming, bodyBytes(), (body) => {
      if (body instanceof Refusal) return refuse(incoming, outgoing, body);
      // Hono's adaptor for Node.js reads the body from this property.
      Object.assign(incoming, { rawBody: body });
      void route(incoming, outgoing);
    });
  };

  function refuse(incoming: IncomingMessage, outgoing: ServerResponse, { code, detail }: Refusal): void {
    const text = failureText(code, detail);
    outgoing.writeHead(statusOf(code), {
      ...headersOf(code),
      'Content-Length': Buffer.byteLength(text),
      ...(!incoming.complete && hasBody(incoming.headers) && { Connection: 'close' }),
    });
    if (incoming.complete || !hasBody(incoming.headers)) return void outgoing.end(text);
    outgoing.write(text);
    let length = 0;
    const end = () => {
      timer.cancel();
      incoming.off('data', drop);
      outgoing.end();
    };
    const drop = (chunk: Buffer) => {
      length += chunk.length;
      if (length > LINGER_BYTES) end();
    };
    const timer = setTimer(LINGER_MS, end);
    incoming.on('data', drop).once('end', end).once('close', end);
  }
}

/** `Expect: 100-continue`: the client waits for status 100 before it sends the body. */
function isAwaited({ headers: { expect } }: IncomingMessage): boolean {
  return expect !== undefined && expect.toLowerCase() === '100-continue';
}

function answerPreflight(outgoing: ServerResponse): void {
  outgoing.writeHead(204, {
    'Access-Control-Allow-Methods': 'GET, POST, PUT, DELETE',
    'Access-Control-Allow-Headers':
      'Authorization, Content-Type, If-Match, If-None-Match, Last-Event-ID, X-Disgover-Handle',
    'Access-Control-Max-Age': '600',
  });
  outgoing.end();
}
