// Answers PING with the current contact of a hosted id. A relay forwards the PING to the host.

import type { Refusal } from '../../../base/errors.js';
import { type ContactId, contactIdOfBytes } from '../../../base/id/contact-id.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { Claim, Ping, Pong } from '../../../base/wire/messages.js';
import type { Session } from '../../session/session.js';

export interface PingParts {
  own(): EncodedContact;
  /** The node's own contact, or the current contact of a local registration. */
  hosted(id: ContactId): EncodedContact | undefined;
  /** Forwards the PING if we relay for the id's host and the asker is not that host. Never rejects. */
  passOn(id: ContactId, asker: Session): Promise<EncodedContact | undefined> | Refusal | undefined;
  /** Whether the claim's id and hash match a contact that this node announces. */
  isAnnounced(claim: Claim): boolean;
}

export function answerPing(
  { requestId, id, claims }: Ping,
  asker: Session,
  parts: PingParts,
): Pong | Refusal | Promise<Pong> {
  if (claims !== undefined)
    return { type: 'pong', requestId, confirmed: claims.map((claim) => parts.isAnnounced(claim)) };
  const node = parts.own();
  if (node.hasId(id)) return { type: 'pong', requestId, contact: node };
  const pong = (contact?: EncodedContact): Pong => ({ type: 'pong', requestId, ...(contact && { contact }) });
  const asked = contactIdOfBytes(id);
  const contact = parts.hosted(asked);
  if (contact !== undefined) return pong(contact);
  const passed = parts.passOn(asked, asker);
  return passed instanceof Promise ? passed.then(pong) : (passed ?? pong());
}
