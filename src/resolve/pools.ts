// Keeps the pools of the latest names up to date, and keeps them while the source is away.

import type { Contact } from '../base/contracts/contact.js';
import type { Runtime } from '../base/contracts/runtime.js';
import { DisgoverError, detailOf, quote, shown } from '../base/errors.js';
import { unreadData } from '../base/misplaced-address.js';
import { warnOnce } from '../base/process-warnings.js';
import { LatestMap } from '../base/runtime/latest-map.js';
import { randomFraction } from '../base/runtime/random.js';
import type { Endpoint } from './endpoint.js';
import { endpointsOf } from './endpoints.js';
import { Pool } from './pool.js';
import { type Directory, type Source, sourceOf } from './sources.js';

interface Entry {
  readonly pool: Pool;
  version?: number | undefined;
  validUntil: number;
  /** Whether the last lookup has found contacts, with or without addresses. */
  hasContacts?: boolean;
  /** The lookup under way. All calls share it. */
  loading?: Loading | undefined;
}

interface Loading {
  /** The result of the source. */
  readonly exact: Promise<Pool>;
  /** The last list, if the source is slow or away. */
  readonly timely: Promise<Pool>;
  readonly isFresh: boolean;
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

  constructor(directory: Directory, runtime: Runtime, prefer?: readonly string[]) {
    this.source = sourceOf(directory, { signal: this.#closed.signal, runtime, prefer });
    this.runtime = runtime;
  }

  get isClosed(): boolean {
    return this.#closed.signal.aborted;
  }

  /**
   * `fresh`: asks the source even if the list is recent. `isOptional`: the name may be one of DNS, so a recent
   * miss counts too, and a source that is away is no error.
   */
  async get(name: string, fresh = false, isOptional = false): Promise<Pool> {
    this.#closed.signal.throwIfAborted();
    if (typeof name !== 'string' || name === '')
      throw new DisgoverError('BAD_OPTION', `a name must be a string, got ${shown(name)}`);
    const entry: Entry = this.#entries.get(name) ?? { pool: new Pool(), validUntil: 0 };
    const { pool, version, validUntil } = entry;
    // Other calls do not rely on a miss: a name works as soon as it is registered.
    const hasAnswer = pool.endpoints.length > 0 || (isOptional && validUntil > 0);
    const isRecent =
      this.runtime.now() < validUntil && version === this.source.version?.(name, pool.endpoints);
    if (hasAnswer && isRecent && !fresh) return pool;
    this.#entries.set(name, entry);
    const waits = fresh && this.source.asksHosts;
    // A lookup from the cache may be under way, and would return the endpoint that has failed.
    if (waits && entry.loading?.isFresh === false) await entry.loading.timely;
    entry.loading ??= this.#load(name, entry, fresh);
    if (entry.loading === undefined) return pool;
    const { exact, timely } = entry.loading;
    if (hasAnswer && !waits) return timely;
    return hasAnswer || isOptional ? exact.catch((error) => lastList(pool, error)) : exact;
  }

  /** The error for a name whose pool is empty. Never rejects. */
  async whyEmpty(name: string): Promise<DisgoverError> {
    const detail = await this.#explain(name).catch(() => 'is unknown, or has no healthy instance');
    return new DisgoverError('NO_ENDPOINT', `${quote(name)} ${detail}`);
  }

  async #explain(name: string): Promise<string> {
    if (this.#entries.get(name)?.hasContacts)
      return 'is registered, but has no usable address in data.url, data.address or data.host';
    if (this.source.hasFailing === undefined)
      return 'is not the name of an entity. A plain node finds no services: for those, give resolver() a cluster or an AgentClient';
    return (await this.source.hasFailing(name))
      ? 'is registered, but all its instances fail their checks or are in maintenance'
      : 'is unknown: no service or entity has this name';
  }

  close(): void {
    this.#closed.abort(new DisgoverError('CLOSED', 'the resolver is closed'));
    this.#entries.clear();
  }

  /** `undefined`: the source has answered at once. */
  #load(name: string, entry: Entry, fresh: boolean): Loading | undefined {
    const { pool } = entry;
    entry.version = this.source.version?.(name, pool.endpoints);
    const found = this.source.lookUp(name, fresh, pool);
    const keep = (contacts: readonly Contact[]) => {
      // The host of an entity cannot know that callers will resolve it, so it may not have warned.
      const unread = !entry.hasContacts && contacts[0] && unreadData(contacts[0]);
      if (unread)
        warnOnce(new DisgoverError(unread.fault, `${quote(name)}: ${detailOf(unread)}`), 'resolver');
      entry.hasContacts = contacts.length > 0;
      return this.#keep(entry, endpointsOf(contacts));
    };
    if (!(found instanceof Promise)) return void keep(found);
    const exact = found.then(keep, (error) => {
      const isLasting = LASTING.has(error?.code);
      this.#keep(entry, isLasting ? [] : pool.endpoints);
      if (isLasting) entry.validUntil = 0;
      throw error;
    });
    const timely = new Promise<Pool>((resolve, reject) => {
      const timer = this.runtime.setTimer(PATIENCE_MS, () => resolve(pool));
      void exact
        .catch((error) => lastList(pool, error))
        .then(resolve, reject)
        .finally(() => timer.cancel());
    });
    // All calls may wait for `exact`.
    timely.catch(() => {});
    return { exact, timely, isFresh: fresh };
  }

  #keep(entry: Entry, endpoints: readonly Endpoint[]): Pool {
    entry.pool.update(endpoints, randomFraction(this.runtime));
    entry.validUntil = this.runtime.now() + this.source.maxAgeMs;
    entry.loading = undefined;
    return entry.pool;
  }
}

function lastList(pool: Pool, error: unknown): Pool {
  if (LASTING.has(Object(error).code)) throw error;
  return pool;
}
