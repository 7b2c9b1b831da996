// A pool of workers in a `gSet`, each of the shape `{ ID: { host, port } }` and 53 bytes long.

import type { Contact } from '../../src/index.js';

export const POOL = { name: 'pool' };

export function workersOf(host: number, count: number): Record<string, { host: string; port: number }> {
  const worker = { host: '10.13.211.201', port: 1337 };
  return Object.fromEntries(
    Array.from({ length: count }, (_, i) => [`worker-${100_000 + 100 * host + i}`, worker]),
  );
}

/** The contact with which a host adds its workers. */
export const partOf = (host: number, count: number) => ({
  ...POOL,
  data: { workers: workersOf(host, count) },
});

export const namesIn = (pool: Pick<Contact, 'data'> | undefined): string[] =>
  Object.keys(Object(pool?.data).workers ?? {}).sort();
