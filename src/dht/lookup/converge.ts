// The k closest nodes to a target, in two steps: an ordinary walk until the nearest few have answered, then one burst to all of
// the k closest. A walk that asks three at a time certifies them in 9 to 10 round trips, the burst in 1.
//
// Only the burst carries what the query announces or withdraws: nodes that a walk merely passes would hold copies that
// the next announce, coming another way, does not reach.

import { keyOf } from '../../base/id/key.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { NodesQuery } from '../../net/rpc/client.js';
import type { LookupRunner, RunOptions } from './lookup-runner.js';
import type { QueryStep } from './run-lookup.js';

export interface ConvergeOptions extends Pick<RunOptions, 'signal' | 'count'> {
  /** Hears of each node that was known or named on the way, whether it works or not. */
  readonly onNamed?: (contacts: readonly EncodedContact[]) => void;
}

/** Yields the answers and failures of the burst. `count`: how many of the closest it goes to, default k. @throws as `LookupRunner.steps`. */
export async function* converge(
  lookupRunner: LookupRunner,
  query: NodesQuery,
  { signal, count = lookupRunner.k, onNamed = () => {} }: ConvergeOptions = {},
): AsyncGenerator<QueryStep, void, undefined> {
  const { target } = query;
  const nearest = lookupRunner.nearest('key' in target ? target.key : keyOf(target.id), count);
  onNamed(nearest.items);
  await lookupRunner.run({ target }, { signal, count: lookupRunner.alpha }, (step) => {
    if (step.type === 'failed') return false;
    onNamed(step.nodes.contacts);
    // It has answered at this address. Another node may have named it at a former one.
    nearest.remove(step.peer.key);
    nearest.add(step.peer.contact);
    for (const contact of step.nodes.contacts) if (lookupRunner.isEligible(contact)) nearest.add(contact);
    return false;
  });
  yield* lookupRunner.steps(query, { signal, count, start: nearest.items, concurrency: count });
}
