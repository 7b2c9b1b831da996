// What a node knows about whether a host runs, and the one function that changes it. `hosts.ts` keeps the result.
//
// A *doubt* comes first: a session has ended, another node has taken the address, or a response is late. The host must then confirm
// its copies again, however young those are. A doubt is no verdict, since proxies hang up too. A holder checks the host when
// a reader needs one of its copies (`confirm/host-checks.ts`), and every 5 seconds after a failure. Failed checks make a host *absent*:
//
//            a check fails            a check fails 30 s later
//   living ----------------> silent --------------------------> givenUp
//
// A host has `exited` once its own address has refused a check, and is `dead` once the cluster says so. Finds still return the
// contacts of a silent host, because one failed check does not tell a crash from a short outage. The other three have *ended*. Their
// copies stay stored until they expire or room is needed.
//
// Invariant: any response of its process makes a host living again. So does an announce, unless the host is dead: it may have been sent before
// that verdict. Each of its copies stays in doubt until it is confirmed. Another holder's word can begin a silence, but changes none
// that this node knows of.

import { limits } from '../../../base/limits.ts';
import { times } from '../../times.ts';
import type { HostCopy } from './copy.ts';

/** A living host that nobody doubts has neither part. */
export interface Standing {
  readonly doubt?: Doubt | undefined;
  readonly absence?: Absence | undefined;
}

export interface Doubt {
  readonly since: number;
  /** A host that closes without a withdrawal wants its earlier copies served while it restarts. -Infinity without a goodbye. */
  readonly goodbyeAt: number;
  /** Whether its last check got no response in time. Readers have then been told that it is silent. */
  readonly isLate: boolean;
}

export interface Absence {
  readonly type: 'silent' | 'givenUp' | 'exited' | 'dead';
  readonly since: number;
  /** For how long checks have shown it. Unlike the time since `since`, this does not grow while this process is paused. */
  readonly silentMs: number;
  /** When this node's own last check failed. -Infinity if it has made none. */
  readonly failedAt: number;
}

interface FailedCheck {
  readonly askedAt: number;
  /** Whether the host's own address has refused the connection. */
  readonly hasExited: boolean;
  /** The copy in question. Absent if the check was that of the routing table. */
  readonly copy?: HostCopy;
  /** For how long the host's relays have been without it. */
  readonly goneMs: number;
}

export type News =
  | { readonly type: 'linkEnded' | 'goodbye' | 'late' }
  /** A restarted host lacks an id so far. That is no silence, because it may confirm its other ids. */
  | { readonly type: 'starting' }
  | { readonly type: 'responded'; readonly askedAt: number }
  | { readonly type: 'announced' }
  | ({ readonly type: 'failed' } & FailedCheck)
  /** The routing table's check of a lost link has been refused. */
  | { readonly type: 'refused'; readonly askedAt: number }
  /** Another holder has handed over a copy, and has found its host silent for this long. */
  | { readonly type: 'handedOver'; readonly silentMs: number }
  | { readonly type: 'declaredDead' };

export function transition(standing: Standing, news: News, now: number): Standing {
  const { doubt, absence } = standing;
  switch (news.type) {
    case 'linkEnded':
      return { absence, doubt: renewed(doubt, now) };
    case 'goodbye':
      return { absence, doubt: { ...renewed(doubt, now), goodbyeAt: now } };
    case 'late':
      return { absence, doubt: { ...renewed(doubt, now), isLate: true } };
    case 'starting':
      return { absence, doubt: doubt ?? renewed(doubt, now) };
    case 'responded':
      return { doubt: afterResponse(doubt, news.askedAt) };
    case 'announced':
      return { doubt: afterResponse(doubt, now), absence: absence?.type === 'dead' ? absence : undefined };
    case 'failed':
      return { doubt, absence: afterFailure(absence, news, now) };
    case 'refused':
      // A host that has said goodbye may be restarting.
      if (doubt?.goodbyeAt !== -Infinity) return standing;
      return {
        doubt: { ...renewed(doubt, now), isLate: true },
        absence: afterFailure(absence, { askedAt: news.askedAt, hasExited: true, goneMs: 0 }, now),
      };
    case 'handedOver':
      return { doubt, absence: absence ?? silenceOf(now - news.silentMs, news.silentMs, -Infinity) };
    case 'declaredDead':
      return {
        doubt,
        absence: { type: 'dead', since: now, silentMs: times.silentNodeMs, failedAt: -Infinity },
      };
  }
}

/**
 * Whether a holder may now say something else about the host's copies, so that `holder/readers/readers.ts` must send notices. A host
 * that is given up needs none: readers cache a silent host's contact only briefly, and watches have left it out already.
 */
export function needsNotice(before: Standing, news: News, after: Standing): boolean {
  if (news.type === 'linkEnded' || Boolean(before.doubt?.isLate) !== Boolean(after.doubt?.isLate))
    return true;
  return before.absence?.type === 'silent' && after.absence?.type === 'exited';
}

/**
 * The absence applies to the copies that were confirmed until this time. A host may announce more while the check that is about to fail
 * is under way. A refusal ends those copies too, and a silence does once it has lasted 30 seconds for them.
 */
export function coveredUntil({ type, since, silentMs, failedAt }: Absence): number {
  if (type === 'exited') return Math.max(since, failedAt);
  return Math.max(since, since + silentMs - times.silentNodeMs);
}

function renewed(doubt: Doubt | undefined, since: number): Doubt {
  return { goodbyeAt: -Infinity, isLate: false, ...doubt, since };
}

/** A response that has come too late for its check leaves the host late, or a slow host would cause two notices with each search. */
function afterResponse(doubt: Doubt | undefined, askedAt: number): Doubt | undefined {
  return doubt?.isLate && askedAt >= doubt.since ? { ...doubt, isLate: false } : doubt;
}

function afterFailure(absence: Absence | undefined, check: FailedCheck, now: number): Absence {
  if (absence?.type === 'dead') return { ...absence, failedAt: now };
  const ongoing = absence && absence.since >= (check.copy?.seenAt ?? -Infinity) ? absence : undefined;
  const since = ongoing?.since ?? startOfSilence(check, now);
  const silentMs = Math.max(ongoing?.silentMs ?? 0, check.askedAt - since);
  // Whatever takes a refused port later does not bring the process back.
  if (!check.hasExited && ongoing?.type !== 'exited') return silenceOf(since, silentMs, now);
  return { type: 'exited', since, silentMs: Math.max(silentMs, times.silentNodeMs), failedAt: now };
}

function startOfSilence({ askedAt, copy, goneMs }: FailedCheck, now: number): number {
  // A check that has taken longer shows a pause of this process.
  const failingSince = Math.max(askedAt, now - limits.lookupMs);
  return Math.max(failingSince - goneMs, Math.min(failingSince, copy?.seenAt ?? Infinity));
}

function silenceOf(since: number, silentMs: number, failedAt: number): Absence {
  return { type: silentMs >= times.silentNodeMs ? 'givenUp' : 'silent', since, silentMs, failedAt };
}
