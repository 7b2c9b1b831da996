// Reads the address at which an entity serves its callers.

import { endpoint, isPort } from '../base/address/host.js';
import { canonicalIp } from '../base/address/ip.js';
import type { Contact } from '../base/contracts/contact.js';

export interface Endpoint {
  /** The entity that serves here. */
  readonly contact: Contact;
  /** Such as `https`. Absent if the instance does not name one. */
  readonly scheme?: string;
  /** A host name, or an IP address without brackets. */
  readonly host: string;
  readonly port?: number;
  /** Begins with `/`, or is empty. */
  readonly path: string;
  /** Its share of the calls: `data.weight`, an integer from 0 to 65,535. Default 1. With 0, it is the last resort. */
  readonly weight: number;
}

/** The parts of an address, as they are written. */
type Address = readonly [scheme: string | undefined, host: string, port: string | undefined, path: string];

/** A URL of these schemes always has a port, even if it is not written. */
const WEB_PORTS = new Map([
  ['http', 80],
  ['https', 443],
  ['ws', 80],
  ['wss', 443],
]);
/** These are only conventions, so a caller's own default comes first. */
const USUAL_PORTS = new Map([
  ['amqp', 5672],
  ['amqps', 5671],
  ['mariadb', 3306],
  ['mongodb', 27_017],
  ['mqtt', 1883],
  ['mqtts', 8883],
  ['mysql', 3306],
  ['nats', 4222],
  ['postgres', 5432],
  ['postgresql', 5432],
  ['redis', 6379],
  ['rediss', 6379],
]);
/** A fast path for common addresses, ten times faster than the URL parser. */
const PLAIN = /^(?:([a-z][a-z0-9+.-]*):\/\/)?([a-z0-9][a-z0-9.-]*)(?::(\d{1,5}))?((?:\/[\w/-]*)?)$/i;
const SCHEME = /^([a-z][a-z0-9+.-]*):\/\//i;

/**
 * Takes the first one present of `data.url`, `data.address`, `data.host` and the host of the hosting node.
 * `data.port` is used if that has no port; the port of the node never is. `undefined` if the text is not an
 * address: falling back to the next source could send clients to the wrong server.
 */
export function endpointOf(contact: Contact): Endpoint | undefined {
  return endpointWith(contact, undefined);
}

/** The port of an endpoint, for a caller that may have its own default. */
export function portToDial({ contact, port }: Endpoint, defaultPort: number | undefined): number | undefined {
  return defaultPort === undefined ? port : endpointWith(contact, defaultPort)?.port;
}

function endpointWith(contact: Contact, defaultPort: number | undefined): Endpoint | undefined {
  const data = Object(contact.data) as Readonly<Record<string, unknown>>;
  // An address with `via` is that of a relay, on another machine.
  const own = [contact.transport].flat().find((one) => one?.via === undefined);
  const texts = [data.url, data.address, data.host, own?.host];
  const text = texts.find((one) => (one ?? '') !== '');
  const [writtenScheme, host, writtenPort, path = ''] = (typeof text === 'string' && read(text)) || [];
  if (host === undefined || !isHost(host)) return undefined;
  const scheme = writtenScheme?.toLowerCase();
  const port =
    portOf(writtenPort) ??
    portOf(data.port) ??
    WEB_PORTS.get(scheme ?? '') ??
    defaultPort ??
    USUAL_PORTS.get(scheme ?? '');
  // Weights have the range of ports, as in SRV records.
  const weight = data.weight === 0 || data.weight === '0' ? 0 : (portOf(data.weight) ?? 1);
  return { ...(scheme && { scheme }), host, ...(port && { port }), path, weight, contact };
}

/** Leaves out the endpoints of weight 0, unless no other one is left. Returns `items` itself if it leaves out none. */
export function withoutDrained<Item>(
  items: readonly Item[],
  endpointOf: (item: Item) => Endpoint,
): readonly Item[] {
  const hasWeight = (item: Item) => endpointOf(item).weight > 0;
  return items.every(hasWeight) || !items.some(hasWeight) ? items : items.filter(hasWeight);
}

/** The weight among the result of `withoutDrained`. If all have weight 0, they share the calls equally. */
export const shareOf = ({ weight }: Endpoint): number => weight || 1;

/** The strings in `data.tags`. Callers store them, so the usual result is the contact's own array. */
export function tagsOf({ data }: Contact): readonly string[] {
  const { tags } = Object(data) as { readonly tags?: unknown };
  if (!Array.isArray(tags)) return [];
  const isText = (tag: unknown) => typeof tag === 'string';
  return tags.every(isText) ? tags : tags.filter(isText);
}

/** `10.0.0.7:80`, `[::1]:80`, or only the host if there is no port. */
export function targetOf({ host, port }: Pick<Endpoint, 'host' | 'port'>): string {
  return port === undefined ? hostInUrl(host) : endpoint(host, port);
}

export const wantsTls = ({ scheme }: Endpoint): boolean => scheme === 'https' || scheme === 'wss';

/** The path of an endpoint comes before that of each request. */
export const pathAt = (endpoint: Endpoint, path: string): string =>
  path === '*' ? path : `${endpoint.path.replace(/\/$/, '')}${path}`;

/** A name whose last label is a number is a mistyped IP address. */
const isHost = (host: string) =>
  canonicalIp(host) !== undefined ||
  (host.length <= 253 && /^(?:[\w-]{1,63}\.)*(?!\d+\.?$)[\w-]{1,63}\.?$/.test(host));

const hostInUrl = (host: string) => (host.includes(':') ? `[${host}]` : host);

function read(text: string): Address | undefined {
  const [, plainScheme, plainHost, plainPort, path = ''] = PLAIN.exec(text) ?? [];
  if (plainHost !== undefined && (plainPort === undefined || portOf(plainPort) !== undefined))
    return [plainScheme, plainHost, plainPort, path];
  const scheme = SCHEME.exec(text)?.[1];
  const authorityAndPath = text.replace(SCHEME, '');
  // An IPv6 address without brackets is not valid in a URL.
  const bare = canonicalIp(authorityAndPath);
  const parsed = parse(`any://${bare === undefined ? authorityAndPath : hostInUrl(bare)}`);
  const isMail = scheme === undefined && parsed?.username !== '';
  if (parsed === undefined || isMail || !/^[^%]+$/.test(parsed.hostname)) return undefined;
  const host = parsed.hostname.replace(/^\[(.*)\]$/, '$1');
  return [scheme, host, parsed.port, parsed.pathname];
}

function parse(text: string): URL | undefined {
  try {
    return new URL(text);
  } catch {
    return undefined;
  }
}

function portOf(port: unknown): number | undefined {
  const number = typeof port === 'string' && /^\d{1,5}$/.test(port) ? Number(port) : port;
  return isPort(number) ? number : undefined;
}
