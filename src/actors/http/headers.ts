// The headers between hosts. docs/contributing/protocol.md specifies those of our own, and RFC 9110, section 7.6, the rest.
//
// All are taken from `rawHeaders`, because an application may have changed `headers`.

import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';

/** On a request: another host has sent it, with a `Purpose`. */
export const FORWARDED = 'disgover-forwarded';
/** On a request of `fetch`: the receiver's key, the name of the actor, and whether the caller is a `deactivate`. */
export const ACTOR = 'disgover-actor';
/** On a client's request: the prefix and name of the actor that the forwarding host has chosen. */
export const NAME = 'disgover-name';
/** On a response with the status 421: no actor has seen the request. */
export const MISDIRECTED = 'disgover-misdirected';
/** Its value if no kind of actor at the server has the request's key. */
export const UNKNOWN_KEY = 'key';
/** On the response to a probe, or to the request for one: `yes` or `no`. */
export const REACHED = 'disgover-reached';
/** Beside a `no`: the prober has found an address for the name in the URL. */
export const RESOLVED = 'disgover-resolved';

/** `call`: only for an actor that the receiver has. `activate`: the receiver should also start it. `own`: a `call` to itself. */
export type Purpose = 'call' | 'activate' | 'own';

const OWN: ReadonlySet<string> = new Set([FORWARDED, ACTOR, NAME]);
const CODINGS = 'transfer-encoding';
/** It is sent last, since Node.js garbles a `content-disposition` that follows it. */
const LENGTH = 'content-length';
/** These concern one connection. The framing of the body is added anew. */
const NOT_COPIED: ReadonlySet<string> = new Set([
  ...['connection', 'keep-alive', 'proxy-connection', 'te', 'upgrade', 'expect'],
  ...[CODINGS, LENGTH, ...OWN],
]);
const SET_BY_PROXIES = /^(?:x-forwarded-|forwarded$)/;
/** For any other method, Node.js sends a request without a length as chunked, which suggests a body. */
const USUALLY_WITHOUT_BODY: ReadonlySet<string> = new Set(['GET', 'HEAD', 'DELETE', 'OPTIONS', 'TRACE']);
/** More than a host and a sidecar add to a request. */
const ADDED_HEADERS = 16;
/** Of a server of Node.js. */
const DEFAULT_MAX_HEADERS = 1_000;

/** The headers of a message, sorted into those that are passed on and those that say how it has arrived. */
export class Head {
  /** The length of the body, if the message gives one. */
  readonly length: string | undefined;
  /** Set if the body is chunked, such as `gzip, chunked`. Node.js decodes and adds only `chunked`. */
  readonly codings: string | undefined;
  readonly #raw: readonly string[];
  readonly #names: string[] = [];
  /** The headers that `Connection` names. */
  readonly #options: string[] = [];

  constructor(rawHeaders: readonly string[]) {
    this.#raw = rawHeaders;
    let codings = '';
    for (let i = 0; i < rawHeaders.length; i += 2) {
      const name = (rawHeaders[i] as string).toLowerCase();
      const value = rawHeaders[i + 1] as string;
      this.#names.push(name);
      if (name === LENGTH) this.length = value;
      else if (name === CODINGS && value !== '') codings += codings ? `, ${value}` : value;
      else if (name === 'connection' && value !== 'keep-alive')
        this.#options.push(...value.toLowerCase().split(/\s*,\s*/));
    }
    if (codings !== '') this.codings = /chunked$/i.test(codings) ? codings : `${codings}, chunked`;
  }

  /** A chunked body may have any length. */
  get bodyBytes(): number {
    return this.codings ? Number.POSITIVE_INFINITY : Number(this.length ?? 0);
  }

  get(name: string): string | undefined {
    const index = this.#names.indexOf(name);
    return index < 0 ? undefined : this.#raw[2 * index + 1];
  }

