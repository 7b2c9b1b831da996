// The record of a registration, and the pure function that changes it: leases, checks and maintenance.

import { isDeepStrictEqual } from 'node:util';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Health, RowState } from '../../cluster/directory/row-state.js';
import { type Check, isSameCheck, isSameProbe } from './check.js';
import {
  begun,
  type CheckState,
  extended,
  isCritical,
  isSameHealth,
  overdue,
  probed,
  type Report,
  remainingMs,
  reported,
  timerMs,
  withResult,
  worstOf,
} from './check-state.js';
import { defaultCheckId, REPORTED_FAILURE } from './consul-id.js';

/** The fields of a record that a put sets. */
export interface Terms {
  /** The acknowledged contact, with the agent's address and the arbiter's fields. */
  readonly contact: EncodedContact;
  readonly stamp: number;
  /** Distinguishes this registration from earlier and later ones of the same id. */
  readonly handle: number;
  /** A hash of the contact as the client sent it, to recognize a repeated put. */
  readonly digest: number;
  /** The fields of the contact that the arbiter has filled in. */
  readonly filled: readonly string[];
  readonly isStandby?: boolean | undefined;
  /** The id is a `consulId`, so it changes with the key of the agent. */
  readonly isOfConsul?: boolean | undefined;
  /** Length of the lease in seconds. */
  readonly ttl?: number | undefined;
}

/** Times are milliseconds since the Unix epoch. */
export interface RegistrationRecord extends Terms {
  readonly expiresAt?: number | undefined;
  /** Absent if there are none. */
  readonly checks?: readonly CheckState[] | undefined;
  readonly maintenance?: Health | undefined;
}

/** The next checks of a record. */
export interface CheckChange {
  readonly checks: readonly Check[];
  /** States of the record that stay as they are. They come before `checks`. */
  readonly others?: readonly CheckState[] | undefined;
  /** As in `CheckState`, for `checks`. */
  readonly remote?: string | undefined;
  /** The first results of new checks. */
  readonly results?: ReadonlyMap<Check, Health | undefined> | undefined;
}

export type RecordEvent =
  | (CheckChange & {
      readonly type: 'put';
      readonly terms: Terms;
      /** The put also passes the TTL checks that the record already has. */
      readonly isHeartbeat: boolean;
      /** Inherited from a registration with another id, which this one replaces. */
      readonly maintenance?: Health | undefined;
    })
  | (CheckChange & { readonly type: 'checks' })
  | { readonly type: 'renew' }
  /** A client reports the health of its service. */
  | { readonly type: 'report'; readonly report: Report }
  | { readonly type: 'maintenance'; readonly maintenance: Health | undefined }
  | { readonly type: 'delete' }
  /** Holders or signatures need another version of the same registration. */
  | { readonly type: 'revised'; readonly contact: EncodedContact }
  /** A tombstone or a better registration has ended it. */
  | { readonly type: 'superseded' }
  /** `excusedMs`: the agent may have been restarting for this long, so that clients could not renew. */
  | { readonly type: 'restored'; readonly excusedMs?: number | undefined }
  | TimerEvent;

/** Each event names its lease or check, so that a stale timer has no effect. */
export type TimerEvent =
  | { readonly type: 'lease end'; readonly expiresAt: number }
  | { readonly type: 'overdue'; readonly state: CheckState }
  | { readonly type: 'probed'; readonly check: Check; readonly result: Health | undefined };

export interface Effects {
  /** `first`: the change applies once it is stored. `later`: it applies at once, even if storing fails. */
  readonly store?: 'first' | 'later' | undefined;
  /** The lease ends after this time. */
  readonly leaseMs?: number | undefined;
  /** For each check, the time after which its timer rings. Without one, its timer stays as it is. */
  readonly checkMs?: readonly (number | undefined)[] | undefined;
}

export interface Transition extends Effects {
  /** Absent if the registration has ended. */
  readonly record: RegistrationRecord | undefined;
}

export function transition(
  record: RegistrationRecord | undefined,
  event: RecordEvent,
  now: number,
): Transition {
  if (event.type === 'put') return put(record, event, now);
  if (event.type === 'delete') return { record: undefined, store: 'first' };
  if (record === undefined) return { record };
  switch (event.type) {
    case 'renew':
      return renewed(
        record,
        record.checks?.map((state) => passed(state, now)),
        now,
      );
    case 'checks': {
      const { checks, checkMs } = changedChecks(record, event, now);
      const maintenance = keptMaintenance(record, checks);
      return { record: { ...record, checks, maintenance }, checkMs, store: 'first' };
    }
    case 'report':
      return report(record, event.report, now);
    case 'maintenance':
      return { record: { ...record, maintenance: event.maintenance }, store: 'first' };
    case 'revised':
      return { record: { ...record, contact: event.contact }, store: 'first' };
    case 'superseded':
      return { record: undefined, store: 'later' };
    case 'lease end':
      return event.expiresAt === record.expiresAt ? { record: undefined, store: 'later' } : { record };
    case 'overdue':
      return record.checks?.includes(event.state)
        ? checked(record, overdue(event.state, now), now)
        : { record };
    case 'probed': {
      const state = record.checks?.find(({ check }) => check === event.check);
      return state ? checked(record, probed(state, event.result, now), now) : { record };
    }
    case 'restored':
      return restored(event.excusedMs ? excused(record, event.excusedMs, now) : record, now);
  }
}

