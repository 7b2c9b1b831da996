// Reaches the k closest nodes in two steps: a normal lookup until the alpha closest have answered, then one
// burst to all k. The burst takes 1 round trip, where a lookup with alpha 3 takes 9 to 10.
//
// Only the burst carries announces and withdrawals. Otherwise nodes along the way would store replicas that
// the next announce misses.

import type { ClosestList } from '../../base/id/closest-list.js';
import { keyOf } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { ANY_COPY, type Target } from '../../base/wire/messages.js';
import type { NodesQuery } from '../../net/rpc/client.js';
import type { LookupRunner, RunOptions } from './lookup-runner.js';
import type { QueryStep } from './run-lookup.js';

export interface ConvergeOptions extends Pick<RunOptions, 'signal' | 'count' | 'timeoutMs'> {
  /** Receives the start nodes and all nodes in replies, whether they are alive or not. */
  readonly onNamed?: (contacts: readonly EncodedContact[]) => void;
  /** If given, the burst begins after this time at the latest. */
  readonly approachMs?: number;
  /** The closest nodes, if they have just answered. They need no approach, and need not name others. */
  readonly start?: readonly EncodedContact[] | undefined;
}

/** Yields the answers and failures of the burst. `count`: default the holders. @throws as `LookupRunner.run`. */
export async function* converge(
  lookupRunner: LookupRunner,
  query: NodesQuery,
  { count = lookupRunner.replicas, ...options }: ConvergeOptions = {},
): AsyncGenerator<QueryStep, void, undefined> {
  if (options.start !== undefined) options.onNamed?.(options.start);
  const start = options.start ?? (await closest(lookupRunner, query.target, count, options));
  yield* lookupRunner.steps(options.start ? { ...query, exactWillDo: true } : query, {
    ...options,
    count,
    start,
    concurrency: count,
  });
}

/** All of a few holders may be dead. The next closest nodes then take their places. */
async function closest(lookupRunner: LookupRunner, target: Target, count: number, options: ConvergeOptions) {
  const { items } = await approach(lookupRunner, target, Math.max(count, lookupRunner.k), options);
  return items.length > count ? items.filter((node) => lookupRunner.isEligible(node)).slice(0, count) : items;
}

/** The `count` closest nodes, as the alpha closest know them. Late nodes are among them. @throws as `converge`. */
export async function approach(
  lookupRunner: LookupRunner,
  target: Target,
  count: number,
  { approachMs = limits.lookupMs, onNamed = () => {}, signal }: ConvergeOptions,
): Promise<ClosestList<EncodedContact>> {
  const nearest = lookupRunner.nearest('key' in target ? target.key : keyOf(target.id), count);
  onNamed(nearest.items);
  const options = { signal, count: lookupRunner.alpha, timeoutMs: approachMs, skipsLate: true };
  const lookup = lookupRunner.run({ target, wanted: ANY_COPY }, options, (step) => {
    if (step.type === 'failed') return false;
    onNamed(step.nodes.contacts);
    // Prefer the address at which the node has answered. Other replies may contain an old one.
    nearest.remove(step.peer.key);
    nearest.add(step.peer.contact);
    for (const contact of step.nodes.contacts) if (lookupRunner.isEligible(contact)) nearest.add(contact);
    return false;
  });
  await lookup.catch((error) => {
    if (approachMs === limits.lookupMs || error?.code !== 'ERR_LOOKUP_TIMEOUT') throw error;
  });
  return nearest;
}
