// Reads the service definition that Consul's clients send. As in Consul, names of fields are case-insensitive
// and may have underscores.

import { DisgoverError, quote, shown, typeName } from '../../../../base/errors.js';
import { limits } from '../../../../base/limits.js';
import { defined } from '../../../defined.js';
import type { Check } from '../../../registry/check.js';
import { parseGoDuration } from './go-duration.js';

export interface ServiceDefinition {
  readonly id: string;
  readonly name: string;
  /** `data` of the contact. */
  readonly data: { readonly id: string; readonly [field: string]: unknown };
  readonly check?: Check;
}

type Fields = ReadonlyMap<string, unknown>;

const SERVICE = ['id', 'name', 'tags', 'address', 'port', 'meta', 'weights', 'check', 'checks'];
/** Accepted without effect. */
const IGNORED = ['enabletagoverride', 'taggedaddresses', 'locality'];
const CHECK = ['ttl', 'http', 'tcp', 'interval', 'timeout', 'status'];
const IGNORED_IN_CHECK = [
  'name',
  'notes',
  'checkid',
  'id',
  'deregistercriticalserviceafter',
  'successbeforepassing',
  'failuresbeforewarning',
  'failuresbeforecritical',
];

/** @throws DisgoverError `ERR_BAD_FIELD`. */
export function readDefinition(body: object): ServiceDefinition {
  const fields = fieldsOf(body, '', SERVICE, IGNORED);
  const name = textIn(fields, 'name');
  if (name === undefined) refuse('Name is missing');
  const id = textIn(fields, 'id') ?? name;
  const data = {
    id,
    address: textIn(fields, 'address'),
    port: portIn(fields),
    tags: tagsIn(fields),
    meta: fields.get('meta'),
    weight: weightIn(fields),
  };
  return { id, name, data: defined(data), ...checkIn(fields) };
}

/** `Weights.Passing`. Clients send 0 or 1 if the service has no weight of its own. */
function weightIn(service: Fields): number | undefined {
  const weight = fieldsOf(service.get('weights') ?? {}, 'Weights.', ['passing'], ['warning']).get('passing');
  return typeof weight === 'number' && weight > 1 ? weight : undefined;
}

function checkIn(service: Fields): Pick<ServiceDefinition, 'check'> {
  const given = [service.get('check') ?? service.get('checks') ?? []].flat();
  if (given.length === 0) return {};
  if (given.length > 1) refuse(`Checks: only one is supported, got ${given.length}`);
  const fields = fieldsOf(given[0], 'Check.', CHECK, IGNORED_IN_CHECK);
  const ttl = secondsIn(fields, 'ttl');
  if (ttl !== undefined) {
    const [min, max] = limits.leaseSeconds;
    const status = fields.get('status');
    const isUnwell = status === 'critical' || status === 'warning';
    return { check: { ttl: Math.min(Math.max(ttl, min), max), ...(isUnwell && { status }) } };
  }
  const check = {
    http: textIn(fields, 'http'),
    tcp: textIn(fields, 'tcp'),
    interval: secondsIn(fields, 'interval'),
    timeout: secondsIn(fields, 'timeout'),
  };
  if (check.http === undefined && check.tcp === undefined) refuse('Check: needs one of TTL, HTTP, TCP');
  return { check: defined(check) as Check };
}

/** Fields by lower-case name. Null and empty values count as missing: clients send all fields they know. */
function fieldsOf(
  value: unknown,
  where: string,
  known: readonly string[],
  ignored: readonly string[],
): Fields {
  if (typeName(value) !== 'object') refuse(`${where}: expected an object, got ${typeName(value)}`);
  const fields = new Map<string, unknown>();
  for (const [written, field] of Object.entries(value as object)) {
    const name = written.toLowerCase().replaceAll('_', '');
    if (isMissing(field) || ignored.includes(name)) continue;
    if (!known.includes(name)) refuse(`${where}${quote(written).slice(1, -1)} is not supported`);
    fields.set(name, field);
  }
  return fields;
}

function isMissing(field: unknown): boolean {
  if (typeof field === 'object') return Object.keys(Object(field)).length === 0;
  return field === '' || field === false;
}

function textIn(fields: Fields, name: string): string | undefined {
  const text = fields.get(name);
  if (text === undefined || typeof text === 'string') return text;
  return refuse(`${name} must be a text, got ${shown(text)}`);
}

function tagsIn(fields: Fields): readonly string[] | undefined {
  const tags = fields.get('tags');
  if (tags === undefined || (Array.isArray(tags) && tags.every((tag) => typeof tag === 'string')))
    return tags;
  return refuse(`tags must be a list of texts, got ${shown(tags)}`);
}

function portIn(fields: Fields): number | undefined {
  const port = fields.get('port');
  if (port === undefined || port === 0) return undefined;
  if (Number.isInteger(port) && (port as number) > 0 && (port as number) <= 65_535) return port as number;
  return refuse(`port must be an integer 1..65535, got ${shown(port)}`);
}

/** Rounded up to whole seconds. */
function secondsIn(fields: Fields, name: string): number | undefined {
  const text = textIn(fields, name);
  if (text === undefined) return undefined;
  const ms = parseGoDuration(text) ?? refuse(`${name} must be a duration such as 10s, got ${quote(text)}`);
  return Math.max(1, Math.ceil(ms / 1_000));
}

function refuse(detail: string): never {
  throw new DisgoverError('BAD_FIELD', detail);
}
