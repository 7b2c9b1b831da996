// The response to a request that has failed. Its text has no details, since the client may be a stranger.

import { type OutgoingHttpHeaders, type ServerResponse, STATUS_CODES } from 'node:http';
import { type Incoming, isEventSource } from './incoming.js';

/** A failed handler may have set these for its own body. Other headers stay, such as those for CORS. */
const ABOUT_BODY =
  /^(content-(?!security).*|transfer-encoding|trailer|cache-control|expires|etag|last-modified)$/;

/** Never throws. */
export function refuse(
  incoming: Incoming,
  status: number,
  text: string,
  headers: OutgoingHttpHeaders = {},
): void {
  try {
    const { request, response } = incoming;
    if (response.writableEnded) return;
    incoming.releaseBody();
    for (const name of response.getHeaderNames()) if (ABOUT_BODY.test(name)) response.removeHeader(name);
    if ((status === 502 || status === 503) && isEventSource(request)) endEventStream(response, text);
    else sendError(response, status, text, headers);
    request.unpipe().resume();
  } catch {
    // Another response has begun, or an earlier one on the same connection has not ended.
    incoming.destroy();
  }
}

function sendError(response: ServerResponse, status: number, text: string, more: OutgoingHttpHeaders): void {
  const body = `${text}\n`;
  const retry = status === 503 && { 'retry-after': '1' };
  const headers = { 'content-type': 'text/plain', 'content-length': body.length, ...retry, ...more };
  response.writeHead(status, STATUS_CODES[status], headers).end(body);
}

/**
 * Makes an `EventSource` try again, with a stream that has only a comment. An error status would stop it for good. So
 * would a closed connection, which a proxy turns into an error status, and counts as a failure of this host.
 */
function endEventStream(response: ServerResponse, text: string): void {
  const headers = { 'content-type': 'text/event-stream', 'cache-control': 'no-store' };
  response.writeHead(200, STATUS_CODES[200], headers).end(`: ${text}\n\n`);
}