/** `ofAgent`: the maintenance of the whole agent. */
export function healthOf(record: RegistrationRecord | undefined, ofAgent?: Health): Health | undefined {
  return record && (record.maintenance ?? ofAgent ?? (record.checks && worstOf(record.checks)));
}

/** The check that a report is about. */
export function stateOf(record: RegistrationRecord, id: string | undefined): CheckState | undefined {
  const { checks = [] } = record;
  if (id !== undefined) return checks.find(({ check }, index) => (check.id ?? idAt(record, index)) === id);
  return checks.find(({ check }) => check.ttl !== undefined) ?? checks[0];
}

/** The checks that have none of these ids. Each keeps the id that it had by its position. */
export function checksWithout(
  record: RegistrationRecord,
  ids: readonly (string | undefined)[],
): readonly CheckState[] {
  const named = (record.checks ?? []).map((state, index) =>
    state.check.id === undefined ? { ...state, check: { ...state.check, id: idAt(record, index) } } : state,
  );
  return named.filter(({ check }) => !ids.includes(check.id));
}

/** The id that Consul's API shows for a check without one. */
function idAt({ contact, isOfConsul, checks }: RegistrationRecord, index: number): string {
  return defaultCheckId(isOfConsul ? Object(contact.contact.data).id : contact.id, index, checks?.length);
}

/** The state that a put of this check keeps. */
export function keptState(record: RegistrationRecord | undefined, check: Check): CheckState | undefined {
  return record?.checks?.find((state) => isSameCheck(state.check, check));
}

/** Text that follows the name of an entity, such as "fails its check". */
export function describeHealth(health: Health | undefined): string {
  if (health === undefined) return 'is healthy again';
  const texts = {
    warning: 'passes its check with a warning',
    critical: 'fails its check',
    maintenance: 'is in maintenance',
  };
  return `${texts[health.status]}: ${health.reason}`;
}

export function rowStateOf(record: RegistrationRecord, ofAgent?: Health): RowState {
  const { stamp, isStandby } = record;
  const health = healthOf(record, ofAgent);
  return health || isStandby ? { stamp, health, isStandby } : { stamp };
}

function put(
  before: RegistrationRecord | undefined,
  event: Extract<RecordEvent, { type: 'put' }>,
  now: number,
): Transition {
  const { terms } = event;
  const { checks, checkMs } = changedChecks(before, event, now, event.isHeartbeat);
  const maintenance = keptMaintenance(before, checks) ?? event.maintenance;
  const next = renewed(maintenance ? { ...terms, maintenance } : terms, checks, now);
  return checks ? { ...next, checkMs } : next;
}

/** A reported failure only stands in for a check, so it ends when the record gets one. */
function keptMaintenance(
  before: RegistrationRecord | undefined,
  checks: RegistrationRecord['checks'],
): Health | undefined {
  return checks && before?.maintenance?.reason === REPORTED_FAILURE ? undefined : before?.maintenance;
}

function changedChecks(
  before: RegistrationRecord | undefined,
  { checks: given, others = [], remote, results }: CheckChange,
  now: number,
  isHeartbeat = false,
): Pick<RegistrationRecord, 'checks'> & Pick<Effects, 'checkMs'> {
  const states = given.map((check) => {
    const kept = keptState(before, check);
    if (kept === undefined) {
      const isPassed = isHeartbeat && check.ttl !== undefined;
      const failure = check.status && !isPassed ? failureOf(before, check.id) : undefined;
      const state = failure ? withResult({ check, remote }, failure, now) : begun({ check, remote }, now);
      return results?.has(check) ? probed(state, results.get(check), now) : extended(state, now);
    }
    const isUnchanged = kept.remote === remote && isDeepStrictEqual(kept.check, check);
    const state = isUnchanged ? kept : withResult({ ...kept, check, remote }, kept.result, now);
    return isHeartbeat ? passed(state, now) : extended(state, now);
  });
  // A spread would reserve room for 17 checks in each record.
  const checks = others.concat(states);
  const checkMs = checks.map((state) => {
    // An unchanged probe keeps its timer. Otherwise frequent puts would postpone its probes for ever.
    const goesOn = (old: CheckState) =>
      old === state || (old.remote === state.remote && isSameProbe(old.check, state.check));
    if (before?.checks?.some(goesOn)) return undefined;
    return timerMs(state, now, isCritical(state) && state.streak === undefined ? 0 : 1);
  });
  return checks.length === 0 ? {} : { checks, checkMs };
}

