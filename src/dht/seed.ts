// Parses seeds and addresses as the application writes them.

import { addressText } from '../base/address/address-text.js';
import { checkHost, checkPort } from '../base/address/host.js';
import { readHost } from '../base/address/read-host.js';
import { checkUrlPath } from '../base/address/url-path.js';
import type { Seed } from '../base/contracts/bootstrap-source.js';
import type { TransportInfo } from '../base/contracts/transport.js';
import { DisgoverError, quote, typeName } from '../base/errors.js';
import { addressesOf } from '../base/wire/addresses.js';
import { EncodedContact } from '../base/wire/contact-codec.js';
import type { DialTarget } from '../net/session/dial-policy.js';

/** Transports whose hosts are IP addresses or DNS names. Other transports have their own host syntax. */
export const overSockets: ReadonlySet<string> = new Set(['tcp', 'ws']);

const MAX_PORT = 65_535;
/** URL paths that mean the default path (docs/PROTOCOL.md 2.4). */
const assumedPaths = ['', '/', '/disgover', '/disgover/'];

/** The ports that an error message suggests for a URL without a port. */
const ASSUMED_PORTS: Readonly<Record<string, number>> = { ws: 80, wss: 443 };

/** Parses a seed and checks that a transport in `names` can dial it. @throws as `parseSeed`. */
export function resolveSeed(seed: Seed, names: readonly string[]): DialTarget {
  const target = targetOf(seed, names[0] as string);
  const types = addressesOf(target).map(({ type }) => type);
  if (types.length === 0)
    throw new DisgoverError('BAD_SEED', 'a seed needs an address of its own, not of relays');
  if (types.some((type) => names.includes(type))) return checkDialable(target);
  const shown = typeof seed === 'string' ? seed : types.join(', ');
  throw badSeed(shown, `this node speaks ${names.join(', ')} only`);
}

/**
 * `type` is the default transport. A contact with an id is not normalised, because it may be signed.
 * @throws DisgoverError `ERR_BAD_SEED`, `ERR_BAD_URL`, `ERR_BAD_HOST`, `ERR_BAD_PORT`, or a contact error.
 */
export function parseSeed(seed: Seed, type: string): DialTarget {
  return checkDialable(targetOf(seed, type));
}

/**
 * Validates hosts and ports, so that a mistyped seed throws at once instead of being retried for ever. One valid
 * address is enough: the seed may be another node's contact, whose addresses the user did not write.
 * @throws DisgoverError `ERR_BAD_HOST`, `ERR_BAD_PORT`.
 */
function checkDialable<Target extends DialTarget>(target: Target): Target {
  let fault: unknown;
  for (const { type, host, port } of addressesOf(target)) {
    if (!overSockets.has(type)) return target;
    try {
      checkHost(host);
      checkPort(port);
      return target;
    } catch (thrown) {
      fault ??= thrown;
    }
  }
  if (fault === undefined) return target;
  throw fault;
}

/**
 * Converts a seed to a contact if it has an id, and to bare addresses otherwise. `type`: the default
 * transport.
 */
function targetOf(seed: Seed, type: string): DialTarget {
  if (typeof seed === 'string') return parseDialled(seed, type);
  if (typeof seed !== 'object' || seed === null) {
    throw new DisgoverError('BAD_SEED', `expected an address or a contact, got ${typeName(seed)}`);
  }
  const addresses: readonly (TransportInfo | undefined)[] = [seed.transport].flat();
  const [first] = addresses;
  if (typeof first !== 'object' || first === null)
    throw new DisgoverError('BAD_SEED', 'a seed needs a transport: { transport: { host, port } }');
  const typed = addresses.map((address) => ({ type, ...address }) as TransportInfo);
  // A seed with an id may be signed, so its hosts must stay as they are written.
  const normalised = seed.id === undefined ? typed.map(withNormalisedHost) : typed;
  const transport = normalised.length === 1 ? (normalised[0] as TransportInfo) : normalised;
  return seed.id === undefined ? transport : EncodedContact.from({ ...seed, transport });
}

