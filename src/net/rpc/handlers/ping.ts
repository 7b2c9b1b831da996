// Answers PING with the current contact of a hosted id. A relay forwards the PING to the host.

import { Refusal } from '../../../base/errors.js';
import { type ContactId, contactIdOfBytes } from '../../../base/id/contact-id.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { Claim, News, Ping, Poll, Pong, Question } from '../../../base/wire/messages.js';
import type { Session } from '../../session/session.js';

/** What a host says about an id. */
export type HostAnswer = Pick<Pong, 'contact' | 'word'>;

export interface PingParts {
  own(): EncodedContact;
  /** The node's own contact, or the current contact of a local registration. */
  hosted(id: ContactId): EncodedContact | undefined;
  /** This node's own registration of the id, and what it knows of others. */
  wordOn(id: ContactId, question: Question): HostAnswer;
  /** Forwards the PING if we relay for the id's host and the asker is not that host. Never rejects. */
  passOn(id: ContactId, asker: Session, question?: Question): Promise<HostAnswer> | Refusal | undefined;
  /** Whether the claim matches a registration of this node that no other contact outranks. */
  isAnnounced(claim: Claim): boolean;
  /** Resolves when there are notices for the watcher, or after some seconds. */
  poll(poll: Poll, watcher: Session): Promise<News>;
}

export function answerPing(
  { requestId, id, claims, question, poll }: Ping,
  asker: Session,
  parts: PingParts,
): Pong | Refusal | Promise<Pong> {
  if (claims !== undefined)
    return { type: 'pong', requestId, confirmed: claims.map((claim) => parts.isAnnounced(claim)) };
  if (poll !== undefined) return parts.poll(poll, asker).then((news) => ({ type: 'pong', requestId, news }));
  const node = parts.own();
  if (node.hasId(id)) return { type: 'pong', requestId, contact: node };
  const pong = (answer?: HostAnswer): Pong => ({ type: 'pong', requestId, ...answer });
  const asked = contactIdOfBytes(id);
  const contact = question === undefined ? parts.hosted(asked) : undefined;
  if (contact !== undefined) return { type: 'pong', requestId, contact };
  // A question that names another host is for a relay, even if the relay has registered the id, too.
  const isForUs = question !== undefined && (question.host === undefined || question.host === node.id);
  const own = isForUs ? parts.wordOn(asked, question) : undefined;
  const passed = own?.contact === undefined ? parts.passOn(asked, asker, question) : undefined;
  return passed instanceof Promise ? passed.then(pong) : passed instanceof Refusal ? passed : pong(own);
}
