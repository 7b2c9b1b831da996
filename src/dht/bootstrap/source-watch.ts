// Reads one seed source until the node closes. After a failure it keeps the last list and retries.

import type { BootstrapSource, SeedUpdate, SourceContext } from '../../base/contracts/bootstrap-source.js';
import { asDisgoverError, DisgoverError, typeName } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { onAbort, withTimeout } from '../../base/runtime/abort.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import type { DialTarget } from '../../net/session/dial-policy.js';
import { resolveSeed } from '../seed.js';
import { backoffMs, MAX_BACKOFF_MS } from './backoff.js';

/** The minimum time between two updates. */
const UPDATE_GAP_MS = 100;

export interface SourceWatchDeps {
  readonly source: BootstrapSource;
  readonly context: SourceContext;
  readonly alarms: Alarms;
  /** The names of the node's transports. */
  readonly transports: readonly string[];
  readonly onSeeds: (watch: SourceWatch, seeds: readonly DialTarget[]) => void;
  readonly onFault: (watch: SourceWatch, fault: DisgoverError) => void;
}

export class SourceWatch {
  /** The number of seeds in the last update. Absent before the first update. */
  seeds: number | undefined;
  updatedAt: number | undefined;
  /** Advice for the operator, if the source lists no seeds. */
  hint: string | undefined;
  /** Why the last read failed, and when the next one starts. */
  fault: DisgoverError | undefined;
  nextTryAt: number | undefined;
  /**
   * An error for each unusable part of the last update. limits.seedsPerSource caps how many parts are read.
   */
  faults: readonly DisgoverError[] = [];
  readonly #deps: SourceWatchDeps;
  readonly #abort = new AbortController();
  #failures = 0;
  #ended: Promise<void> = Promise.resolve();

  constructor(deps: SourceWatchDeps) {
    this.#deps = deps;
  }

  get name(): string {
    return this.#deps.source.name;
  }

  get fallback(): BootstrapSource['fallback'] {
    return this.#deps.source.fallback;
  }

  /** Whether the source works. Only then does an empty list of seeds mean that there are no other nodes. */
  get isHealthy(): boolean {
    return this.fault === undefined && (this.faults.length === 0 || this.seeds !== 0);
  }

  start(): void {
    this.#ended = this.#run();
  }

  /** Resolves when the source has ended. It may send a goodbye first. */
  close(): Promise<void> {
    this.#abort.abort();
    return this.#ended;
  }

  /** Reads updates until the source ends or the watch closes. Restarts a failed source after a backoff. */
  async #run(): Promise<void> {
    const { source, context } = this.#deps;
    const { signal } = this.#abort;
    while (!signal.aborted) {
      const startedAt = context.runtime.now();
      this.nextTryAt = undefined;
      try {
        for await (const update of source.seeds(signal, context)) {
          if (signal.aborted) return;
          this.#accept(update);
          await this.#wait(UPDATE_GAP_MS);
        }
        // The source has ended normally and has no more updates.
        return;
      } catch (error) {
        if (signal.aborted) return;
        // Reset the backoff of a source that has worked for a while.
        if (context.runtime.now() - startedAt > MAX_BACKOFF_MS) this.#failures = 0;
        await this.#reportAndBackOff(asDisgoverError(error));
      }
    }
  }

  /** Passes on the valid seeds of an update, and reports the others. @throws if `seeds` is not an array. */
  #accept(update: SeedUpdate): void {
    const { source, context, transports, onSeeds, onFault } = this.#deps;
    const seeds = update?.seeds;
    if (!Array.isArray(seeds))
      throw new DisgoverError('BAD_SEED', `${source.name}: seeds must be an array, got ${typeName(seeds)}`);
    const targets: DialTarget[] = [];
    const faults: DisgoverError[] = [...(update.faults ?? [])].slice(0, limits.seedsPerSource);
    for (const seed of seeds.slice(0, limits.seedsPerSource)) {
      try {
        targets.push(resolveSeed(seed, transports));
      } catch (error) {
        faults.push(asDisgoverError(error));
      }
    }
    this.faults = faults;
    this.hint = targets.length === 0 ? update.hint : undefined;
    this.fault = undefined;
    this.seeds = targets.length;
    this.updatedAt = context.runtime.now();
    for (const fault of faults) onFault(this, fault);
    onSeeds(this, targets);
  }

  async #reportAndBackOff(fault: DisgoverError): Promise<void> {
    const { context, onFault } = this.#deps;
    const ms = backoffMs(context.runtime, ++this.#failures);
    this.fault = fault;
    this.nextTryAt = context.runtime.now() + ms;
    onFault(this, fault);
    await this.#wait(ms);
  }

  /** Resolves after `ms`, or when the watch is closed. */
  #wait(ms: number): Promise<void> {
    const timeout = { timers: this.#deps.alarms, ms, signal: this.#abort.signal };
    return withTimeout(timeout, (stop) => new Promise((end) => onAbort(stop, end)));
  }
}
