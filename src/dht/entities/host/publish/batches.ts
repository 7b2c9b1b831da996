// Cuts many ids into batches with neighbouring keys. Each batch then has few holders, and fills their frames.

import type { Runtime } from '../../../../base/contracts/runtime.ts';
import type { ContactId } from '../../../../base/id/contact-id.ts';
import { keyOfId } from '../../../../base/id/key.ts';
import { PREFIX_BITS, prefixOf } from '../../../../base/id/prefix.ts';
import { limits } from '../../../../base/limits.ts';
import type { Abortable } from '../../../../base/runtime/abort.ts';
import { sleep } from '../../../../base/runtime/sleep.ts';

export interface BatchOptions {
  readonly runtime: Runtime;
  /** The estimated number of nodes. */
  readonly networkSize: number;
  readonly signal: Abortable;
}

/** So that one slow node does not hold up all ids. */
const BATCHES_AT_ONCE = 4;
/** The keys of a batch span about this many nodes at most, which bounds the requests in flight and their connections. */
const NODES_IN_BATCH = 128;
/** Ids that are hashed in one turn of the event loop. */
const HASHED_AT_ONCE = 4_096;
/** The ids are ordered by this many leading bits of their keys. */
const SORTED_BITS = 12;

/**
 * @param send Resolves to whether any node has responded. If none has for several batches in a row, this node is probably cut
 *   off, and the other ids are not sent.
 * @throws the signal's reason, or the first error of `send`.
 */
export async function inBatches(
  ids: readonly ContactId[],
  options: BatchOptions,
  send: (batch: readonly ContactId[]) => Promise<boolean>,
): Promise<void> {
  const size = Math.min(
    limits.batchIds,
    Math.ceil((ids.length * NODES_IN_BATCH) / Math.max(1, options.networkSize)),
  );
  if (ids.length <= size) return void (await send(ids));
  const sorted = await sortByKey(ids, options);
  let [next, failuresInRow] = [0, 0];
  const work = async () => {
    while (next < sorted.length && failuresInRow < BATCHES_AT_ONCE) {
      options.signal.throwIfAborted();
      next += size;
      const hasResponse = await send(sorted.slice(next - size, next));
      failuresInRow = hasResponse ? 0 : failuresInRow + 1;
    }
  };
  await Promise.all(Array.from({ length: BATCHES_AT_ONCE }, work));
}

async function sortByKey(ids: readonly ContactId[], { runtime, signal }: BatchOptions): Promise<ContactId[]> {
  const groups: ContactId[][] = [];
  for (const [index, id] of ids.entries()) {
    if (index % HASHED_AT_ONCE === HASHED_AT_ONCE - 1) await sleep(runtime, 0);
    signal.throwIfAborted();
    const position = prefixOf(keyOfId(id)) >>> (PREFIX_BITS - SORTED_BITS);
    groups[position] ??= [];
    groups[position].push(id);
  }
  return groups.flat();
}
