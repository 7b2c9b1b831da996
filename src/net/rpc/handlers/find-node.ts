// FIND-NODE → NODES: takes what is announced and withdrawn, then answers with the exact contact and the closest nodes; later, where
// the asker wants to be looked for.

import { Refusal } from '../../../base/errors.js';
import { type ContactId, contactIdOfBytes } from '../../../base/id/contact-id.js';
import { compareDistance } from '../../../base/id/distance.js';
import { type Key, keyOf } from '../../../base/id/key.js';
import { limits } from '../../../base/limits.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { FindNode, HandedOver, Nodes } from '../../../base/wire/messages.js';
import type { Session } from '../../session/session.js';
import { type Taken, type TakeParts, takeAnnounced } from './take-announced.js';

/** The contact of exactly an id, and for how long it is vouched for. */
export interface Exact {
  readonly contact: EncodedContact;
  readonly ttlMs: number;
}

export interface FindNodeParts extends TakeParts {
  /** The node's own contact. */
  own(): EncodedContact;
  /** How many nodes are named, at most. */
  readonly k: number;
  /** What the node knows exactly of an id, and for how long it will: hosted here, or held for others. */
  exact(id: ContactId): Exact | undefined;
  /** Whether the node may have missed a change of a contact that it holds. */
  isInDoubt(contact: EncodedContact): boolean;
  /** The verified nodes closest to a key, of those that the asker can dial, closest first. */
  closest(target: Key, count: number, asker: Session): readonly EncodedContact[];
  /** Whether nodes are known that the asker cannot dial. */
  isBeyond(asker: Session): boolean;
  /** Whether the asker did not answer at its address when it was last asked there. */
  isUnreached(asker: Session): boolean;
  /** The number of the last tombstone, if the asker may lift one that buries an announced contact. */
  markFor(announced: readonly EncodedContact[], asker: Session): number | undefined;
  /** Looks for the id in the asker's stead. A Refusal where it asks for too much; may resolve to one. */
  findFor(id: ContactId, asker: Session): Promise<Exact | undefined | Refusal> | Refusal;
  /** The peer is joining. */
  joined(session: Session): void;
  /** Contacts that this node should hold, as the peer says. */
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
  // A host that announces is told what stands here in any case.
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
  // A node that was a holder once says by its closer neighbours that it is none any more. The asker may be one of them.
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

/** As many as leave room in the frame, first ones first. */
function fitting(contacts: readonly EncodedContact[], room: { bytes: number }): readonly EncodedContact[] {
  return contacts.filter(({ bytes }) => {
    const length = bytes.length + 2;
    if (length > room.bytes) return false;
    room.bytes -= length;
    return true;
  });
}
