// The headers between hosts. docs/PROTOCOL.md specifies them.

import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';

/** On a request: another host has forwarded it, with a `Purpose`. */
export const FORWARDED = 'disgover-forwarded';
/** On a forwarded request: its body follows when the receiver has accepted it with the status 102. */
export const EXPECT = 'disgover-expect';
/** On a response with the status 421: no actor has seen the request. */
export const MISDIRECTED = 'disgover-misdirected';

/** `call`: only for an actor that the receiver has. `activate`: the receiver should also start it. */
export type Purpose = 'call' | 'activate';

/** These concern one connection (RFC 9110, section 7.6.1). The first server has already answered `expect`. */
const NOT_FORWARDED: ReadonlySet<string> = new Set([
  ...['connection', 'keep-alive', 'proxy-connection', 'te', 'trailer', 'upgrade', 'expect'],
  FORWARDED,
  EXPECT,
]);

const CODINGS = 'transfer-encoding';
/** It is sent last, since Node.js garbles a `content-disposition` that follows it. */
const LENGTH = 'content-length';
const isCopied = (name: string) => !NOT_FORWARDED.has(name) && name !== LENGTH;

/** For any other method, Node.js sends a request without a length as chunked, which suggests a body. */
const USUALLY_WITHOUT_BODY: ReadonlySet<string> = new Set(['GET', 'HEAD', 'DELETE', 'OPTIONS', 'TRACE']);

/** The headers as the client has sent them, since the owner runs the application's middleware again. */
export function requestHeaders(request: IncomingMessage, purpose: Purpose): string[] {
  const { method = '', rawHeaders, headers, socket } = request;
  const list: string[] = [FORWARDED, purpose];
  for (let i = 0; i < rawHeaders.length; i += 2) {
    const name = rawHeaders[i] as string;
    if (isCopied(name.toLowerCase())) list.push(name, rawHeaders[i + 1] as string);
  }
  // HTTP/1.0 needs no host, but HTTP/1.1 does.
  if (headers.host === undefined) list.push('host', '');
  if (socket.remoteAddress !== undefined) list.push('x-forwarded-for', socket.remoteAddress);
  if (headers[LENGTH] !== undefined) list.push(LENGTH, headers[LENGTH]);
  else if (bodyBytes(request) === 0 && !USUALLY_WITHOUT_BODY.has(method)) list.push(LENGTH, '0');
  return list;
}

export function responseHeaders({ statusCode, headers, rawHeaders }: IncomingMessage): OutgoingHttpHeaders {
  const kept: Record<string, string | string[]> = Object.create(null);
  for (let i = 0; i < rawHeaders.length; i += 2) {
    const name = (rawHeaders[i] as string).toLowerCase();
    const value = rawHeaders[i + 1] as string;
    const earlier = kept[name];
    // The status 426 must name the protocol that the client should upgrade to.
    const isKept = (isCopied(name) && name !== CODINGS) || (name === 'upgrade' && statusCode === 426);
    if (isKept) kept[name] = earlier === undefined ? value : [earlier, value].flat();
  }
  // Node.js decodes and adds only `chunked`. Any other coding, such as `gzip`, still applies to the body.
  const otherCodings = headers[CODINGS]?.replace(/,?\s*chunked$/i, '');
  if (otherCodings) kept[CODINGS] = `${otherCodings}, chunked`;
  if (headers[LENGTH] !== undefined) kept[LENGTH] = headers[LENGTH];
  return kept;
}

export function isMisdirected({ statusCode, headers }: IncomingMessage): boolean {
  return statusCode === 421 && MISDIRECTED in headers;
}

/** The length of a request's body. A chunked one may have any length. */
export function bodyBytes({ headers }: IncomingMessage): number {
  return headers[CODINGS] ? Number.POSITIVE_INFINITY : Number(headers[LENGTH] ?? 0);
}
