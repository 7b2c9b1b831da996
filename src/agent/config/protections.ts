// A full disk or a package manager can empty or rename a configuration file. That must not open an agent to
// everyone.
//
// So a key that protects the agent, such as `secret_file`, may disappear only from a file that is still there
// and not empty, and never without a warning. A reload compares with the configuration in effect. A start
// compares with a list that the previous process has left in the data directory. A start is refused only if
// the file was in the configuration folder, because the operator may have dropped any other file on purpose.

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
export const PROTECTIONS_FILE = 'protections.json';

/** The absolute path of the file that sets each key. Empty for a flag or a variable. */
type Protections = Readonly<Record<string, unknown>>;

function protectionsOf({ places, written }: Configuration): Protections {
  const entries = PROTECTING.filter((key) => written.has(key)).map((key) => {
    const file = places.get(key)?.file;
    return [key, file === undefined ? '' : resolve(file)];
  });
  return Object.fromEntries(entries);
}

/** Returns a note for each key that is no longer set. @throws DisgoverError `ERR_CONFIG_NOT_FOUND`. */
function compare(
  before: Protections,
  { written, paths }: Configuration,
  isExpected: (file: string) => boolean,
): readonly string[] {
  return PROTECTING.filter((key) => before[key] !== undefined && !written.has(key)).map((key) => {
    const file = String(before[key]);
    if (file === '' || !isExpected(file) || paths.some((path) => resolve(path) === file))
      return `${key} is no longer set, so it no longer protects this agent`;
    const detail = `${quote(file, 256)} had ${key}, and is empty or gone; to turn the key off, comment it out there`;
    throw new DisgoverError('CONFIG_NOT_FOUND', detail);
  });
}

/** Returns notes. @throws DisgoverError `ERR_CONFIG_NOT_FOUND`. */
export function checkReload(inEffect: Configuration, next: Configuration): readonly string[] {
  return compare(protectionsOf(inEffect), next, () => true);
}

/** `folder`: the configuration folder. Returns notes. @throws DisgoverError `ERR_CONFIG_NOT_FOUND`. */
export async function checkStart(
  configuration: Configuration,
  folder: string | undefined,
): Promise<readonly string[]> {
  const { dataDir } = configuration.options;
  if (dataDir === undefined) return [];
  const saved = await readFile(join(dataDir, PROTECTIONS_FILE), 'utf8')
    .then(JSON.parse)
    .catch(() => ({}));
  const isInFolder = (file: string) => folder !== undefined && dirname(file) === resolve(folder);
  return compare(Object(saved), configuration, isInFolder);
}

/** Leaves the list for the next start. `dataDir` is that of the running agent. @throws the system's errors. */
export async function saveProtections(configuration: Configuration, dataDir: string): Promise<void> {
  const path = join(dataDir, PROTECTIONS_FILE);
  const protections = protectionsOf(configuration);
  if (Object.keys(protections).length === 0) return rm(path, { force: true });
  await writeFile(`${path}.new`, JSON.stringify(protections), { mode: 0o600, flush: true });
  await rename(`${path}.new`, path);
}
