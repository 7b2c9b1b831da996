// Keeps the pools of the latest names up to date, and keeps them while the source is away.

import type { Runtime } from '../contracts/runtime.js';
import { DisgoverError, shown } from '../errors.js';
import { LatestMap } from '../runtime/latest-map.js';
import type { Endpoint } from './endpoint.js';
import { Pool } from './pool.js';
import { type Directory, type Source, sourceOf } from './sources.js';

interface Entry {
  readonly pool: Pool;
  version?: number | undefined;
  validUntil: number;
  /** The lookup under way. All calls share it. */
  loading?: Promise<Pool> | undefined;
}

const MAX_NAMES = 10_000;
/** How long calls wait for a lookup before they use the last list. */
const PATIENCE_MS = 250;
/** Errors that do not pass by themselves. The last list would hide them. */
const LASTING = new Set<unknown>(['ERR_CLOSED', 'ERR_UNAUTHENTICATED', 'ERR_FORBIDDEN']);

export class Pools {
  readonly runtime: Runtime;
  readonly source: Source;
  readonly #entries = new LatestMap<string, Entry>(MAX_NAMES);
  readonly #closed = new AbortController();

  constructor(directory: Directory, runtime: Runtime) {
    this.source = sourceOf(directory, this.#closed.signal);
    this.runtime = runtime;
  }

  get isClosed(): boolean {
    return this.#closed.signal.aborted;
  }

  /** `fresh`: asks the source even if the list is recent. */
  async get(name: string, fresh = false): Promise<Pool> {
    this.#closed.signal.throwIfAborted();
    if (typeof name !== 'string' || name === '')
      throw new DisgoverError('BAD_OPTION', `a name must be a text, got ${shown(name)}`);
    const entry: Entry = this.#entries.get(name) ?? { pool: new Pool(), validUntil: 0 };
    const { pool, version, validUntil } = entry;
    const isValid =
      this.runtime.now() < validUntil && version === this.source.version?.(name, pool.endpoints);
    if (isValid && !fresh) return pool;
    this.#entries.set(name, entry);
    return entry.loading ?? this.#load(name, entry, fresh);
  }

  close(): void {
    this.#closed.abort(new DisgoverError('CLOSED', 'the resolver is closed'));
    this.#entries.clear();
  }

  #load(name: string, entry: Entry, fresh: boolean): Pool | Promise<Pool> {
    const { pool } = entry;
    entry.version = this.source.version?.(name, pool.endpoints);
    const found = this.source.lookUp(name, fresh);
    if (!(found instanceof Promise)) return this.#keep(name, entry, found);
    const hasList = pool.endpoints.length > 0;
    entry.loading = new Promise((resolve, reject) => {
      const timer = hasList ? this.runtime.setTimer(PATIENCE_MS, () => resolve(pool)) : undefined;
      const end = (endpoints: readonly Endpoint[]) => {
        timer?.cancel();
        entry.loading = undefined;
        return this.#keep(name, entry, endpoints);
      };
      found.then(
        (endpoints) => resolve(end(endpoints)),
        (error) => {
          if (hasList && !LASTING.has(error?.code)) return resolve(end(pool.endpoints));
          end([]);
          reject(error);
        },
      );
    });
    return entry.loading;
  }

  #keep(name: string, entry: Entry, endpoints: readonly Endpoint[]): Pool {
    const [random = 0] = this.runtime.randomBytes(1);
    entry.pool.update(endpoints, random);
    entry.validUntil = this.runtime.now() + this.source.maxAgeMs;
    // A miss is not kept: the name works as soon as it is registered.
    if (endpoints.length === 0) this.#entries.delete(name);
    return entry.pool;
  }
}
