// Reads the tables `[[service]]` of the configuration file.

import { isWildcard } from '../../base/address/host.js';
import type { Contact } from '../../base/contracts/contact.js';
import { DisgoverError, detailOf, typeName } from '../../base/errors.js';
import { unknownName } from '../../base/option-names.js';
import { endpointOf } from '../../resolve/endpoint.js';
import { type Check, fields, PROBED_KINDS, readChecks } from '../registry/check.js';
import { checkService, type DeclaredService } from '../registry/declared.js';
import { snakeCase } from './keys.js';
import { integer, type Kind, text, type Where } from './kinds.js';
import type { Place, Problem } from './problem.js';

export interface PlacedService {
  readonly service: DeclaredService;
  /** The place of each of its checks. */
  readonly checkPlaces: readonly Place[];
}

export interface ServicesFile {
  readonly placeOf: (name: string) => Place;
  readonly where: Omit<Where, 'name'>;
  readonly problems: Problem[];
}

type Read = Kind<unknown>['read'];
type Table = Readonly<Record<string, unknown>>;

const port = integer(1, 65_535).read;
const texts: Read = (value, where) => [value].flat().map((one) => text.read(one, where));
const table: Read = (value, { name }) => {
  if (typeName(value) === 'object') return asJson(value);
  throw new DisgoverError('BAD_OPTION', `${name} must be a table`);
};
const SECONDS = { s: 1, m: 60, h: 3_600 };
/** A bare number is milliseconds in the rest of the file, and seconds in the checks of requests. */
const seconds: Read = (value, { name }) => {
  const [, count, unit] = /^(\d+)([smh])$/.exec(String(value)) ?? [];
  if (unit !== undefined) return Number(count) * SECONDS[unit as keyof typeof SECONDS];
  throw new DisgoverError('BAD_DURATION', `${name}: a whole number with s, m or h, such as "10s"`);
};
const address: Read = (value, where) => {
  const host = endpointOf({ data: { address: text.read(value, where) } } as Contact)?.host;
  if (host !== undefined && !isWildcard(host)) return value;
  throw new DisgoverError('BAD_OPTION', `${where.name} must have a host that callers can reach`);
};
const tableOfTexts: Read = (value, where) => {
  for (const one of Object.values(table(value, where) as Table)) text.read(one, where);
  return value;
};

const ofService: Readonly<Record<string, Read>> = {
  ...{ name: text.read, id: text.read, address, url: address, port, weight: integer(0, 65_535).read },
  ...{ tags: texts, meta: table, locality: tableOfTexts, data: table, check: (value) => value },
};
const TIMES = ['ttl', 'interval', 'timeout', 'endAfterCritical'];
const ofCheck = Object.fromEntries(
  [...PROBED_KINDS, ...Object.keys(fields)].map((name): [string, Read] => [
    snakeCase(name),
    TIMES.includes(name) ? seconds : asJson,
  ]),
);

/** Adds each mistake to `problems`. */
export function readServices(value: unknown, file: ServicesFile): readonly PlacedService[] {
  const ids = new Set<string>();
  return tablesOf('service', value, file).flatMap(([path, given]) => {
    const before = file.problems.length;
    const { name, id, check = [], data, ...more } = readTable(path, given, ofService, file);
    const tables = tablesOf(`${path}.check`, check, file);
    const checks = tables.map(([path, given]) => readCheck(path, given, file));
    const service = { name, id: id ?? name, data: { ...Object(data), ...more }, checks } as DeclaredService;
    if (file.problems.length === before) attempt(path, file, () => checkService(service, ids));
    return { service, checkPlaces: tables.map(([path]) => file.placeOf(path)) };
  });
}

function readCheck(path: string, given: Table, file: ServicesFile): Check {
  const before = file.problems.length;
  const entries = Object.entries(readTable(path, given, ofCheck, file));
  const check = Object.fromEntries(
    entries.map(([key, value]) => [key.replace(/_(.)/g, (_, letter) => letter.toUpperCase()), value]),
  );
  if (file.problems.length === before) attempt(path, file, () => checkAsWritten(check));
  return check;
}

/** @throws as `readChecks`, with the names that the file has for the fields. */
function checkAsWritten(check: Check): void {
  try {
    readChecks(check);
  } catch (fault) {
    const names = new RegExp(`\\b(?:${Object.keys(fields).join('|')})\\b`, 'g');
    throw new DisgoverError('BAD_CHECK', detailOf(fault as DisgoverError).replace(names, snakeCase));
  }
}

/** One table may stand for a list of tables. */
function tablesOf(path: string, value: unknown, file: ServicesFile): (readonly [string, Table])[] {
  const items = Array.isArray(value) ? value.map((one, i) => [`${path}[${i}]`, one]) : [[path, value]];
  const where = { ...file.where, name: path };
  return items.flatMap(([at, one]) =>
    attempt(at, file, () => table(one, where)) ? [[at, one] as const] : [],
  );
}

function readTable(
  path: string,
  given: Table,
  known: Readonly<Record<string, Read>>,
  file: ServicesFile,
): Table {
  const entries = Object.entries(given).map(([key, value]) => [
    key,
    attempt(`${path}.${key}`, file, () => {
      const name = `${path.replace(/\[\d+\]/g, '')}.${key}`;
      if (Object.hasOwn(known, key)) return known[key]?.(value, { ...file.where, name });
      throw new DisgoverError('UNKNOWN_OPTION', unknownName('key', key, Object.keys(known)));
    }),
  ]);
  return Object.fromEntries(entries);
}

function attempt<Value>(path: string, file: ServicesFile, read: () => Value): Value | undefined {
  try {
    return read();
  } catch (fault) {
    if (!(fault instanceof DisgoverError)) throw fault;
    file.problems.push({ fault, place: file.placeOf(path) });
    return undefined;
  }
}

/** The parser gives integers as bigint. */
function asJson(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value, (_key, part) => (typeof part === 'bigint' ? Number(part) : part)));
}
