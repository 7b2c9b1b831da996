// Identical finds share one search. A new search has to queue if too many are running.

import { DisgoverError } from '../../../base/errors.ts';
import type { ContactId } from '../../../base/id/contact-id.ts';
import { limits } from '../../../base/limits.ts';
import { type Abortable, abortable, withTimeout } from '../../../base/runtime/abort.ts';
import { Semaphore } from '../../../base/runtime/semaphore.ts';
import { keyOfRead, type Read, type ReadOptions } from './reads.ts';
import type { SearchDeps, SearchLimits } from './search.ts';
import { SingleFlight } from './single-flight.ts';

type SharedSearchesDeps = Pick<SearchDeps, 'options' | 'alarms' | 'contacts'>;
type RunSearch<Result> = (id: ContactId, read: Read, limits: SearchLimits) => Promise<Result>;

/** Finds of one id that cannot join its running search start a new one at most this often. */
const NEXT_SEARCH_MS = 20;
/** A find joins no search that is older than this. Such a search may return a contact that has changed since it was received. */
const MAX_SHARED_MS = 1_000;

export class SharedSearches<Result> {
  readonly #deps: SharedSearchesDeps;
  readonly #search: RunSearch<Result>;
  readonly #searches = new SingleFlight<Result>();
  readonly #searchSlots = new Semaphore(limits.searches, limits.searchesQueued, 'finds');

  constructor(deps: SharedSearchesDeps, search: RunSearch<Result>) {
    this.#deps = deps;
    this.#search = search;
  }

  get size(): number {
    return this.#searches.size;
  }

  /**
   * A search that began more than `maxAgeMs` ago may have read the id before a change that the caller knows of. Finds that
   * come that late share the next search instead, which begins within NEXT_SEARCH_MS. Beside a search that is slow, the finds of
   * each second share a new one, unless searches are queueing already.
   */
  join(id: ContactId, read: Read, options: ReadOptions, calledAt: number): Promise<Result> {
    const { runtime } = this.#deps.options;
    const { timeoutMs = limits.lookupMs } = options;
    const key = this.#searchKey(id, read, timeoutMs);
    const runningForMs = Math.floor(calledAt - (this.#searches.startedAt(key) ?? calledAt));
    const isTooLate = runningForMs > read.freshness.maxAgeMs;
    const nextSearchAt = (Math.floor(calledAt / NEXT_SEARCH_MS) + 1) * NEXT_SEARCH_MS;
    const search = async (signal: Abortable) => {
      if (isTooLate) await abortable(this.#deps.alarms.sleep(nextSearchAt - calledAt), signal);
      // Watches and bridges limit their own searches, and a watch must not wait behind a flood of finds.
      const release = options.isWatched
        ? undefined
        : (this.#searchSlots.tryAcquire() ?? (await this.#awaitSearchSlot(signal, options.timeoutMs)));
      // The default timeout starts when the find leaves the queue, so that a long queue does not cause failures.
      const leftMs = options.timeoutMs === undefined ? timeoutMs : timeoutMs - (runtime.now() - calledAt);
      return this.#search(id, read, { signal, timeoutMs: leftMs }).finally(release);
    };
    const isSlow = runningForMs > MAX_SHARED_MS && this.size < limits.searches;
    const turn = isTooLate ? nextSearchAt : isSlow ? Math.floor(calledAt / MAX_SHARED_MS) : undefined;
    return this.#searches.join(turn === undefined ? key : `${key} ${turn}`, options.signal, search, calledAt);
  }

  /** Finds with the same key share one search. Ids contain no spaces, so different finds get different keys. */
  #searchKey(id: ContactId, read: Read, timeoutMs: number): string {
    // The key includes the number that our registration of the id has (its stamp). This keeps a find from joining
    // a search that began before this node registered the id.
    return `${id} ${this.#deps.contacts.registrations.get(id)?.stamp} ${timeoutMs} ${keyOfRead(read)}`;
  }

  /** Waits until another search is allowed to start. Resolves to a function that frees the slot. */
  #awaitSearchSlot(signal: Abortable, ms: number | undefined): Promise<() => void> {
    const reason = () => new DisgoverError('LOOKUP_TIMEOUT', `${ms} ms, behind ${this.size} other finds`);
    return withTimeout({ timers: this.#deps.alarms, ms, signal, reason }, (stop) =>
      this.#searchSlots.acquire(stop),
    );
  }
}