  /** The end-to-end headers, as a list of names and values. */
  copy(isDropped?: (name: string) => boolean): string[] {
    const list: string[] = [];
    for (let i = 0; i < this.#names.length; i++) {
      const name = this.#names[i] as string;
      const isOption = this.#options.includes(name) && name !== 'host';
      // Node.js refuses to announce trailers for a body that cannot have any.
      const isVoid = name === 'trailer' && this.codings === undefined;
      if (isOption || isVoid || NOT_COPIED.has(name) || isDropped?.(name)) continue;
      list.push(this.#raw[2 * i] as string, this.#raw[2 * i + 1] as string);
    }
    return list;
  }

  /** Appends the framing of a request's body. */
  addFraming(list: string[], method: string): void {
    if (this.codings !== undefined) list.push(CODINGS, this.codings);
    else if (this.length !== undefined) list.push(LENGTH, this.length);
    else if (!USUALLY_WITHOUT_BODY.has(method)) list.push(LENGTH, '0');
  }
}

/** What the owner gets of a client's headers, without the framing. */
export function requestHeaders(
  head: Head,
  socket: Socket,
  trustProxy: (address: string) => boolean,
): string[] {
  const { remoteAddress } = socket;
  const isTrusted = trustProxy(remoteAddress ?? '');
  const list = head.copy(isTrusted ? undefined : (name) => SET_BY_PROXIES.test(name));
  const has = (name: string) => list.some((text, i) => i % 2 === 0 && isNamed(text, name));
  // HTTP/1.0 needs no host, but HTTP/1.1 does.
  if (head.get('host') === undefined) list.push('host', '');
  if (remoteAddress !== undefined) list.push('x-forwarded-for', remoteAddress);
  if (!has('x-forwarded-proto')) list.push('x-forwarded-proto', 'encrypted' in socket ? 'https' : 'http');
  return list;
}

/** `canChunk`: whether the response to the client can have a chunked body, and so trailers. */
export function responseHeaders({ statusCode, rawHeaders }: IncomingMessage, canChunk: boolean): string[] {
  const head = new Head(rawHeaders);
  const list = head.copy(canChunk ? undefined : (name) => name === 'trailer');
  // The status 426 must name the protocol that the client should upgrade to.
  const upgrade = statusCode === 426 ? head.get('upgrade') : undefined;
  if (upgrade !== undefined) list.push('upgrade', upgrade);
  if (head.codings?.includes(',')) list.push(CODINGS, head.codings);
  else if (head.length !== undefined) list.push(LENGTH, head.length);
  return list;
}

/**
 * A server of Node.js hides the headers beyond its limit, but still finds the end of the body by them. Forwarded
 * without them, the body would be read as the next request.
 */
export function hasTooManyHeaders({ rawHeaders }: IncomingMessage, socket: Socket): boolean {
  const { server } = socket as { server?: { maxHeadersCount?: number | null } };
  const limit = server?.maxHeadersCount ?? DEFAULT_MAX_HEADERS;
  return limit > 0 && rawHeaders.length / 2 >= Math.max(limit - ADDED_HEADERS, limit / 2);
}

/** The actor must not see our headers, since it may pass its own on to another actor. */
export function removeOwnHeaders(request: IncomingMessage): void {
  const { headers, rawHeaders } = request;
  for (const name of OWN) if (name in headers) delete headers[name];
  // Node.js computes this from `rawHeaders` on first use, and expects their original number.
  const { headersDistinct } = request;
  for (const name of OWN) if (headersDistinct && name in headersDistinct) delete headersDistinct[name];
  for (let i = rawHeaders.length - 2; i >= 0; i -= 2)
    if (OWN.has(rawHeaders[i] as string)) rawHeaders.splice(i, 2);
}

export function isMisdirected({ statusCode, headers }: IncomingMessage): boolean {
  return statusCode === 421 && MISDIRECTED in headers;
}

export function pairsOf(list: readonly string[]): [string, string][] {
  return Array.from({ length: list.length / 2 }, (_, i) => [
    list[2 * i] as string,
    list[2 * i + 1] as string,
  ]);
}

function isNamed(text: string, name: string): boolean {
  return text.length === name.length && text.toLowerCase() === name;
}
