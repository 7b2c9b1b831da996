// Answers FIND-NODE. Stores the announced and withdrawn contacts, then replies with the exact contact and the
// closest nodes. A question to the contact's host, or a lookup on behalf of the peer, delays the reply.

import { Refusal } from '../../../base/errors.js';
import { type ContactId, contactIdOfBytes } from '../../../base/id/contact-id.js';
import { type Key, keyOf } from '../../../base/id/key.js';
import { limits } from '../../../base/limits.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import {
  type Exact,
  type FindNode,
  type HandedOver,
  isAnnouncing,
  type Nodes,
  type Reserve,
  type Vote,
  type Wanted,
} from '../../../base/wire/messages.js';
import type { Session } from '../../session/session.js';
import { type Taken, type TakeParts, takeAnnounced } from './take-announced.js';

export interface FindNodeParts extends TakeParts {
  /** The maximum number of nodes in a reply. */
  readonly k: number;
  /** The value of an id that is hosted or held here. With `wanted`, old copies are confirmed first. */
  exact(id: ContactId, wanted?: Wanted): Exact | undefined | Promise<Exact | undefined>;
  /** The closest verified nodes that the asker can dial, closest first. */
  closest(target: Key, count: number, asker: Session): readonly EncodedContact[];
  /** Whether this node is among the k closest of those nodes. */
  isHolder(target: Key, asker: Session): boolean;
  /** Whether this node knows nodes that the asker cannot dial. */
  isBeyond(asker: Session): boolean;
  /** See `Nodes.isNew`. */
  isNew(): boolean;
  /** Whether the last check of the asker's address failed. */
  isUnreached(asker: Session): boolean;
  /** Whether the asker's contacts wait for a check of its address. */
  isDeferred(asker: Session): boolean;
  /** Whether the store has no room for the contact. */
  isDeclined(contact: EncodedContact): boolean;
  /** Runs a lookup for the asker. Returns or resolves to a Refusal if too many such lookups run. */
  findFor(id: ContactId, asker: Session, wanted: Wanted): Promise<Exact | undefined | Refusal> | Refusal;
  vote(reserve: Reserve, claimant: Session): Vote;
  /** Promises the asker a notice when `answer` is no longer true. Returns its lease. */
  watch(id: ContactId, asker: Session, answer: ReturnType<FindNodeParts['exact']>): number;
  joined(session: Session): void;
  handedOver(contacts: readonly HandedOver[]): void;
}

type Answer = Nodes | Refusal | Promise<Nodes | Refusal>;

/** Nodes of earlier releases say nothing, and count a slower holder as failed. */
const RELEASED: Wanted = { maxAgeMs: limits.cacheMs, waitMs: 250, alive: false };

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
  const nodes = (exact: Exact | undefined) => nodesOf(request, session, parts, exact, before);
  if ('key' in target) return nodes(undefined);
  const id = contactIdOfBytes(target.id);
  const { wanted = RELEASED } = request;
  if (request.onBehalf) {
    const found = parts.findFor(id, session, wanted);
    if (found instanceof Refusal) return found;
    return found.then((exact) => (exact instanceof Refusal ? exact : { ...nodes(exact), waited: true }));
  }
  const needs = request.watch ? { ...wanted, isWatched: true } : wanted;
  const found = parts.exact(id, isAnnouncing(request) ? undefined : needs);
  const lease = request.watch ? parts.watch(id, session, found) : undefined;
  const answer = (exact: Exact | undefined) =>
    lease === undefined ? nodes(exact) : { ...nodes(exact), lease };
  return found instanceof Promise
    ? found.then((exact) => ({ ...answer(exact), waited: true }))
    : answer(found);
}

function nodesOf(
  { requestId, target, exactWillDo, announced, reserved }: FindNode,
  session: Session,
  parts: FindNodeParts,
  exact: Exact | undefined,
  before: readonly EncodedContact[],
): Nodes {
  const key = 'id' in target ? keyOf(target.id) : target.key;
  const ttlSeconds = Math.floor((exact?.ttlMs ?? 0) / 1_000);
  // Unless we are among the k closest, always name nodes so that the lookup continues.
  const willDo =
    exactWillDo && ttlSeconds > 0 && exact?.facts.silence !== 'all' && parts.isHolder(key, session);
  const closest = willDo
    ? []
    : parts.closest(key, parts.k + 1, session).filter(({ id }) => id !== session.peer?.id);
  const declined = announced.flatMap((contact, i) => (parts.isDeclined(contact) ? [i] : []));
  const exactBytes =
    exact === undefined ? 0 : exact.contact.bytes.length + limits.envelopeBytes + limits.idBytes;
  const votes = reserved?.map((reserve) => parts.vote(reserve, session));
  const partsBytes = 2 * declined.length + (votes === undefined ? 0 : limits.partsBytes);
  const room = { bytes: limits.frameBytes - limits.envelopeBytes - exactBytes - partsBytes };
  const beyond = 'id' in target && parts.isBeyond(session);
  return {
    type: 'nodes',
    requestId,
    contacts: fitting(closest.slice(0, parts.k), room),
    conflicts: fitting(before.slice(0, limits.contactsInAnnounce), room),
    ...(exact && { exact: { contact: exact.contact, ttlSeconds }, copy: exact.facts }),
    ...(beyond && { beyond }),
    ...(parts.isUnreached(session) && { unreached: true }),
    ...(announced.length > 0 && parts.isDeferred(session) && { deferred: true }),
    ...(declined.length > 0 && { declined }),
    ...(votes && { votes }),
    ...(parts.isNew() && { isNew: true }),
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
