// What a failed request shows about the process that it was meant for. Whether to retry is a separate question.
//
// A peer that has exited leaves every majority at once. If a partition could look like an exit, each of its sides would
// have a majority. But gateways, proxies and resolvers report a partition with all kinds of errors.
//
// Invariant: only positive proof counts as an exit, and every unknown error is silence. Codes decide, never messages.

import { DisgoverError, type FaultCode, RequestRefused } from './errors.ts';

/**
 * - `exited`: the process has said goodbye, nothing listens at its addresses, or another node does.
 * - `rejects`: the process runs, but does not serve us.
 * - `silent`: the process may or may not be running.
 * - `none`: the failure lies with this node, such as its own limits or dial policy.
 */
export type Evidence = 'exited' | 'rejects' | 'silent' | 'none';

/** The peer has said that it is shutting down, instead of responding. */
export class PeerClosed extends DisgoverError {}

const EVIDENCE_BY_CODE: Partial<Record<FaultCode, Evidence>> = {
  ID_MISMATCH: 'exited',
  GROUP_MISMATCH: 'exited',
  SELF_CONNECT: 'exited',

  BAD_ADVERTISE: 'rejects',
  BAD_SECRET: 'rejects',
  INSECURE_BIND: 'rejects',
  KEY_REQUIRED: 'rejects',
  TLS_REQUIRED: 'rejects',
  VERSION_MISMATCH: 'rejects',
  NOT_ADMITTED: 'rejects',
  CLUSTER_MISMATCH: 'rejects',
  EPOCH_MISMATCH: 'rejects',
  GUEST: 'rejects',
  RATE_LIMITED: 'rejects',
  TOO_MANY_SESSIONS: 'rejects',

  BUSY: 'none',
  CLOSED: 'none',
  DIAL_DENIED: 'none',
  HOSTNAME_NOT_ALLOWED: 'none',
  NO_TRANSPORT_FOR: 'none',
};

/** Causes can form a circle. */
const MAX_CAUSE_DEPTH = 8;

export function evidenceOf(error: unknown): Evidence {
  if (!(error instanceof DisgoverError)) return 'silent';
  if (error instanceof PeerClosed) return 'exited';
  if (error instanceof RequestRefused) return 'rejects';
  if (isRefusedDial(error)) return 'exited';
  return EVIDENCE_BY_CODE[error.fault] ?? 'silent';
}

export function provesExit(error: unknown): boolean {
  return evidenceOf(error) === 'exited';
}

/** Whether nothing listens at the addresses. */
export function isRefusedDial({ fault, cause }: DisgoverError): boolean {
  return fault === 'DIAL_FAILED' && isRefusedEverywhere(cause, MAX_CAUSE_DEPTH);
}

function isRefusedEverywhere(error: unknown, depth: number): boolean {
  if (typeof error !== 'object' || error === null || depth === 0) return false;
  const { code, cause, errors } = error as { code?: unknown; cause?: unknown; errors?: unknown };
  // An AggregateError of Node.js has the code of its first error, which says nothing about the other addresses.
  if (Array.isArray(errors))
    return errors.length > 0 && errors.every((one) => isRefusedEverywhere(one, depth - 1));
  return code === 'ECONNREFUSED' || isRefusedEverywhere(cause, depth - 1);
}
