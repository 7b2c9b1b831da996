// The request that registers a contact.

import type { ContactInput } from '../base/contracts/contact.js';
import type { CallOptions, Connection } from './connection.js';
import type { Entry } from './entry.js';
import { Deadline } from './timing.js';

/** A check that the agent runs. It has one of `tcp`, `http` and `ttl`. Times are whole seconds. */
export interface Check {
  /** `HOST:PORT` on the client's host. Passes if the port accepts a connection. */
  readonly tcp?: string;
  /** A URL on the client's host. Passes at a status from 200 to 299. */
  readonly http?: string;
  /** Passes if the registration was renewed within this time. */
  readonly ttl?: number;
  /** Time between two checks, default 10. */
  readonly interval?: number;
  /** Time that a check may take, default 2. */
  readonly timeout?: number;
}

export interface PutOptions extends CallOptions {
  /** While the check fails, lists and finds leave the contact out. */
  readonly check?: Check | undefined;
  /**
   * The contact is listed only while no other agent has a healthy one of its id. With an agent of an earlier
   * release, the call rejects with `ERR_VERSION_MISMATCH`.
   */
  readonly standby?: boolean | undefined;
}

export interface Registered {
  readonly contact: Entry;
  /** Headers that limit a later request to this registration. Agents of earlier releases give no handle. */
  readonly headers: Readonly<Record<string, string>>;
}

const HANDLE = 'x-disgover-handle';

/** `headers`: those of the registration that this one repeats. @throws as `Connection.json`. */
export async function put(
  connection: Connection,
  input: ContactInput,
  { check, standby, signal, timeoutMs = connection.timeoutMs }: PutOptions,
  headers: Registered['headers'] = {},
): Promise<Registered> {
  const body = { ...input, ...(check && { check }), ...(standby && { standby }) };
  const deadline = new Deadline(signal);
  deadline.set(timeoutMs, `no answer from ${connection.address}`);
  const call = { signal: deadline.signal, timeoutMs };
  try {
    // An older agent would take `standby` for a field and move the name. It also lacks this route.
    if (body.standby) await connection.json('live', call);
    const request = { ...call, method: 'POST', headers, body, field: 'id' } as const;
    const answer = await connection.exchange<Entry>('contacts', request);
    const handle = answer.headers.get(HANDLE);
    return { contact: answer.body, headers: handle === null ? {} : { [HANDLE]: handle } };
  } finally {
    deadline.clear();
  }
}
