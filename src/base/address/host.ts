// What may stand in `host` and `port`: one spelling for each address, so that no check is passed by another spelling of it.

import { DisgoverError, quote, typeName } from '../errors.js';
import { parseIp, printIp, unmappedIp } from './ip.js';
import { rangeOf } from './ranges.js';
import { readHost } from './read-host.js';

/** `::ffff:10.0.0.1` is 10.0.0.1, as a socket for both families tells it; any other host is as it is. */
export function unmapped(host: string): string {
  const bytes = parseIp(host);
  return bytes === undefined ? host : printIp(unmappedIp(bytes));
}

/** Whether a checked host is an IP literal, and no name. */
export function isLiteral(host: string): boolean {
  return parseIp(host) !== undefined;
}

/**
 * A host in its one spelling, as nodes tell it each other; an IPv4 address mapped into IPv6 comes out as IPv4.
 * @throws DisgoverError `ERR_BAD_HOST`, for what has another spelling, too.
 */
export function checkHost(host: unknown): string {
  const read = readHost(host);
  if (read === host || unmapped(host as string) === read) return read;
  throw new DisgoverError('BAD_HOST', `write ${read}, got ${quote(host as string)}`);
}

export function isPort(port: unknown): port is number {
  return typeof port === 'number' && Number.isInteger(port) && port >= 1 && port <= 65_535;
}

/** @throws DisgoverError `ERR_BAD_PORT`. */
export function checkPort(port: unknown): number {
  if (isPort(port)) return port;
  const shown = typeof port === 'string' ? ` ${quote(port)}` : typeof port === 'number' ? ` ${port}` : '';
  throw new DisgoverError('BAD_PORT', `integer 1..65535, got ${typeName(port)}${shown}`);
}

export function isWildcard(host: string): boolean {
  return host === '0.0.0.0' || host === '::';
}

/** Whether an address leads to this machine from wherever it is dialled: `127.0.0.1`, `::1`, `localhost`. */
export function isLoopback(host: string): boolean {
  const bytes = parseIp(host);
  return bytes === undefined ? host === 'localhost' : rangeOf(unmappedIp(bytes)).scope === 'loopback';
}

/** Loopback or a private network (RFC 1918, 6598, 4193), where an address in a completed handshake is its owner's. */
export function isPrivate(host: string): boolean {
  const bytes = parseIp(host);
  if (bytes === undefined) return false;
  const { scope } = rangeOf(bytes);
  return scope === 'loopback' || scope === 'private';
}

/** For logs: `127.0.0.1:6742`, `[::1]:6742`. */
export function endpoint(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** The host in what `endpoint` has made; in what a transport writes otherwise, all before the last colon. */
export function hostOfEndpoint(text: string): string {
  return text.replace(/:[^:]*$/, '').replace(/^\[(.*)\]$/, '$1');
}
