// What a node knows about whether a host runs, and the one function that changes it. `hosts.ts` keeps the result.
//
//            a check fails            a check fails 30 s later
//   living ----------------> silent --------------------------> givenUp
//
// A host has `exited` once its own address has refused a check, and is `dead` once the cluster says so. Finds still return the
// contacts of a silent host, because one failed check does not tell a crash from a short outage. The other three have *ended*.
//
// Invariant: any response makes a host living again. So does an announce, unless the host is dead: it may have been sent before
// that verdict. Another holder's word can begin a silence, but changes none that this node knows of.

import { limits } from '../../../base/limits.ts';
import { times } from '../../times.ts';
import type { HostCopy } from './copy.ts';

/** The standing of a host that is not known to live. */
export interface Absence {
  readonly type: 'silent' | 'givenUp' | 'exited' | 'dead';
  readonly since: number;
  /** For how long checks have shown it. Unlike the time since `since`, this does not grow while this process is paused. */
  readonly silentMs: number;
  /** When this node's own last check failed. -Infinity if it has made none. */
  readonly failedAt: number;
}

export type Standing = typeof LIVING | Absence;

export interface FailedCheck {
  readonly type: 'failed';
  readonly askedAt: number;
  /** Whether the host's own address has refused the connection. */
  readonly hasExited: boolean;
  /** The copy in question. Absent if the check was that of the routing table. */
  readonly copy?: HostCopy;
  /** For how long the host's relays have been without it. */
  readonly goneMs: number;
}

export type News =
  | { readonly type: 'responded' | 'announced' }
  | FailedCheck
  /** Another holder has handed over a copy, and has found its host silent for this long. */
  | { readonly type: 'handedOver'; readonly silentMs: number }
  | { readonly type: 'declaredDead' };

export const LIVING = Object.freeze({ type: 'living' } as const);

export function transition(standing: Standing, news: News, now: number): Standing {
  switch (news.type) {
    case 'responded':
      return LIVING;
    case 'announced':
      return standing.type === 'dead' ? standing : LIVING;
    case 'failed':
      return afterFailure(standing, news, now);
    case 'handedOver':
      return standing.type === 'living' ? silenceOf(now - news.silentMs, news.silentMs, -Infinity) : standing;
    case 'declaredDead':
      return { type: 'dead', since: now, silentMs: times.silentNodeMs, failedAt: -Infinity };
  }
}

function afterFailure(standing: Standing, check: FailedCheck, now: number): Absence {
  if (standing.type === 'dead') return { ...standing, failedAt: now };
  const isOngoing = standing.type !== 'living' && standing.since >= (check.copy?.seenAt ?? -Infinity);
  const since = isOngoing ? standing.since : startOfSilence(check, now);
  const silentMs = Math.max(isOngoing ? standing.silentMs : 0, check.askedAt - since);
  // Whatever takes a refused port later does not bring the process back.
  const hasExited = check.hasExited || (isOngoing && standing.type === 'exited');
  if (!hasExited) return silenceOf(since, silentMs, now);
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
