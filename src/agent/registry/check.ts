// The definition of a health check, and the validation of checks and leases.

import { isIP } from 'node:net';
import { isLoopback, isPort, unmapped } from '../../base/address/host.js';
import { DisgoverError, shown, typeName } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { unknownName } from '../../base/option-names.js';
import type { Check } from '../../client/put.js';

export type { Check };

const KINDS = ['tcp', 'http', 'ttl'] as const;
const FIELDS = [...KINDS, 'interval', 'timeout'] satisfies (keyof Check)[];
const MAX_SECONDS = 86_400;

/**
 * Validates a check. The agent connects only to the client's own host, since clients could otherwise use it to reach other hosts. `from`: the
 * client's address; by default this machine, for programs that embed the agent. @throws DisgoverError `ERR_BAD_CHECK`.
 */
export function checkCheck(check: Check, from = '127.0.0.1'): void {
  if (typeName(check) !== 'object') refuse(`expected an object, got ${typeName(check)}`);
  for (const name of Object.keys(check))
    if (!(FIELDS as readonly string[]).includes(name)) refuse(unknownName('field', name, FIELDS));
  const given = KINDS.filter((kind) => check[kind] !== undefined);
  if (given.length !== 1) refuse(`one of ${KINDS.join(', ')}, got ${given.join(' and ') || 'none'}`);
  for (const name of ['ttl', 'interval', 'timeout'] as const) checkSeconds(name, check[name]);
  if (check.ttl !== undefined) return;
  const { host } = placeOf(check);
  const own = unmapped(from);
  if (unmapped(host) === own || (isLoopback(host) && isLoopback(own))) return;
  refuse(`${host} is another host than ${own}, which registers`);
}

/** Validates the length of a lease. @throws DisgoverError `ERR_BAD_TTL`. */
export function checkTtl(ttl: unknown): void {
  const [min, max] = limits.leaseSeconds;
  if (Number.isInteger(ttl) && (ttl as number) >= min && (ttl as number) <= max) return;
  throw new DisgoverError('BAD_TTL', `integer ${min}..${max} seconds, got ${shown(ttl)}`);
}

/** The target of a `tcp` or `http` check. @throws DisgoverError `ERR_BAD_CHECK`. */
export function placeOf({ tcp, http }: Check): {
  readonly host: string;
  readonly port: number;
  readonly url?: URL;
} {
  const given = tcp ?? http;
  const text = tcp === undefined ? http : `tcp://${tcp}`;
  if (typeof given !== 'string' || text === undefined || !URL.canParse(text))
    return refuse(
      `${tcp === undefined ? 'http must be a URL' : 'tcp must be HOST:PORT'}, got ${shown(given)}`,
    );
  const url = new URL(text);
  if (tcp === undefined && url.protocol !== 'http:')
    refuse(`http must be a URL that begins with http://, got ${shown(http)}`);
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1');
  if (isIP(host) === 0 && host !== 'localhost') refuse(`write the host as an IP address, got ${shown(host)}`);
  if (url.username !== '' || url.password !== '') refuse('credentials are not possible');
  if (tcp !== undefined) {
    const port = Number(url.port);
    if (!isPort(port) || tcp !== url.host) refuse(`tcp must be HOST:PORT, got ${shown(tcp)}`);
    return { host, port };
  }
  return { host, port: Number(url.port || 80), url };
}

function checkSeconds(name: string, value: unknown): void {
  if (value === undefined) return;
  if (Number.isInteger(value) && (value as number) >= 1 && (value as number) <= MAX_SECONDS) return;
  refuse(`${name} must be an integer of 1..${MAX_SECONDS} seconds, got ${shown(value)}`);
}

function refuse(detail: string): never {
  throw new DisgoverError('BAD_CHECK', detail);
}
