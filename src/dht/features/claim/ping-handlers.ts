// The handlers of PING for claims: pledges, and the questions about a host that does not respond to the asker.

import { Refusal } from '../../../base/errors.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { BookChanges, Pong } from '../../../base/wire/messages.js';
import type { Session } from '../../../net/session/session.js';
import type { SessionPool } from '../../../net/session/session-pool.js';
import type { RelayService } from '../relay-service/relay-service.js';
import type { IndirectProbes } from './group/indirect-probes.js';
import type { Ledger } from './pledges/ledger.js';
import type { GroupTerms } from './pledges/terms.js';

export interface ClaimPingDeps {
  readonly pool: Pick<SessionPool, 'now' | 'msSinceFrameOf'>;
  readonly relayService: Pick<RelayService, 'hosts'> | undefined;
  readonly indirectProbes: Pick<IndirectProbes, 'probe'>;
  readonly groupTerms?: GroupTerms | undefined;
  readonly ledger?: Pick<Ledger, 'apply'> | undefined;
}

export function onBook(
  requestId: number,
  book: BookChanges,
  asker: Session,
  { groupTerms, ledger }: ClaimPingDeps,
): Pong | Refusal {
  // A response without `pledged` would count as a pledge, which is right only for a node that has no `maxLeaseMs`.
  if (groupTerms && !ledger) return new Refusal('RATE_LIMITED', 'this node does not listen yet');
  return { type: 'pong', requestId, pledged: ledger?.apply(book, (asker.peer as EncodedContact).id) };
}

/** Says when we have last heard from the suspect. With `probe`, we ping it first. */
export function onSuspect(
  requestId: number,
  suspect: EncodedContact,
  probe: boolean | undefined,
  deps: ClaimPingDeps,
): Pong | Promise<Pong> {
  const report = (): Pong => ({ type: 'pong', requestId, heardMs: msSinceHeard(suspect, deps) });
  return (probe ? deps.indirectProbes.probe(suspect) : undefined)?.then(report) ?? report();
}

/** A client-only process has no address to tell it from another with the same key. So only its relays answer for it. */
function msSinceHeard(suspect: EncodedContact, { pool, relayService }: ClaimPingDeps): number | undefined {
  if (suspect.addresses.length > 0) return pool.msSinceFrameOf(suspect);
  const session = relayService?.hosts.sessionOf(suspect.id);
  return session && Math.floor(pool.now() - session.lastUsedAt);
}
