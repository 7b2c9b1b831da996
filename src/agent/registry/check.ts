// The kinds of health checks, and the validation of checks and leases. A new kind needs a field of `Check`
// in client/put.ts, an entry of `targets` here, and one of `probes` in probe.ts.

import { isIP } from 'node:net';
import { isLoopback, isPort, unmapped } from '../../base/address/host.js';
import { DisgoverError, shown, typeName } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { unknownName } from '../../base/option-names.js';
import type { Check } from '../../client/put.js';

export type { Check };

/** The fields of a check that are seconds. `ttl` is also a kind: the client reports, and no probe runs. */
export const TIMES = ['ttl', 'interval', 'timeout'] as const;
export type ProbedKind = Exclude<keyof Check, (typeof TIMES)[number]>;

export interface Target {
  readonly host: string;
  readonly port: number;
  readonly url: URL;
  /** Names the target in reasons, which all members see. It omits the path, which may hold a secret. */
  readonly label: string;
}

/** Reads the field of each kind. @throws DisgoverError `ERR_BAD_CHECK`. */
const targets: Readonly<Record<ProbedKind, (given: unknown) => Target>> = {
  tcp(given) {
    const wrong = () => refuse(`tcp must be HOST:PORT, got ${shown(given)}`);
    const url =
      typeof given === 'string' && URL.canParse(`tcp://${given}`) ? new URL(`tcp://${given}`) : wrong();
    const target = { host: hostOf(url), port: Number(url.port), url, label: url.host };
    return isPort(target.port) && given === url.host ? target : wrong();
  },
  http(given) {
    if (typeof given !== 'string' || !URL.canParse(given)) refuse(`http must be a URL, got ${shown(given)}`);
    const url = new URL(given);
    if (url.protocol !== 'http:') refuse(`http must be a URL that begins with http://, got ${shown(given)}`);
    return { host: hostOf(url), port: Number(url.port || 80), url, label: url.origin };
  },
};

export const PROBED_KINDS = Object.keys(targets) as readonly ProbedKind[];
const KINDS = [...PROBED_KINDS, 'ttl'] as const;
const FIELDS = [...PROBED_KINDS, ...TIMES];
const MAX_SECONDS = 86_400;

/**
 * Validates a check. The agent connects only to the client's own host, since clients could otherwise use it
 * to reach other hosts. `from`: the client's address; by default this machine, for programs that embed the
 * agent. @throws DisgoverError `ERR_BAD_CHECK`.
 */
export function checkCheck(check: Check, from = '127.0.0.1'): void {
  if (typeName(check) !== 'object') refuse(`expected an object, got ${typeName(check)}`);
  for (const name of Object.keys(check))
    if (!(FIELDS as readonly string[]).includes(name)) refuse(unknownName('field', name, FIELDS));
  const given = KINDS.filter((kind) => check[kind] !== undefined);
  if (given.length !== 1) refuse(`one of ${KINDS.join(', ')}, got ${given.join(' and ') || 'none'}`);
  for (const name of TIMES) checkSeconds(name, check[name]);
  if (check.ttl !== undefined) return;
  const { host } = targetOf(check);
  const own = unmapped(from);
  if (unmapped(host) === own || (isLoopback(host) && isLoopback(own))) return;
  refuse(`${host} is not the registering host, ${own}`);
}

/** Validates the length of a lease. @throws DisgoverError `ERR_BAD_TTL`. */
export function checkTtl(ttl: unknown): void {
  const [min, max] = limits.leaseSeconds;
  if (Number.isInteger(ttl) && (ttl as number) >= min && (ttl as number) <= max) return;
  throw new DisgoverError('BAD_TTL', `integer ${min}..${max} seconds, got ${shown(ttl)}`);
}

/** The target of a check that is probed. @throws DisgoverError `ERR_BAD_CHECK`. */
export function targetOf(check: Check): Target & { readonly kind: ProbedKind } {
  const kind = PROBED_KINDS.find((one) => check[one] !== undefined) as ProbedKind;
  return { kind, ...targets[kind](check[kind]) };
}

/** The check for a URL whose scheme is its kind. Only `http` keeps the scheme in its field. */
export function checkOfUrl(url: string): Check | undefined {
  const kind = PROBED_KINDS.find((one) => url.startsWith(`${one}://`));
  return kind && { [kind]: kind === 'http' ? url : url.slice(`${kind}://`.length) };
}

/** Whether both check the same thing. Their times may differ. */
export function isSameCheck(a: Check | undefined, b: Check | undefined): boolean {
  return (
    PROBED_KINDS.every((kind) => a?.[kind] === b?.[kind]) && (a?.ttl === undefined) === (b?.ttl === undefined)
  );
}

function hostOf({ hostname, username, password }: URL): string {
  const host = hostname.replace(/^\[(.*)\]$/, '$1');
  if (isIP(host) === 0 && host !== 'localhost') refuse(`write the host as an IP address, got ${shown(host)}`);
  if (username !== '' || password !== '') refuse('the URL must not contain credentials');
  return host;
}

function checkSeconds(name: string, value: unknown): void {
  if (value === undefined) return;
  if (Number.isInteger(value) && (value as number) >= 1 && (value as number) <= MAX_SECONDS) return;
  refuse(`${name} must be an integer of 1..${MAX_SECONDS} seconds, got ${shown(value)}`);
}

function refuse(detail: string): never {
  throw new DisgoverError('BAD_CHECK', detail);
}
