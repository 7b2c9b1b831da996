// Keeps asking a host that has failed a check, once for all its ids.
//
// Other checks are made only when somebody needs a copy. Without these, two short outages would add up to a long one.
//
// Invariant: from 5 seconds into a silence, a check that has timed out is followed by the next at once. So a host that runs for a
// moment between two freezes finds one to respond to. Dials time out after 5 seconds too, so none is hanging when the verdict is due.

import { limits } from '../../../../base/limits.ts';
import type { Alarms } from '../../../../base/runtime/alarms.ts';
import { times } from '../../../times.ts';
import type { HostCopy } from '../copy.ts';
import type { HostRecord, Hosts } from '../hosts.ts';
import type { Absence } from '../standing.ts';

export interface KeepAskingDeps {
  readonly alarms: Pick<Alarms, 'sleep'>;
  readonly hosts: Pick<Hosts, 'close'>;
  readonly now: () => number;
  readonly ask: (copy: HostCopy) => Promise<unknown>;
}

/** The time between two checks of a host that has ended. */
const RARE_CHECK_MS = 60_000;

/** A check that has taken longer shows a pause of this process. */
const LONGEST_CHECK_MS = 2 * limits.lookupMs;

/** Ends when the host responds, and at the latest when all copies that it had announced have expired. */
export async function keepAsking(record: HostRecord, deps: KeepAskingDeps): Promise<void> {
  const { alarms, hosts, now, ask } = deps;
  // When the check began that has opened the record.
  let askedAt = record.absence?.type === 'silent' ? record.absence.since + record.absence.silentMs : now();
  let hasTimedOut = false;
  while (record.absence !== undefined && now() < record.absence.since + limits.registrationMs) {
    const pauseMs = hasTimedOut ? 0 : Math.max(0, askedAt + intervalMsOf(record.absence, askedAt) - now());
    const dueAt = now() + pauseMs;
    await alarms.sleep(pauseMs);
    const { absence, copy } = record as HostRecord;
    if (absence === undefined) return;
    askedAt = now();
    const isSilent = absence.type === 'silent';
    // While this process was paused, the host may have run. The next check decides about one that had ended before.
    if (isSilent && askedAt > dueAt + times.redeliveryMs) break;
    // There is no copy before this node's own first check, so another holder's word starts no dial.
    if (copy !== undefined && (isSilent || askedAt - absence.failedAt >= RARE_CHECK_MS / 2)) await ask(copy);
    hasTimedOut = record.absence?.type === 'silent' && now() - askedAt >= limits.requestFloorMs / 2;
    if (hasTimedOut && now() - askedAt > LONGEST_CHECK_MS) break;
  }
  hosts.close(record);
}

/** A check may end at once and without a result, as when this node is overloaded. So the interval is never 0. */
function intervalMsOf({ type, since }: Absence, lastAskedAt: number): number {
  if (type !== 'silent') return RARE_CHECK_MS;
  const msUntilVerdict = since + times.silentNodeMs - lastAskedAt;
  return Math.max(times.minSilentHostMs, Math.min(limits.handshakeMs, msUntilVerdict));
}
