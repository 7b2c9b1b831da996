// Polls the DNS whenever the TTL expires, and yields the seeds when they change.

import type { BootstrapSource, Seed, SourceContext } from '../../base/contracts/bootstrap-source.js';
import type { DisgoverError } from '../../base/errors.js';
import { randomFraction } from '../../base/runtime/random.js';
import { sleep } from '../../base/runtime/sleep.js';
import { sourceOfChanges } from '../seed-changes.js';
import type { ExchangeContext } from './exchange.js';
import { type ResolvedDnsOptions, type Server, serversOf } from './options.js';

export interface Reading {
  readonly seeds: readonly Seed[];
  readonly ttlMs: number;
  /** The errors of the targets that could not be resolved. */
  readonly faults?: readonly DisgoverError[];
}

export type ReadSeeds = (
  servers: readonly Server[],
  context: ExchangeContext,
  node: SourceContext,
) => Promise<Reading>;

/** Jitter keeps nodes that share a DNS cache from all querying at the moment its entry expires. */
const JITTER_SHARE = 0.1;
const MAX_JITTER_MS = 750;

/** A failure ends the source. The node keeps its last seeds and restarts it after a backoff. */
export function following(name: string, options: ResolvedDnsOptions, read: ReadSeeds): BootstrapSource {
  return sourceOfChanges(name, async function* (signal, node) {
    const { runtime } = node;
    const context = { runtime, signal, timeoutMs: options.timeoutMs };
    while (!signal.aborted) {
      const reading = await read(serversOf(options), context, node);
      yield reading;
      const waitMs = Math.min(Math.max(reading.ttlMs, options.minTtlMs), options.maxTtlMs);
      const jitterMs = randomFraction(runtime) * Math.min(JITTER_SHARE * waitMs, MAX_JITTER_MS);
      await sleep(runtime, waitMs + jitterMs, signal);
    }
  });
}
