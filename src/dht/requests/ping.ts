// Answers PING with the current contact of a hosted id. A relay forwards the PING to the host.

import { Refusal } from '../../base/errors.js';
import { type ContactId, contactIdOfBytes } from '../../base/id/contact-id.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type {
  BookChanges,
  Digest,
  HostAnswer,
  Ping,
  Pledged,
  Poll,
  Pong,
  Question,
  WatchNotices,
} from '../../base/wire/messages.js';
import { shortenPong } from '../../base/wire/same-values.js';
import type { Session } from '../../net/session/session.js';

export interface PingDeps {
  readonly self: { readonly contact: EncodedContact };
  readonly registrar: {
    /** The current contact of a local registration. */
    readonly winners: { contactForPing(id: ContactId): EncodedContact | undefined };
    confirmsDigest(digest: Digest): boolean;
    /** This node's own registration of the id, and what it knows of others. */
    answerAbout(id: ContactId, question: Question): HostAnswer;
  };
  /** A client-only node has neither this part nor `watchers`. */
  readonly relayService:
    | undefined
    | {
        hostsOffering(prefix: Uint8Array): readonly ContactId[];
        readonly hosts: {
          /** Forwards the PING if we relay for the id's host and the asker is not that host. Never rejects. */
          ping(id: ContactId, asker: Session, question?: Question): Promise<HostAnswer> | Refusal | undefined;
          /** The session over which we forward PINGs to this client-only node. */
          sessionOf(host: ContactId): Session | undefined;
        };
      };
  readonly pool: { now(): number; msSinceFrameOf(node: EncodedContact): number | undefined };
  readonly indirectProbes: { probe(suspect: EncodedContact): Promise<void> | undefined };
  readonly claims: { readonly ownerships?: { onPinged(id: ContactId): void } };
  readonly pingListeners: { get(id: ContactId): (() => void) | undefined };
  readonly groupTerms?: object | undefined;
  readonly ledger?: { apply(changes: BookChanges, from: ContactId): Pledged } | undefined;
  readonly watchers: undefined | { poll(poll: Poll, watcher: Session): Promise<WatchNotices> };
}

export function answerPing(
  { requestId, id, digests, question, has, poll, suspect, probe, book, offerPrefix }: Ping,
  asker: Session,
  {
    self,
    registrar,
    relayService,
    watchers,
    pool,
    indirectProbes,
    claims,
    groupTerms,
    ledger,
    pingListeners,
  }: PingDeps,
): Pong | Refusal | Promise<Pong> {
  // A response without `pledged` would count as a pledge, which is right only for a node that has no `maxLeaseMs`.
  if (book && groupTerms && !ledger) return new Refusal('RATE_LIMITED', 'this node does not listen yet');
  if (book !== undefined)
    return { type: 'pong', requestId, pledged: ledger?.apply(book, (asker.peer as EncodedContact).id) };
  if (digests !== undefined)
    return { type: 'pong', requestId, confirmed: digests.map((digest) => registrar.confirmsDigest(digest)) };
  if (poll !== undefined && watchers !== undefined)
    return watchers.poll(poll, asker).then((notices) => ({ type: 'pong', requestId, notices }));
  if (suspect !== undefined) {
    const report = (): Pong => ({
      type: 'pong',
      requestId,
      heardMs: msSinceHeard(suspect, { pool, relayService }),
    });
    return (probe ? indirectProbes.probe(suspect) : undefined)?.then(report) ?? report();
  }
  if (offerPrefix !== undefined)
    return { type: 'pong', requestId, offering: relayService?.hostsOffering(offerPrefix) ?? [] };
  const node = self.contact;
  if (node.hasId(id)) return { type: 'pong', requestId, contact: node };
  const pong = (answer?: HostAnswer): Pong => shortenPong({ type: 'pong', requestId, ...answer }, has);
  const asked = contactIdOfBytes(id);
  const contact = question === undefined ? registrar.winners.contactForPing(asked) : undefined;
  if (contact !== undefined) {
    claims.ownerships?.onPinged(asked);
    return { type: 'pong', requestId, contact };
  }
  pingListeners.get(asked)?.();
  // A question that names another host is for a relay, even if the relay has registered the id, too.
  const isForUs = question !== undefined && (question.host === undefined || question.host === node.id);
  const own = isForUs ? registrar.answerAbout(asked, question) : undefined;
  const passed = own?.contact === undefined ? relayService?.hosts.ping(asked, asker, question) : undefined;
  if (passed instanceof Promise) return passed.then(pong);
  return passed instanceof Refusal ? passed : pong(own);
}

/** A client-only process has no address to tell it from another with the same key. So only its relays answer for it. */
function msSinceHeard(
  suspect: EncodedContact,
  { pool, relayService }: Pick<PingDeps, 'pool' | 'relayService'>,
): number | undefined {
  if (suspect.addresses.length > 0) return pool.msSinceFrameOf(suspect);
  const session = relayService?.hosts.sessionOf(suspect.id);
  return session && Math.floor(pool.now() - session.lastUsedAt);
}
