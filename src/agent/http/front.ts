// Handles each request: the guard checks the headers, then the body is read, then the route runs.

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Hono } from 'hono';
import type { Logger } from '../../base/contracts/logger.js';
import { Refusal } from '../../base/errors.js';
import { failureText, headersOf, statusOf } from './answer.js';
import { dispatch } from './dispatch.js';
import { hasBody, readBody, refusalOfBody } from './guards/body.js';
import type { Connections } from './guards/connections.js';
import type { Guard } from './guards/guard.js';
import { type LogRefusal, OverLimit } from './guards/over-limit.js';
import { isRead, RequestOrder } from './request-order.js';

/**
 * After a refusal the rest of the body is read and dropped, up to these limits. Closing at once could reset
 * the connection before the client reads the answer.
 */
const LINGER_MS = 500;
const LINGER_BYTES = 1_048_576;

export interface FrontOptions {
  readonly app: Hono;
  readonly connections: Connections;
  readonly log: Logger;
  readonly logRefusal: LogRefusal;
  readonly guard: () => Guard;
  readonly bodyBytes: () => number;
  readonly setTimer: (ms: number, run: () => void) => { cancel(): void };
}

export interface Front {
  handle(incoming: IncomingMessage, outgoing: ServerResponse): void;
  /** Ends the open reads that the current guard refuses: the long polls and streams of a revoked token. */
  recheck(): void;
}

export function makeFront(options: FrontOptions): Front {
  const { app, connections, guard, bodyBytes, setTimer, log, logRefusal } = options;
  const order = new RequestOrder();
  return { handle, recheck };

  function handle(incoming: IncomingMessage, outgoing: ServerResponse): void {
    // Set before any refusal, so that an allowed page can read the error answer.
    const cors = guard().corsHeaders(incoming);
    if (cors !== undefined) for (const [name, value] of Object.entries(cors)) outgoing.setHeader(name, value);
    const refusal = connections.admit(outgoing) ?? guard().refusalOf(incoming);
    if (refusal !== undefined) return refuse(incoming, outgoing, refusal);
    if (incoming.method === 'OPTIONS' && incoming.headers['access-control-request-method'] !== undefined)
      return answerPreflight(outgoing);
    const route = () => dispatch(app, incoming, outgoing, log);
    if (!hasBody(incoming.headers)) return order.run(outgoing, route);
    const error = refusalOfBody(incoming, bodyBytes());
    if (error !== undefined) return refuse(incoming, outgoing, error);
    if (isAwaited(incoming)) outgoing.writeContinue();
    order.run(outgoing, route, takeBody(incoming, outgoing));
  }

  /** Resolves to false if the body is refused. */
  function takeBody(incoming: IncomingMessage, outgoing: ServerResponse): Promise<boolean> {
    return new Promise((resolve) =>
      readBody(incoming, bodyBytes(), (body) => {
        if (body instanceof Refusal) refuse(incoming, outgoing, body);
        // `bytesOf` reads this property.
        else (incoming as { rawBody?: Buffer }).rawBody = body;
        resolve(!(body instanceof Refusal));
      }),
    );
  }

  function recheck(): void {
    for (const outgoing of connections.unanswered()) {
      const { req: incoming } = outgoing;
      if (outgoing.writableEnded || !isRead(incoming)) continue;
      const refusal = guard().refusalOf(incoming);
      if (refusal === undefined) continue;
      // Either way the answer closes, and its route stops waiting.
      if (outgoing.headersSent) outgoing.destroy();
      else refuse(incoming, outgoing, refusal);
    }
  }

  function refuse(incoming: IncomingMessage, outgoing: ServerResponse, refusal: Refusal): void {
    if (outgoing.headersSent) return;
    if (refusal instanceof OverLimit) logRefusal(refusal, incoming.socket.remoteAddress);
    const { code, detail } = refusal;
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
