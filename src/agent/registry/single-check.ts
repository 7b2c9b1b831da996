// Reads the one check of a record that was stored before schema 3.

import { isLoopback, unmapped } from '../../base/address/host.js';
import { type Health, unhealthy } from '../../cluster/directory/row-state.js';
import { type Check, targetOf } from './check.js';
import { consulId, REPORTED_FAILURE } from './consul-id.js';
import type { RegistrationRecord } from './record.js';

export interface SingleCheck {
  readonly check?: Check | undefined;
  readonly dueAt?: number | undefined;
  readonly result?: Health | undefined;
}

/** `node`: the id of this agent. */
export function withCheckList(stored: RegistrationRecord & SingleCheck, node: string): RegistrationRecord {
  if (stored.check === undefined && stored.result === undefined) return stored;
  const { check, dueAt, result, ...record } = stored;
  if (check === undefined) {
    const failure = result?.status === 'critical' ? unhealthy('maintenance', REPORTED_FAILURE) : undefined;
    return { ...record, maintenance: record.maintenance ?? failure };
  }
  const { id, data } = record.contact.contact;
  const serviceId = Object(data).id;
  const named = id === consulId(node, serviceId) ? { ...check, id: `service:${serviceId}` } : check;
  // The target had to be the address of the client.
  const host = targetOf(check)?.host;
  const remote = host === undefined || isLoopback(host) ? undefined : unmapped(host);
  return { ...record, checks: [{ check: named, remote, dueAt, result, streak: 0 }] };
}
