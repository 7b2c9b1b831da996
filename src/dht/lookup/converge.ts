// Reaches the k closest nodes in two steps: a normal lookup until the alpha closest have answered, then one
// burst to all k. The burst takes 1 round trip, where a lookup with alpha 3 takes 9 to 10.
//
// Only the burst carries announces and withdrawals. Otherwise nodes along the way would store replicas that
// the next announce misses.

import { keyOf } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { ANY_COPY } from '../../base/wire/messages.js';
import type { NodesQuery } from '../../net/rpc/client.js';
import type { LookupRunner, RunOptions } from './lookup-runner.js';
import type { QueryStep } from './run-lookup.js';

export interface ConvergeOptions extends Pick<RunOptions, 'signal' | 'count' | 'timeoutMs'> {
  /** Receives the start nodes and all nodes in replies, whether they are alive or not. */
  readonly onNamed?: (contacts: readonly EncodedContact[]) => void;
  /** If given, the burst begins after this time at the latest. */
  readonly approachMs?: number;
}

/** Yields the answers and failures of the burst. `count`: default the holders. @throws as `LookupRunner.run`. */
export async function* converge(
  lookupRunner: LookupRunner,
  query: NodesQuery,
  { count = lookupRunner.replicas, approachMs = limits.lookupMs, onNamed = () => {}, ...run }: ConvergeOptions = {},
): AsyncGenerator<QueryStep, void, undefined> {
  const { target } = query;
  const nearest = lookupRunner.nearest('key' in target ? target.key : keyOf(target.id), count);
  onNamed(nearest.items);
  const first = { ...run, count: lookupRunner.alpha, timeoutMs: approachMs };
  const approach = lookupRunner.run({ target, wanted: ANY_COPY }, first, (step) => {
    if (step.type === 'failed') return false;
    onNamed(step.nodes.contacts);
    // Prefer the address at which the node has answered. Other replies may contain an old one.
    nearest.remove(step.peer.key);
    nearest.add(step.peer.contact);
    for (const contact of step.nodes.contacts) if (lookupRunner.isEligible(contact)) nearest.add(contact);
    return false;
  });
  await approach.catch((error) => {
    if (approachMs === limits.lookupMs || error?.code !== 'ERR_LOOKUP_TIMEOUT') throw error;
  });
  yield* lookupRunner.steps(query, { ...run, count, start: nearest.items, concurrency: count });
}