/** Normalises the host. An invalid host stays as it is, and `checkDialable` rejects it later. */
function withNormalisedHost(address: TransportInfo): TransportInfo {
  if (!overSockets.has(address.type)) return address;
  try {
    return { ...address, host: readHost(address.host) };
  } catch {
    return address;
  }
}

/** Like `parseAddress`, but also requires a port that can be dialled. */
function parseDialled(text: string, type: string): TransportInfo {
  const address = parseAddress(text, type);
  const { port = 0 } = address;
  if (port >= 1 && port <= MAX_PORT) return address;
  throw badSeed(text, `a port is 1..${MAX_PORT}`);
}

/**
 * Parses `scheme://host:port`, or `host:port` with `type` as the scheme. IPv6 hosts need brackets. The range
 * of the port is not checked. `ws` and `wss` may have a path; the default is `/disgover`.
 * @throws DisgoverError `ERR_BAD_SEED`, `ERR_BAD_HOST`, `ERR_BAD_URL`.
 */
export function parseAddress(written: string, type: string): TransportInfo {
  const text = addressText(written);
  if (text === '') throw badSeed(written, 'expected host:port');
  const [, scheme = type, rest = ''] = /^(?:([a-z][a-z0-9+.-]*):\/\/)?(.*)$/s.exec(text) ?? [];
  if (/^(?:ws|http)s?$/.test(scheme)) return parseUrl(text, scheme, rest);
  return parseEndpoint(text, scheme, rest.replace(/\/$/, ''));
}

/** Parses a WebSocket URL. Rejects credentials, queries and fragments: they would be lost or leaked. */
function parseUrl(text: string, scheme: string, rest: string): TransportInfo {
  if (!scheme.startsWith('ws')) throw badUrl(text, 'ws or wss, where a WebSocket is meant');
  const [, authority = '', path = ''] = /^([^/?#]*)(.*)$/s.exec(rest) ?? [];
  if (authority.includes('@')) throw badUrl(text, 'credentials not allowed');
  if (path.includes('?')) throw badUrl(text, 'query not allowed');
  if (path.includes('#')) throw badUrl(text, 'fragment not allowed');
  if (authority !== '' && !/:\d*$/.test(authority)) {
    throw badSeed(text, `give the port, ${scheme}://${authority}:${ASSUMED_PORTS[scheme]}${path}`);
  }
  const address = parseEndpoint(text, 'ws', authority);
  return {
    ...address,
    ...(!assumedPaths.includes(path) && { path: checkUrlPath(path) }),
    ...(scheme === 'wss' && { tls: true }),
  };
}

/** Parses `rest` as `host:port` or `[IPv6]:port`. `text` is the whole address, for error messages. */
function parseEndpoint(text: string, type: string, rest: string): TransportInfo {
  if (/[,;\s]/.test(rest)) throw badSeed(text, 'expected one host:port: give each address by itself');
  if (rest.startsWith('[') !== rest.includes(']')) throw badSeed(text, 'unbalanced bracket');
  const isIpv6WithoutBrackets = /^[\da-f:.]*:[\da-f:.]*:\d*$/i.test(rest);
  if (isIpv6WithoutBrackets) {
    const at = rest.lastIndexOf(':');
    throw badSeed(text, `write [${rest.slice(0, at)}]:${rest.slice(at + 1)}`);
  }
  const [, bracketed, plain, port] = /^(?:\[([^[\]]+)\]|([^:[\]]+)):(\d{1,5})$/.exec(rest) ?? [];
  const host = bracketed ?? plain;
  if (host === undefined || port === undefined) throw badSeed(text, 'expected host:port');
  return { type, host: overSockets.has(type) ? readHost(host) : host, port: Number(port) };
}

function badUrl(text: string, why: string): DisgoverError {
  return new DisgoverError('BAD_URL', `${quote(text)}: ${why}`);
}

function badSeed(text: string, why: string): DisgoverError {
  return new DisgoverError('BAD_SEED', `${quote(text)}: ${why}`);
}
