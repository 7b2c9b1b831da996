// The types of configuration values: how each is written and read.

import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseDuration } from '../../base/duration.js';
import { checkNotEmpty, DisgoverError, detailOf, Refusal, shown, typeName } from '../../base/errors.js';
import { type ContactId, checkContactId } from '../../base/id/contact-id.js';
import { backendOfUrl } from '../../control/backends/backend-of-url.js';
import { resolvePaths } from '../../control/backends/store-url.js';
import { resolveSeed } from '../../dht/bootstrap/seed.js';
import type { BootstrapSource, Seed } from '../../index.js';
import { isSourceUrl, seedOfUrl } from '../../sources/source-of-url.js';
import { parseLabel, parseNetwork, parseZone } from '../dns/options.js';
import { checkArbiter } from './arbiter-name.js';
import { type Endpoint, parseEndpoint } from './endpoint.js';

export interface Where {
  /** The name of the value, for messages. */
  readonly name: string;
  /** Relative paths are resolved against this folder. */
  readonly folder: string;
}

export interface Kind<Value> {
  /** For the documentation: `duration`. */
  readonly name: string;
  /** All possible values of an enumeration. */
  readonly choices?: readonly string[];
  /** `value`: from the TOML parser, with integers as bigint. @throws DisgoverError */
  read(value: unknown, where: Where): Value;
  /** Converts the text of a flag or variable to the value that TOML would give. */
  ofText(text: string): unknown;
}

/** A kind that is written as a string. `read` never gets an empty one. */
function ofTexts<Value>(name: string, read: (text: string, where: Where) => Value): Kind<Value> {
  return {
    name,
    ofText: (text) => text,
    read: (value, where) => {
      if (typeof value === 'string' && value.trim() !== '') return read(value, where);
      throw mismatch(where, 'a text', value);
    },
  };
}

export const text = ofTexts('text', (value) => value);

/** An absolute path. `~/` is the user's home folder, as in a shell. */
export const path = ofTexts('path', (value, { folder }) =>
  /^~(?:[/\\]|$)/.test(value) ? join(homedir(), value.slice(1)) : resolve(folder, value),
);

/** The path of a file with secrets, tokens, keys or certificates. */
export const credentialPath: Kind<string> = {
  ...path,
  read: (value, where) => path.read(checkNotEmpty('BAD_OPTION', where.name, value), where),
};

/** Case-insensitive. */
export const choice = <Value extends string>(choices: readonly Value[]): Kind<Value> => ({
  ...ofTexts(choices.map((one) => `\`${one}\``).join(', '), (value, where) => {
    const found = choices.find((one) => one === value.trim().toLowerCase());
    if (found !== undefined) return found;
    throw mismatch(where, choices.join(', '), value);
  }),
  choices,
});

export const integer = (min: number, max: number): Kind<number> => ({
  name: `integer from ${min} to ${max}`,
  ofText: (value) => (/^\d{1,15}$/.test(value) ? BigInt(value) : value),
  read: (value, where) => {
    if (typeof value === 'bigint' && value >= min && value <= max) return Number(value);
    throw mismatch(where, `an integer ${min}..${max}`, value);
  },
});

/** A limit of the HTTP interface. */
export const limit = (min: number): Kind<number> => ({
  ...integer(min, Number.MAX_SAFE_INTEGER),
  name: `integer from ${min}`,
  read: (value, where) => {
    if (typeof value === 'bigint' && value < min)
      throw new DisgoverError('LIMIT_TOO_LOW', `${where.name} >= ${min}, got ${value}`);
    return integer(min, 2 ** 31 - 1).read(value, where);
  },
});

export const boolean: Kind<boolean> = {
  name: '`true` or `false`',
  ofText: (value) => ({ true: true, 1: true, false: false, 0: false })[value] ?? value,
  read: (value, where) => {
    if (typeof value === 'boolean') return value;
    throw mismatch(where, 'true or false', value);
  },
};

/** Read as milliseconds. */
export const duration = (min: string, max: string): Kind<number> => ({
  name: `duration from ${min} to ${max}`,
  ofText: (value) => value,
  read: (value, { name }) => {
    const isWritten = typeof value === 'string' || typeof value === 'bigint';
    const refuse = (expected: string) => new DisgoverError('BAD_DURATION', `${name}: ${expected}`);
    if (!isWritten) throw refuse(`10000 or "10s", got ${shownOf(value)}`);
    let ms: number;
    try {
      ms = parseDuration(String(value));
    } catch (error) {
      throw refuse(detailOf(error as DisgoverError));
    }
    if (ms >= parseDuration(min) && ms <= parseDuration(max)) return ms;
    throw refuse(`${min} to ${max}, got ${shownOf(value)}`);
  },
});

