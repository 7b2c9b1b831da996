// Keeps asking a host that has failed a check, once for all its ids.
//
// Other checks are made only when somebody needs a copy. Without these, two short outages that are far apart would add up to a long one.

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

/** The pause between two checks of a host that has ended. */
const RARE_CHECK_MS = 60_000;

/** Ends when the host responds, and at the latest when all copies that it had announced have expired. */
export async function keepAsking(record: HostRecord, deps: KeepAskingDeps): Promise<void> {
  const { alarms, hosts, now, ask } = deps;
  while (record.absence !== undefined && now() < record.absence.since + limits.registrationMs) {
    const pauseMs = pauseMsOf(record.absence, now());
    const dueAt = now() + pauseMs;
    await alarms.sleep(pauseMs);
    const { absence, copy } = record as HostRecord;
    if (absence === undefined) return;
    const isSilent = absence.type === 'silent';
    // While this process was paused, the host may have run. The next check decides about one that had ended before.
    if (isSilent && now() > dueAt + times.redeliveryMs) break;
    const isDecisive = isSilent && msUntilVerdict(absence, now()) <= 0;
    const isDue = now() - absence.failedAt >= pauseMs / 2 && !wouldDelayVerdict(absence, now());
    // There is no copy before this node's own first check, so another holder's word starts no dial.
    if (copy !== undefined && (isDecisive || isDue)) await ask(copy);
  }
  hosts.close(record);
}

/** Whether a check that begins now could still be dialling when the decisive one is due, and so delay it. */
export function wouldDelayVerdict(absence: Absence, now: number): boolean {
  const leftMs = msUntilVerdict(absence, now);
  const hasOwnCheck = absence.failedAt > -Infinity;
  return absence.type === 'silent' && hasOwnCheck && leftMs > 0 && leftMs < limits.handshakeMs;
}

/** A check may end without a result, as when this node is overloaded. So there is always a pause. */
function pauseMsOf(absence: Absence, now: number): number {
  if (absence.type !== 'silent') return RARE_CHECK_MS;
  return Math.max(times.minSilentHostMs, Math.min(times.redeliveryMs, msUntilVerdict(absence, now)));
}

function msUntilVerdict({ since }: Absence, now: number): number {
  return since + times.silentNodeMs - now;
}