/** A known failure outranks the initial status of a check that replaces the failing one. */
function failureOf(record: RegistrationRecord | undefined, id: string | undefined): Health | undefined {
  return record?.checks?.find((state) => state.check.id === id && isCritical(state))?.result;
}

function passed(state: CheckState, now: number): CheckState {
  return reported(state, { status: 'passing' }, now);
}

function report(record: RegistrationRecord, report: Report, now: number): Transition {
  const target = stateOf(record, report.check);
  if (target === undefined) return { record };
  const checks = record.checks?.map((state) => (state === target ? reported(state, report, now) : state));
  const next = renewed(record, checks, now);
  if (report.status !== 'critical') return next;
  // A new timer also ends a probe under way, whose result would be older than the report.
  const checkMs = checks?.map((state, i) => (state === record.checks?.[i] ? undefined : timerMs(state, now)));
  return { ...next, checkMs, store: 'later' };
}

/** Restarts the lease, and the timers of the TTL checks that have changed. */
function renewed(record: RegistrationRecord, checks: RegistrationRecord['checks'], now: number): Transition {
  const leaseMs = record.ttl && 1_000 * record.ttl;
  if (leaseMs === undefined && checks === undefined) return { record, store: 'first' };
  const checkMs = checks?.map((state, index) =>
    state.check.ttl === undefined || state === record.checks?.[index] ? undefined : timerMs(state, now),
  );
  // A spread that adds fields would give each record a hidden class of its own (bench: `agent --what rows`).
  const next = Object.assign({}, record, { expiresAt: leaseMs && now + leaseMs }, checks && { checks });
  return { record: next, store: 'first', leaseMs, checkMs };
}

/** The timer of a check has rung, and `state` is the outcome. */
function checked(record: RegistrationRecord, state: CheckState, now: number): Transition {
  if (remainingMs(state, now) <= 0) return { record: undefined, store: 'later' };
  const { checks = [] } = record;
  const before = checks.find(({ check }) => check === state.check) as CheckState;
  const checkMs = checks.map((one) => (one === before ? timerMs(state, now) : undefined));
  if (state === before) return { record, checkMs };
  const next = { ...record, checks: checks.map((one) => (one === before ? state : one)) };
  const isSame = isSameHealth(state.result, before.result) && before.streak !== undefined;
  return isSame ? { record: next, checkMs } : { record: next, checkMs, store: 'later' };
}

/** Restarts the times that only a client can restart, unless they ran out more than `ms` ago. */
function excused(record: RegistrationRecord, ms: number, now: number): RegistrationRecord {
  const { ttl, expiresAt = now } = record;
  const checks = record.checks?.map((state) => {
    if (state.check.ttl === undefined) return state;
    if (!isCritical(state)) return (state.dueAt ?? now) > now - ms ? extended(state, now) : state;
    const leftMs = remainingMs(state, now);
    return leftMs <= 0 && leftMs > -ms ? withResult({ ...state, criticalAt: now }, state.result, now) : state;
  });
  const lease = ttl !== undefined && expiresAt > now - ms && { expiresAt: now + 1_000 * ttl };
  return lease || checks ? Object.assign({}, record, lease, checks && { checks }) : record;
}

/** If the clock was set back, a lease or TTL check still lasts no longer than its length. */
function restored(record: RegistrationRecord, now: number): Transition {
  const { ttl, expiresAt = now, checks: stored, digest } = record;
  if (ttl !== undefined && expiresAt <= now) {
    if (record.maintenance === undefined) return { record: undefined, store: 'later' };
    // The client could not renew. If the record expired, its next put would list the server without the
    // maintenance.
    return { ...restored({ ...record, expiresAt: now + 1_000 * ttl }, now), store: 'later' };
  }
  const leaseMs = ttl && Math.min(expiresAt - now, 1_000 * ttl);
  if (stored === undefined) return { record, leaseMs };
  // A probed check gets one more probe: its target may have recovered while the agent was stopped.
  if (stored.some((state) => state.check.ttl && remainingMs(state, now) <= 0))
    return { record: undefined, store: 'later' };
  const checks = stored.map((state) => {
    // Streaks are not stored at each probe, so they begin again.
    if (state.check.ttl === undefined) return state.streak ? { ...state, streak: 0 } : state;
    return (state.dueAt ?? now) <= now ? overdue(state, now) : state;
  });
  // The digest spreads the first probes over their interval.
  const checkMs = checks.map((state) => timerMs(state, now, (digest % 1_000) / 1_000));
  const isSame = checks.every(({ result }, index) => result === stored[index]?.result);
  return { record: { ...record, checks }, leaseMs, checkMs, store: isSame ? undefined : 'later' };
}
