// Answers FIND-NODE. Stores the announced and withdrawn contacts, then replies with the exact contact and the
// closest nodes. A lookup on behalf of the peer delays the reply.

import { Refusal } from '../../../base/errors.js';
import { type ContactId, contactIdOfBytes } from '../../../base/id/contact-id.js';
import { compareDistance } from '../../../base/id/distance.js';
import { type Key, keyOf } from '../../../base/id/key.js';
import { limits } from '../../../base/limits.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { FindNode, HandedOver, Nodes } from '../../../base/wire/messages.js';
import type { Session } from '../../session/session.js';
import { type Taken, type TakeParts, takeAnnounced } from './take-announced.js';

/** The contact with the requested id, and its remaining lifetime. */
export interface Exact {
  readonly contact: EncodedContact;
  readonly ttlMs: number;
}

export interface FindNodeParts extends TakeParts {
  own(): EncodedContact;
  /** The maximum number of nodes in a reply. */
  readonly k: number;
  /** The contact of an id that is hosted or held here. */
  exact(id: ContactId): Exact | undefined;
  /** Whether a held contact may be a stale replica. */
  isInDoubt(contact: EncodedContact): boolean;
  /** The closest verified nodes that the asker can dial, closest first. */
  closest(target: Key, count: number, asker: Session): readonly EncodedContact[];
  /** Whether this node knows nodes that the asker cannot dial. */
  isBeyond(asker: Session): boolean;
  /** Whether the last check of the asker's address failed. */
  isUnreached(asker: Session): boolean;
  /** Our last tombstone's number, if the asker's own withdrawal blocks a contact that it now announces. */
  markFor(announced: readonly EncodedContact[], asker: Session): number | undefined;
  /** Runs a lookup for the asker. Returns or resolves to a Refusal if too many such lookups run. */
  findFor(id: ContactId, asker: Session): Promise<Exact | undefined | Refusal> | Refusal;
  joined(session: Session): void;
  handedOver(contacts: readonly HandedOver[]): void;
}

type Answer = Nodes | Refusal | Promise<Nodes | Refusal>;

export function answerFindNode(request: FindNode, session: Session, parts: FindNodeParts): Answer {
  const taken = takeAnnounced(request, session, parts);
  if (taken instanceof Promise) return taken.then((later) => answerWith(later, request, session, parts));
  return answerWith(taken, request, session, parts);
}

function answerWith(before: Taken, request: FindNode, session: Session, parts: FindNodeParts): Answer {
  if (before instanceof Refusal) return before;
  const { target } = request;
  if (request.isJoining && !session.isGuest) parts.joined(session);
  if (request.handedOver !== undefined) parts.handedOver(request.handedOver);
  const answer = (exact: Exact | undefined) => nodesOf(request, session, parts, exact, before);
  if ('key' in target) return answer(undefined);
  const id = contactIdOfBytes(target.id);
  const exact = parts.exact(id);
  // A held contact that may be stale is sent with a TTL of 0, unless the request announces contacts.
  const isInDoubt = exact !== undefined && request.announced.length === 0 && parts.isInDoubt(exact.contact);
  if (exact !== undefined && !isInDoubt) return answer(exact);
  if (!request.onBehalf) return answer(exact && { contact: exact.contact, ttlMs: 0 });
  const found = parts.findFor(id, session);
  if (found instanceof Refusal) return found;
  return found.then((outcome) => (outcome instanceof Refusal ? outcome : answer(outcome)));
}

function nodesOf(
  { requestId, target, exactWillDo, announced }: FindNode,
  session: Session,
  parts: FindNodeParts,
  exact: Exact | undefined,
  before: readonly EncodedContact[],
): Nodes {
  const key = 'id' in target ? keyOf(target.id) : target.key;
  const nearest = parts.closest(key, parts.k + 1, session);
  const others = nearest.filter(({ id }) => id !== session.peer?.id);
  // Unless we are among the k closest (counting the asker), always name nodes so that the lookup continues.
  const furthest = nearest[parts.k - 1];
  const isHolder = furthest === undefined || compareDistance(key, parts.own().key, furthest.key) < 0;
  const ttlSeconds = Math.floor((exact?.ttlMs ?? 0) / 1_000);
  const closest = exactWillDo && ttlSeconds > 0 && isHolder ? [] : others;
  const room = { bytes: limits.frameBytes - limits.envelopeBytes - (exact?.contact.bytes.length ?? 0) };
  const beyond = exact === undefined && 'id' in target && parts.isBeyond(session);
  const mark = announced.length === 0 ? undefined : parts.markFor(announced, session);
  return {
    type: 'nodes',
    requestId,
    contacts: fitting(closest.slice(0, parts.k), room),
    conflicts: fitting(before, room),
    ...(exact && { exact: { contact: exact.contact, ttlSeconds } }),
    ...(beyond && { beyond }),
    ...(parts.isUnreached(session) && { unreached: true }),
    ...(mark !== undefined && { mark }),
  };
}

/** The contacts that fit into the frame, in order. Reduces `room`. */
function fitting(contacts: readonly EncodedContact[], room: { bytes: number }): readonly EncodedContact[] {
  return contacts.filter(({ bytes }) => {
    const length = bytes.length + 2;
    if (length > room.bytes) return false;
    room.bytes -= length;
    return true;
  });
}
