// The response to a request that has failed. Its text has no details, since the client may be a stranger.

import { STATUS_CODES } from 'node:http';
import { type Incoming, isEventSource } from './incoming.js';

/** A failed handler may have set these for its own body. Other headers stay, such as those for CORS. */
const ABOUT_BODY =
  /^(content-(?!security).*|transfer-encoding|trailer|cache-control|expires|etag|last-modified)$/;

export function refuse(incoming: Incoming, status: number, text: string): void {
  const { request, response } = incoming;
  if (response.writableEnded) return;
  if (status > 500 && isEventSource(request)) return incoming.destroy();
  try {
    for (const name of response.getHeaderNames()) if (ABOUT_BODY.test(name)) response.removeHeader(name);
    const body = `${text}\n`;
    const retry = status === 503 && { 'retry-after': '1' };
    const headers = { 'content-type': 'text/plain', 'content-length': body.length, ...retry };
    response.writeHead(status, STATUS_CODES[status], headers).end(body);
    request.unpipe().resume();
  } catch {
    // Another response has begun.
    incoming.destroy();
  }
}
