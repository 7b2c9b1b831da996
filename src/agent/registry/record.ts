// The record of a registration, and the pure function that changes it: leases, checks and maintenance.

import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Health, RowState } from '../../cluster/directory/row-state.js';
import type { Check } from './check.js';
import { isSameCheck } from './check.js';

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
  /** Length of the lease in seconds. */
  readonly ttl?: number | undefined;
  readonly check?: Check | undefined;
}

/** Times are milliseconds since the Unix epoch. */
export interface RegistrationRecord extends Terms {
  readonly expiresAt?: number | undefined;
  /** When a TTL check fails without a renewal. */
  readonly dueAt?: number | undefined;
  /** The last result of the check. Absent while it passes. */
  readonly result?: Health | undefined;
  readonly maintenance?: Health | undefined;
}

export type RecordEvent =
  /** `result`: the first one of a new check. `isHeartbeat`: the put also passes a TTL check. */
  | {
      readonly type: 'put';
      readonly terms: Terms;
      readonly result?: Health | undefined;
      readonly isHeartbeat: boolean;
      /** Inherited from a registration with another id, which this one replaces. */
      readonly maintenance?: Health | undefined;
    }
  | { readonly type: 'renew' }
  /** A client reports the health of its service. */
  | { readonly type: 'report'; readonly result: Health | undefined }
  | { readonly type: 'maintenance'; readonly maintenance: Health | undefined }
  | { readonly type: 'delete' }
  /** Holders or signatures need another version of the same registration. */
  | { readonly type: 'revised'; readonly contact: EncodedContact }
  /** A tombstone or a better registration has ended it. */
  | { readonly type: 'superseded' }
  | { readonly type: 'restored' }
  | TimerEvent;

/** Each event names its lease or check, so that a stale timer has no effect. */
export type TimerEvent =
  | { readonly type: 'lease end'; readonly expiresAt: number }
  | { readonly type: 'overdue'; readonly dueAt: number }
  | { readonly type: 'probed'; readonly check: Check; readonly result: Health | undefined };

export interface Effects {
  /** `first`: the change applies once it is stored. `later`: it applies at once, even if storing fails. */
  readonly store?: 'first' | 'later' | undefined;
  /** The lease ends after this time. */
  readonly leaseMs?: number | undefined;
  /** A TTL check is overdue after this time; another check runs again. */
  readonly checkMs?: number | undefined;
}

export interface Transition extends Effects {
  /** Absent if the registration has ended. */
  readonly record: RegistrationRecord | undefined;
}

const INTERVAL_SECONDS = 10;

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
      return renewed(record.check?.ttl === undefined ? record : { ...record, result: undefined }, now);
    case 'report': {
      // Only its next probe can pass a TCP or HTTP check.
      const isProbed = record.check !== undefined && record.check.ttl === undefined;
      if (isProbed && event.result?.status !== 'critical') return renewed(record, now);
      const next = renewed({ ...record, result: event.result }, now);
      return event.result?.status === 'critical' ? { ...next, store: 'later' } : next;
    }
    case 'maintenance':
      return { record: { ...record, maintenance: event.maintenance }, store: 'first' };
    case 'revised':
      return { record: { ...record, contact: event.contact }, store: 'first' };
    case 'superseded':
      return { record: undefined, store: 'later' };
    case 'lease end':
      return event.expiresAt === record.expiresAt ? { record: undefined, store: 'later' } : { record };
    case 'overdue':
      return event.dueAt === record.dueAt ? overdue(record) : { record };
    case 'probed':
      if (event.check !== record.check) return { record };
      return { ...checked(record, event.result), checkMs: intervalMs(event.check) };
    case 'restored':
      return restored(record, now);
  }
}

export function healthOf(record: RegistrationRecord | undefined): Health | undefined {
  return record?.maintenance ?? record?.result;
}

export function isSameHealth(a: Health | undefined, b: Health | undefined): boolean {
  return a?.status === b?.status && a?.reason === b?.reason;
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

export function rowStateOf(record: RegistrationRecord): RowState {
  const { stamp, isStandby } = record;
  const health = healthOf(record);
  return health || isStandby ? { stamp, health, isStandby } : { stamp };
}

function put(
  before: RegistrationRecord | undefined,
  event: Extract<RecordEvent, { type: 'put' }>,
  now: number,
): Transition {
  const { terms, isHeartbeat } = event;
  const { check } = terms;
  const kept = check !== undefined && isSameCheck(before?.check, check) ? before : undefined;
  const maintenance = before?.maintenance ?? event.maintenance;
  if (check === undefined) return renewed(maintenance ? { ...terms, maintenance } : terms, now);
  const record = { ...terms, maintenance, result: kept ? kept.result : event.result };
  if (check.ttl !== undefined) return renewed(isHeartbeat ? { ...record, result: undefined } : record, now);
  // The probe timer is not restarted. Otherwise frequent puts would postpone the probes for ever.
  if (kept && kept.check?.interval === check.interval && kept.check?.timeout === check.timeout)
    return renewed({ ...record, check: kept.check }, now);
  return { ...renewed(record, now), checkMs: intervalMs(check) };
}

/** Restarts the lease and the TTL check. */
function renewed(record: RegistrationRecord, now: number): Transition {
  const leaseMs = record.ttl && 1_000 * record.ttl;
  const checkMs = record.check?.ttl && 1_000 * record.check.ttl;
  if (leaseMs === undefined && checkMs === undefined) return { record, store: 'first' };
  const times = { expiresAt: leaseMs && now + leaseMs, dueAt: checkMs && now + checkMs };
  // A spread that adds fields would give each record a hidden class of its own (bench: `agent --what rows`).
  return { record: Object.assign({}, record, times), store: 'first', leaseMs, checkMs };
}

function checked(record: RegistrationRecord, result: Health | undefined): Transition {
  return isSameHealth(result, record.result) ? { record } : { record: { ...record, result }, store: 'later' };
}

function overdue(record: RegistrationRecord): Transition {
  if (record.result?.status === 'critical') return { record };
  return checked(record, { status: 'critical', reason: `not renewed within ${record.check?.ttl} s` });
}

/** If the clock was set back, a lease or TTL check still lasts no longer than its length. */
function restored(record: RegistrationRecord, now: number): Transition {
  const { ttl, expiresAt = now, check, dueAt = now } = record;
  if (ttl !== undefined && expiresAt <= now) {
    if (record.maintenance === undefined) return { record: undefined, store: 'later' };
    // The client could not renew. If the record expired, its next put would list the server without the
    // maintenance.
    return { ...restored({ ...record, expiresAt: now + 1_000 * ttl }, now), store: 'later' };
  }
  const leaseMs = ttl && Math.min(expiresAt - now, 1_000 * ttl);
  // The digest spreads the first probes over a second.
  if (check?.ttl === undefined) return { record, leaseMs, checkMs: check && record.digest % 1_000 };
  if (dueAt <= now) return { ...overdue(record), leaseMs };
  return { record, leaseMs, checkMs: Math.min(dueAt - now, 1_000 * check.ttl) };
}

function intervalMs({ interval = INTERVAL_SECONDS }: Check): number {
  return 1_000 * interval;
}
