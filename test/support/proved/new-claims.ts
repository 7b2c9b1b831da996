// A steady stream of claims of new names, each released as soon as it is won.

import type { Disgover } from '../built/disgover.js';
import { type Fleet, LEASE_MS } from './fleet.js';

const PAUSE_MS = 400;

export interface ClaimCounts {
  won: number;
  failed: number;
  longestMs: number;
}

/** Claims at random nodes until `story` has ended. A claim whose own node closes is no failure. */
export async function claimDuring(
  { group }: Fleet,
  story: Promise<void>,
  counts: ClaimCounts,
): Promise<void> {
  const claimAt = async (node: Disgover, name: string) => {
    const startedAt = group.runtime.now();
    const claim = await node.claim({ name }, { leaseMs: LEASE_MS }).catch(() => undefined);
    counts.longestMs = Math.max(counts.longestMs, group.runtime.now() - startedAt);
    if (claim?.isMine) counts.won++;
    else if (group.all.includes(node)) counts.failed++;
    await claim?.release().catch(() => {});
  };
  const calls: Promise<void>[] = [];
  const ended = story.then(() => true);
  do calls.push(claimAt(group.any(), `new-${calls.length}`));
  while (!(await Promise.race([ended, group.runtime.sleep(PAUSE_MS)])));
  await Promise.all(calls);
}
