// What a node knows about whether a peer runs, and the one function that changes it. `liveness.ts` keeps the result.
//
//                 a request fails            its address refuses, or it says goodbye
//   responsive ------------------> silent -------------------------------------------> gone
//
// A silent peer may still be running behind a partition, so it counts towards majorities for 30 seconds. One that is gone does not.
//
// Invariant: a response makes a peer responsive again, and silence alone never makes it gone. That takes proof of its exit
// (`evidence.ts`), the verdict of a cluster, or the lack of a shared transport.

import { haveSameAddresses } from '../../../base/wire/addresses.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import { times } from '../../times.ts';

/** A period in which a node has not responded to any request. */
export interface Silence {
  readonly type: 'silent';
  /** When the first request failed, or later if other nodes still hear from the node (`indirect-probes.ts`). */
  readonly since: number;
  readonly lastFailureAt: number;
  /** Whether the node was in the routing table. If not, it may not exist: a malicious peer can list fake nodes. */
  readonly wasInRoutingTable: boolean;
  /** Whether it had not responded to us for a minute before, so that we may have missed its goodbye. */
  readonly wasIdle: boolean;
}

interface Exit {
  readonly type: 'gone';
  readonly at: number;
  /** The process that has said goodbye or lost its address. Absent if a failed request is the only evidence. */
  readonly leaver?: EncodedContact;
}

export type PeerState = typeof RESPONSIVE | Silence | Exit;

interface FailedRequest {
  readonly type: 'failed';
  /** False if the error proves an exit, or if the peer shares no transport with us. */
  readonly stillCounts: boolean;
  readonly isInRoutingTable: boolean;
  readonly wasIdle: boolean;
}

export type PeerNews =
  | { readonly type: 'responded' }
  /** It has answered at its address. If it was gone, a new process has its id. */
  | { readonly type: 'arrived' }
  | FailedRequest
  /** Other nodes or the application report a node of our routing table as unresponsive. */
  | { readonly type: 'reportedSilent' }
  /** Another node still hears from it, so its silence counts only from this time. */
  | { readonly type: 'heardByOther'; readonly at: number }
  /** Evidence of an exit that is no better than a refused connection. */
  | { readonly type: 'refused' }
  /** It has said goodbye, or another node has taken its address. */
  | { readonly type: 'left' };

export const RESPONSIVE = Object.freeze({ type: 'responsive' } as const);

/** If two failed requests are this far apart, the node may have recovered in between. Its silence then begins anew. */
const MAX_GAP_BETWEEN_FAILURES_MS = 2 * times.silentNodeMs;

export function transition(state: PeerState, node: EncodedContact, news: PeerNews, now: number): PeerState {
  switch (news.type) {
    case 'responded':
      return RESPONSIVE;
    case 'arrived':
      return state.type === 'gone' ? RESPONSIVE : state;
    case 'failed':
      return afterFailure(state, node, news, now);
    case 'reportedSilent':
      return { type: 'silent', since: now, lastFailureAt: now, wasInRoutingTable: true, wasIdle: false };
    case 'heardByOther':
      return state.type === 'silent' && news.at > state.since ? { ...state, since: news.at } : state;
    case 'refused':
      return { type: 'gone', at: now };
    case 'left':
      return { type: 'gone', at: now, leaver: node };
  }
}

/** Silence does not undo a goodbye. Later, or at another address, the id may belong to a new process. */
export function hasJustLeft(state: PeerState, node: EncodedContact, now: number): boolean {
  if (state.type !== 'gone' || state.leaver === undefined) return false;
  return now - state.at < times.silentNodeMs && haveSameAddresses(state.leaver, node);
}

function afterFailure(
  state: PeerState,
  node: EncodedContact,
  failure: FailedRequest,
  now: number,
): PeerState {
  const { stillCounts, isInRoutingTable, wasIdle } = failure;
  const isExpected = !isInRoutingTable && hasJustLeft(state, node, now);
  if (!stillCounts || isExpected) return state.type === 'gone' ? state : { type: 'gone', at: now };
  if (state.type === 'silent' && now - state.lastFailureAt < MAX_GAP_BETWEEN_FAILURES_MS)
    return { ...state, lastFailureAt: now, wasInRoutingTable: isInRoutingTable || state.wasInRoutingTable };
  return { type: 'silent', since: now, lastFailureAt: now, wasInRoutingTable: isInRoutingTable, wasIdle };
}