export const listenAt: Kind<Endpoint> = ofTexts('address', (value, where) => {
  const endpoint = parseEndpoint(where.name)(value);
  if (endpoint.tls === undefined) return endpoint;
  const instead = 'ws://HOST:PORT with tls.cert_file and tls.key_file';
  throw new DisgoverError('BAD_OPTION', `${where.name}: ${instead}, got ${shown(value)}`);
});

export const advertised: Kind<Endpoint> = ofTexts('address', (value, { name }) => parseEndpoint(name)(value));

export interface HostAndPort {
  readonly host: string;
  readonly port: number;
}

/** `http://` in front is accepted. */
export const hostAndPort: Kind<HostAndPort> = ofTexts('`HOST:PORT`', (value, { name }) => {
  const written = value.trim().replace(/^http:\/\/([^/]*)\/?$/i, '$1');
  if (/^\w+:\/\//.test(written) || !written.includes(':'))
    throw new DisgoverError('BAD_OPTION', `${name}: expected HOST:PORT, got ${shown(value)}`);
  const { host, port } = parseEndpoint(name)(written);
  return { host, port };
});

export const zone = ofTexts('domain name', (value, { name }) => parseZone(value.trim(), name));
export const label = ofTexts('word', (value, { name }) => parseLabel(value.trim(), name));

export const network = ofTexts('address or network', (value, { name }) => {
  parseNetwork(value.trim(), name);
  return value.trim();
});

/** Creates the source of a URL, but does not query it. */
export const seed: Kind<Seed | BootstrapSource> = ofTexts('address or URL of a source', (value, { name }) => {
  try {
    if (!isSourceUrl(value)) resolveSeed(value, ['tcp', 'ws']);
    return seedOfUrl(value);
  } catch (error) {
    const { fault: code } = error as DisgoverError;
    throw new DisgoverError(code, `${name}: ${detailOf(error as DisgoverError)}`);
  }
});

/** The store of the control plane: a URL for `backendOfUrl`. `sqlite` alone means a file in the data folder. */
export const controlStore: Kind<string> = ofTexts(
  '`sqlite`, `sqlite:PATH` or `etcd://HOST:PORT,HOST:PORT`',
  (value, { name, folder }) => {
    if (value === 'sqlite') return value;
    try {
      const url = resolvePaths(value, folder);
      // Checks the URL and its files. The store is opened when the agent starts.
      backendOfUrl(url);
      return url;
    } catch (error) {
      const { fault: code } = error as DisgoverError;
      throw new DisgoverError(code, `${name}: ${detailOf(error as DisgoverError)}`);
    }
  },
);

/** Ids of nodes: an array, or one string with blanks between them. */
export const nodeIds: Kind<readonly ContactId[]> = {
  name: 'ids',
  ofText: (value) => value,
  read: (value, where) => {
    const ids = typeof value === 'string' ? value.split(/\s+/).filter((id) => id !== '') : value;
    if (!Array.isArray(ids) || ids.length === 0) throw mismatch(where, 'ids of nodes', value);
    return ids.map((id) => {
      const parsed = checkContactId(id);
      if (!(parsed instanceof Refusal)) return parsed;
      throw new DisgoverError('BAD_ID', `${where.name}: ${parsed.detail}`);
    });
  },
};

/** The name of an arbiter, or the path of its module. */
export const arbiter: Kind<string> = ofTexts('arbiter', (value, { name, folder }) => {
  const known = checkArbiter(name, value);
  return /^\.{1,2}[/\\]/.test(known) ? resolve(folder, known) : known;
});

function mismatch({ name }: Where, expected: string, value: unknown): DisgoverError {
  return new DisgoverError('BAD_OPTION', `${name} must be ${expected}, got ${shownOf(value)}`);
}

/** Describes a TOML value in a message. */
function shownOf(value: unknown): string {
  if (typeof value === 'bigint' || typeof value === 'boolean') return String(value);
  if (typeof value === 'number') return `float ${value}`;
  if (typeof value !== 'object' || Array.isArray(value)) return shown(value);
  return typeName(value) === 'object' ? 'a table' : 'a date';
}
