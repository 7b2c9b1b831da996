// A full disk or a package manager can empty or rename a configuration file. That must not open an agent to everyone.
//
// So a protecting key may disappear only from a file that is still there and not empty. A reload compares with the
// configuration in effect. A start compares with a list that the last run has left in the data directory. That list
// names only files of the configuration folder, because an agent never starts with an empty or missing `--config`.

import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { DisgoverError, quote } from '../../base/errors.js';
import type { Configuration } from './configure.js';
import type { KeyName } from './keys.js';

const PROTECTING = [
  ...(['secret_file', 'require_identity', 'require_control', 'joins'] as const),
  ...(['tls.cert_file', 'tls.ca_file', 'tls.request_cert'] as const),
  ...(['http.token_file', 'http.cert_file', 'http.client_ca_file'] as const),
] satisfies KeyName[];
const FILE = 'protections.json';

/** The absolute path of the file that sets each key. */
type Protections = Readonly<Record<string, string>>;

function protectionsOf({ places }: Configuration): Protections {
  const entries = PROTECTING.flatMap((key) => {
    const file = places.get(key)?.file;
    return file === undefined ? [] : [[key, resolve(file)]];
  });
  return Object.fromEntries(entries);
}

/** Returns the keys that were removed on purpose. @throws DisgoverError `ERR_CONFIG_NOT_FOUND`. */
function removedKeys(before: Protections, { written, paths }: Configuration): KeyName[] {
  const removed = PROTECTING.filter((key) => before[key] !== undefined && !written.has(key));
  const lost = removed.find((key) => !paths.some((path) => resolve(path) === before[key]));
  if (lost === undefined) return removed;
  const detail = `${quote(before[lost] as string, 256)} had ${lost}, and is empty or gone; to turn the key off, comment it out there`;
  throw new DisgoverError('CONFIG_NOT_FOUND', detail);
}

/** Returns a note for each key that was removed on purpose. @throws DisgoverError `ERR_CONFIG_NOT_FOUND`. */
export function checkReload(inEffect: Configuration, next: Configuration): readonly string[] {
  const removed = removedKeys(protectionsOf(inEffect), next);
  return removed.map((key) => `${key} is no longer set, so it no longer protects this agent`);
}

/** `folder`: the configuration folder. @throws DisgoverError `ERR_CONFIG_NOT_FOUND`. */
export async function checkStart(configuration: Configuration, folder: string): Promise<void> {
  const { dataDir } = configuration.options;
  if (dataDir === undefined) return;
  const saved = await readFile(join(dataDir, FILE), 'utf8')
    .then(JSON.parse)
    .catch(() => ({}));
  removedKeys(within(folder, Object(saved)), configuration);
}

/** Leaves the list for the next start. `dataDir` is that of the running agent. @throws the system's errors. */
export async function saveProtections(
  configuration: Configuration,
  folder: string,
  dataDir: string,
): Promise<void> {
  const path = join(dataDir, FILE);
  const protections = within(folder, protectionsOf(configuration));
  if (Object.keys(protections).length === 0) return rm(path, { force: true });
  await writeFile(`${path}.new`, JSON.stringify(protections), { mode: 0o600, flush: true });
  await rename(`${path}.new`, path);
}

function within(folder: string, protections: Protections): Protections {
  const isInside = (file: unknown) => typeof file === 'string' && dirname(file) === resolve(folder);
  return Object.fromEntries(Object.entries(protections).filter(([, file]) => isInside(file)));
}
