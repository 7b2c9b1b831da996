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
import { type Reach, reachOf } from '../../../base/wire/reach.js';
import type { Session } from '../../session/session.js';
import { type Taken, type TakeParts, takeAnnounced } from './take-announced.js';

type Value = Exact | undefined;

/** The parts of the node that answer. Their classes in `src/dht` document the methods. */
export interface FindNodeParts extends TakeParts {
  readonly options: { readonly k: number; readonly replicas: number };
  readonly holder: TakeParts['holder'] & {
    readonly isNew: boolean;
    exact(id: ContactId, wanted?: Wanted): Value | Promise<Value>;
    isUnreached(asker: Session): boolean;
    isDeferred(asker: Session): boolean;
  };
  readonly routing: {
    closest(target: Key, count: number, reach: Reach): readonly EncodedContact[];
    isTooFarToHold(target: Key, reach: Reach): boolean;
    isBeyond(reach: Reach): boolean;
  };
  readonly contacts: { readonly held: { isDeclined(contact: EncodedContact): boolean } };
  readonly relayService: {
    readonly finds: {
      run(id: ContactId, asker: Session, wanted: Wanted): Promise<Value | Refusal> | Refusal;
    };
  };
  readonly reservations: { vote(reserve: Reserve, claimant: Session): Vote };
  readonly watchers: { add(id: ContactId, watcher: ContactId, answer: Value | Promise<Value>): number };
  readonly handOver: {
    readonly sender: { joined(node: EncodedContact): void };
    readonly receiver: { take(contacts: readonly HandedOver[]): void };
  };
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
  const { handOver, relayService, holder, watchers } = parts;
  const peer = session.peer as EncodedContact;
  if (request.isJoining && !session.isGuest) handOver.sender.joined(peer);
  if (request.handedOver !== undefined) handOver.receiver.take(request.handedOver);
  const nodes = (exact: Value) => nodesOf(request, session, parts, exact, before);
  if ('key' in target) return nodes(undefined);
  const id = contactIdOfBytes(target.id);
  const { wanted = RELEASED } = request;
  if (request.onBehalf) {
    const found = relayService.finds.run(id, session, wanted);
    if (found instanceof Refusal) return found;
    return found.then((exact) => (exact instanceof Refusal ? exact : { ...nodes(exact), waited: true }));
  }
  const needs = request.watch ? { ...wanted, isWatched: true } : wanted;
  const found = holder.exact(id, isAnnouncing(request) ? undefined : needs);
  const lease = request.watch ? watchers.add(id, peer.id, found) : undefined;
  const answer = (exact: Value) => (lease === undefined ? nodes(exact) : { ...nodes(exact), lease });
  return found instanceof Promise
    ? found.then((exact) => ({ ...answer(exact), waited: true }))
    : answer(found);
}

function nodesOf(
  { requestId, target, exactWillDo, announced, reserved }: FindNode,
  session: Session,
  { options: { k, replicas }, holder, routing, contacts, reservations }: FindNodeParts,
  exact: Value,
  before: readonly EncodedContact[],
): Nodes {
  const key = 'id' in target ? keyOf(target.id) : target.key;
  const reach = reachOf(session);
  const ttlSeconds = Math.floor((exact?.ttlMs ?? 0) / 1_000);
  // Unless we are among the k closest, always name nodes so that the lookup continues.
  const willDo =
    exactWillDo && ttlSeconds > 0 && exact?.facts.silence !== 'all' && !routing.isTooFarToHold(key, reach);
  const closest = willDo
    ? []
    : routing.closest(key, k + 1, reach).filter(({ id }) => id !== session.peer?.id);
  const declined = announced.flatMap((contact, i) => (contacts.held.isDeclined(contact) ? [i] : []));
  const exactBytes =
    exact === undefined ? 0 : exact.contact.bytes.length + limits.envelopeBytes + limits.idBytes;
  const votes = reserved?.map((reserve) => reservations.vote(reserve, session));
  const partsBytes = 2 * declined.length + (votes === undefined ? 0 : limits.partsBytes);
  const room = { bytes: limits.frameBytes - limits.envelopeBytes - exactBytes - partsBytes };
  const beyond = 'id' in target && routing.isBeyond(reach);
  return {
    type: 'nodes',
    requestId,
    contacts: fitting(closest.slice(0, k), room),
    conflicts: fitting(before.slice(0, limits.contactsInAnnounce), room),
    ...(exact && { exact: { contact: exact.contact, ttlSeconds }, copy: exact.facts }),
    ...(beyond && { beyond }),
    ...(holder.isUnreached(session) && { unreached: true }),
    ...(announced.length > 0 && holder.isDeferred(session) && { deferred: true }),
    ...(declined.length > 0 && { declined }),
    ...(votes && { votes }),
    ...(replicas < k && holder.isNew && { isNew: true }),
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
