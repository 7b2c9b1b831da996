// Finds the changes of a configuration that a running agent cannot apply.

import { DisgoverError, quote } from '../../base/errors.js';
import type { Configuration } from './configure.js';
import { type Key, type KeyName, keyNames, keys } from './keys.js';

const PROTECTING = ['secret_file', 'http.token_file'] as const;

/**
 * A full disk or a package manager can empty or rename a file. That must not open a running agent to everyone.
 * `before` is the configuration in effect. Returns a note for each key that was removed on purpose.
 * @throws DisgoverError `ERR_CONFIG_NOT_FOUND`.
 */
export function checkProtection(before: Configuration, after: Configuration): readonly string[] {
  const removed = PROTECTING.filter((key) => before.written.has(key) && !after.written.has(key));
  for (const key of removed) {
    const file = before.places.get(key)?.file;
    if (file === undefined || after.paths.includes(file)) continue;
    const detail = `${quote(file, 256)} had ${key}, and is empty or gone; to turn the key off, comment it out there`;
    throw new DisgoverError('CONFIG_NOT_FOUND', detail);
  }
  return removed.map((key) => `${key} is no longer set, so it no longer protects this agent`);
}

/** Changed keys that take effect at the next start. `before` is the configuration of the last start. */
export function changesForLater(before: Configuration, after: Configuration): readonly KeyName[] {
  // Certificates change at once. Turning TLS on or off needs a restart.
  const keepsTls = [before, after].every(({ settings }) => settings['tls.cert_file'] !== undefined);
  return keyNames.filter((name) => {
    if (name === 'seeds') return sourcesOf(before) !== sourcesOf(after);
    // Turning HTTPS or the certificates of clients on or off needs a restart.
    if (/^http\.(?:cert|client_ca)_file$/.test(name))
      return before.written.has(name) !== after.written.has(name);
    const { isLive }: Key<unknown> = keys[name];
    const isApplied = name.startsWith('tls.') ? keepsTls : isLive;
    return !isApplied && before.written.get(name) !== after.written.get(name);
  });
}

/** The names of the seeds' sources. Sources need a restart; addresses of seeds change at once. */
function sourcesOf({ settings: { seeds = [] } }: Configuration): string {
  return seeds
    .map((seed) => (typeof seed === 'object' && 'seeds' in seed ? seed.name : ''))
    .join('\n')
    .trim();
}
