// The path of a request as its client has sent it. A router may have rewritten `url` before it calls `route`.

import { subscribe } from 'node:diagnostics_channel';
import type { IncomingMessage } from 'node:http';

const URL_AS_SENT = Symbol('url');
type Request = IncomingMessage & { [URL_AS_SENT]?: string | undefined; originalUrl?: string };

let isSubscribed = false;

/** From now on, each server of this process notes the path before the application sees the request. */
export function rememberUrls(): void {
  if (isSubscribed) return;
  isSubscribed = true;
  subscribe('http.server.request.start', (message) => {
    const { request } = message as { request: Request };
    request[URL_AS_SENT] = request.url;
  });
}

/** Upgrades and injected requests are not noted. Express and Fastify keep their path in `originalUrl`. */
export function originalUrlOf(request: Request): string {
  return request[URL_AS_SENT] ?? request.originalUrl ?? request.url ?? '/';
}
