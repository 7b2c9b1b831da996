// Answers FIND-NODE. Stores the announced and withdrawn contacts, then replies with the exact contact and the
// closest nodes. A question to the contact's host, or a lookup on behalf of the peer, delays the reply.

import { Refusal } from '../../base/errors.js';
import { type ContactId, contactIdOfBytes } from '../../base/id/contact-id.js';
import { type Key, keyOf } from '../../base/id/key.js';
import { prefixOf } from '../../base/id/prefix.js';
import { limits } from '../../base/limits.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Share, Unsure } from '../../base/wire/messages.js';
import {
  type Exact,
  type FindNode,
  type Freshness,
  type HandedOver,
  isAnnouncing,
  type Nodes,
  type Reserve,
  type Vote,
} from '../../base/wire/messages.js';
import { type Reach, reachOf } from '../../base/wire/reach.js';
import type { Session } from '../../net/session/session.js';
import { type AbridgeDeps, abridgeSets } from '../entities/holder/abridge-sets.js';
import { type TakeDeps, type Taken, takeAnnounced } from '../entities/holder/take-announced.js';

type Value = Exact | undefined;
type Prepared = Unsure | undefined | Promise<Unsure | undefined>;

/** The parts of the node that answer. Their classes in `src/dht` document the methods. */
export interface FindNodeDeps extends TakeDeps, AbridgeDeps {
  readonly options: { readonly k: number; readonly replicas: number; readonly runtime: { now(): number } };
  readonly holder: TakeDeps['holder'] & {
    contactToServe(id: ContactId, freshness?: Freshness, unsure?: Unsure): Value | Promise<Value>;
    isTakenOver(contact: EncodedContact, asker: Session, request: FindNode): boolean;
    withdrawAll(asker: Session): boolean;
    hasDialBackFailed(asker: Session): boolean;
    isDialingBack(asker: Session): boolean;
  };
  readonly routing: {
    closest(target: Key, count: number, reach: Reach): readonly EncodedContact[];
    isTooFarToHold(target: Key, reach: Reach): boolean;
    isAmongClosest(target: Key, count: number): boolean;
    hasNodeOutside(reach: Reach): boolean;
  };
  readonly peers: TakeDeps['peers'] & {
    latestProcessOf(node: EncodedContact): EncodedContact;
    isUnreachedJoiner(request: FindNode, asker: Session): boolean;
  };
  readonly contacts: { readonly held: { isDeclined(contact: EncodedContact): boolean } };
  readonly relayService: {
    readonly finds: {
      run(id: ContactId, asker: Session, freshness: Freshness): Promise<Value | Refusal> | Refusal;
    };
  };
  readonly reservations: { vote(reserve: Reserve, claimant: Session): Vote };
  readonly takeoverVotes: {
    onNodeJoining(node: EncodedContact): void;
    onResuming(host: Session): number | undefined;
  };
  readonly watchers: { add(id: ContactId, watcher: EncodedContact, answer: Value | Promise<Value>): number };
  readonly handoff: {
    readonly whyUnsure: Unsure | undefined;
    fetchAhead(ids: readonly ContactId[], waitMs: number): Prepared;
    awaitPendingCopies(id: ContactId, waitMs: number): Prepared;
    settledNodesNear(newcomer: EncodedContact, reach: Reach): readonly EncodedContact[];
    readonly reconciler: { onNodeJoined(node: EncodedContact): void };
    readonly shareSender: {
      handleRequest(share: Share, asker: Session, waitMs: number): boolean | Promise<boolean>;
    };
    readonly receiver: {
      enqueue(contacts: readonly HandedOver[], isFromLeaver: boolean, from?: EncodedContact): boolean;
    };
  };
}

type Answer = Nodes | Refusal | Promise<Nodes | Refusal>;

/** Nodes of earlier releases say nothing, and count a slower holder as failed. */
const RELEASED: Freshness = { maxAgeMs: limits.cacheMs, waitMs: 250, alive: false };

/** A request for votes has no extra time, so a joining node fetches its ids only for this long. */
const VOTE_WAIT_MS = limits.requestFloorMs / 2;

/** The fields of an answer that depend on what the request asks for. */
interface Outcome extends Pick<Nodes, 'deferred' | 'hasMore' | 'withdrewAll' | 'subscription' | 'waited'> {
  readonly unsure?: Unsure | undefined;
  readonly untouchedMs?: number | undefined;
  readonly value?: Value;
}

type Later<Result> = Result | Promise<Result>;

export function answerFindNode(request: FindNode, session: Session, deps: FindNodeDeps): Answer {
  const taken = takeAnnounced(request, session, deps);
  if (taken instanceof Promise) return taken.then((later) => answerWith(later, request, session, deps));
  return answerWith(taken, request, session, deps);
}

function answerWith(before: Taken, request: FindNode, session: Session, deps: FindNodeDeps): Answer {
  if (before instanceof Refusal) return before;
  const nodes = (outcome: Outcome | Refusal) =>
    outcome instanceof Refusal ? outcome : nodesOf(request, session, deps, outcome, before);
  const needsReplicas = request.isJoining && request.share === undefined && !session.isGuest;
  if (needsReplicas) deps.handoff.reconciler.onNodeJoined(session.peer as EncodedContact);
  if (request.isJoining && !session.isGuest) deps.takeoverVotes.onNodeJoining(session.peer as EncodedContact);
  const outcome = handlerOf(request, session)(request, session, deps);
  if (!(outcome instanceof Promise)) return nodes(outcome);
  return outcome.then((later) => nodes(later instanceof Refusal ? later : { ...later, waited: true }));
}

type Handler = (request: FindNode, session: Session, deps: FindNodeDeps) => Later<Outcome | Refusal>;

/** Honest nodes ask for one thing in a request. Announces and withdrawals were stored before, and need no handler. */
function handlerOf(request: FindNode, { isGuest, peer }: Session): Handler {
  if (request.closing?.withdrawsAll) return onWithdrawAll;
  if (request.handedOver !== undefined) return onHandoff;
  if (request.share !== undefined && !isGuest && peer?.addresses.length !== 0) return onShare;
  if (request.reserved !== undefined) return onBallot;
  if (request.resumes) return onResume;
  if (!('id' in request.target)) return onOther;
  if (request.onBehalf) return onFindForPeer;
  return isAnnouncing(request) ? onOther : onFind;
}

const idOfTarget = ({ target }: FindNode) => ('id' in target ? contactIdOfBytes(target.id) : undefined);

/** The outcome of a request that is no find. Its target gets the copy as it is. */
function plainOutcome(request: FindNode, { handoff, holder }: FindNodeDeps): Outcome {
  const id = idOfTarget(request);
  return { unsure: handoff.whyUnsure, value: id && (holder.contactToServe(id) as Value) };
}

const onOther: Handler = (request, _session, deps) => plainOutcome(request, deps);

const onWithdrawAll: Handler = (request, session, deps) => ({
  withdrewAll: deps.holder.withdrawAll(session),
  ...plainOutcome(request, deps),
});

const onHandoff: Handler = (request, { peer }, deps) => {
  const hasRoom = deps.handoff.receiver.enqueue(
    request.handedOver ?? [],
    request.closing !== undefined,
    peer,
  );
  return { ...plainOutcome(request, deps), deferred: !hasRoom && request.announced.length === 0 };
};

const onShare: Handler = (request, session, deps) => {
  const outcome = plainOutcome(request, deps);
  const waitMs = Math.min(request.freshness?.waitMs ?? 0, limits.requestCeilingMs);
  const transfer = deps.handoff.shareSender.handleRequest(request.share as Share, session, waitMs);
  return then(transfer, (hasMore) => ({ ...outcome, hasMore }));
};

/** The votes themselves are cast with the response, after a joining node has fetched the ids. */
const onBallot: Handler = ({ reserved = [] }, _session, { handoff }) => {
  const ids = reserved.map(({ id }) => id);
  return then(handoff.fetchAhead(ids, VOTE_WAIT_MS), (unsure) => ({ unsure }));
};

const onResume: Handler = (_request, session, { handoff, takeoverVotes }) => ({
  unsure: handoff.whyUnsure,
  untouchedMs: takeoverVotes.onResuming(session),
});

const onFindForPeer: Handler = (request, session, { relayService }) => {
  const found = relayService.finds.run(
    idOfTarget(request) as ContactId,
    session,
    request.freshness ?? RELEASED,
  );
  return then(found, (value) => (value instanceof Refusal ? value : { value }));
};

const onFind: Handler = (request, { peer }, { handoff, holder, watchers, options: { runtime } }) => {
  const { freshness = RELEASED, watch } = request;
  const id = idOfTarget(request) as ContactId;
  const waitMs = Math.min(freshness.waitMs, limits.requestCeilingMs);
  const prepared = waitMs > 0 ? handoff.awaitPendingCopies(id, waitMs) : handoff.whyUnsure;
  const until = prepared instanceof Promise ? runtime.now() + waitMs : undefined;
  return then(prepared, (unsure) => {
    const left =
      until === undefined
        ? freshness
        : { ...freshness, waitMs: Math.max(0, Math.floor(until - runtime.now())) };
    // The first releases would take an unconfirmed copy for a result.
    const told = freshness === RELEASED && unsure === 'unconfirmed' ? undefined : unsure;
    const found = holder.contactToServe(id, watch ? { ...left, isWatched: true } : left, told);
    const subscription = watch && { subscription: watchers.add(id, peer as EncodedContact, found) };
    return then(found, (value) => ({ unsure, value, ...subscription }));
  });
};

/** Like the method of a promise, but at once if the value is there. */
function then<Given, Result>(given: Later<Given>, next: (value: Given) => Later<Result>): Later<Result> {
  return given instanceof Promise ? given.then(next) : next(given);
}

function nodesOf(
  request: FindNode,
  session: Session,
  deps: FindNodeDeps,
  { value, unsure, deferred, hasMore, withdrewAll, untouchedMs, subscription, waited }: Outcome,
  before: readonly EncodedContact[],
): Nodes {
  const { requestId, target, announced, reserved } = request;
  const { options, holder, routing, contacts, reservations } = deps;
  const reach = reachOf(session);
  const { exact, conflicts, setFull } = abridgeSets({ exact: value, conflicts: before }, request, deps);
  const declined = indexesOf(announced, (contact) => contacts.held.isDeclined(contact));
  const takenOver = indexesOf(announced, (contact) => holder.isTakenOver(contact, session, request));
  const exactBytes =
    exact === undefined ? 0 : exact.contact.bytes.length + limits.envelopeBytes + limits.idBytes;
  const votes = reserved?.map((reserve) => reservations.vote(reserve, session));
  const partsBytes =
    2 * (declined.length + takenOver.length + (setFull?.length ?? 0)) +
    (votes === undefined ? 0 : limits.partsBytes);
  const room = { bytes: limits.frameBytes - limits.envelopeBytes - exactBytes - partsBytes };
  const knowsOutOfReach = 'id' in target && routing.hasNodeOutside(reach);
  const dialBackFailed = holder.hasDialBackFailed(session) || deps.peers.isUnreachedJoiner(request, session);
  const isChanging = unsure === 'joining' || unsure === 'closing';
  return {
    type: 'nodes',
    requestId,
    contacts: fitting(nodesToName(request, session, deps, exact).slice(0, options.k), room),
    conflicts: fitting(conflicts.slice(0, limits.contactsInAnnounce), room),
    ...(exact && { exact: { contact: exact.contact, ttlSeconds: secondsOf(exact) }, copy: exact.facts }),
    ...(knowsOutOfReach && { knowsOutOfReach }),
    ...(dialBackFailed && { dialBackFailed }),
    ...((deferred || (announced.length > 0 && holder.isDialingBack(session))) && { deferred: true }),
    ...(declined.length > 0 && { declined }),
    ...(setFull && { setFull }),
    ...(takenOver.length > 0 && { takenOver }),
    ...(votes && { votes }),
    ...(subscription !== undefined && { subscription }),
    ...(waited && { waited }),
    ...(hasMore && { hasMore }),
    ...(withdrewAll && { withdrewAll }),
    ...(untouchedMs !== undefined && { untouchedMs }),
    ...(unsure && { unsure }),
    ...(isChanging && options.replicas < options.k && { isNew: true }),
  };
}

function nodesToName(
  { target, exactWillDo, share, known, isJoining, reserved }: FindNode,
  session: Session,
  { options, routing, handoff, peers }: FindNodeDeps,
  exact: Value,
): readonly EncodedContact[] {
  // A claimant reads only the votes.
  if (reserved !== undefined) return [];
  const asker = session.peer as EncodedContact;
  const key = 'id' in target ? keyOf(target.id) : target.key;
  const reach = reachOf(session);
  const isOther = ({ id }: EncodedContact) => id !== asker.id;
  if (share?.wantsSettled) return handoff.settledNodesNear(asker, reach).filter(isOther);
  if (known !== undefined) {
    const count = Math.min(Math.max(known.length, options.replicas), options.k);
    const closest = routing.closest(key, count + 1, reach).filter(isOther);
    // This node is one of the closest itself, unless all of those are closer.
    const others = routing.isAmongClosest(key, count) ? count - 1 : count;
    return closest.slice(0, others).filter((node) => !known.includes(prefixOf(node.key)));
  }
  // Unless we are among the k closest, always name nodes so that the lookup continues.
  const willDo =
    exactWillDo &&
    secondsOf(exact) > 0 &&
    exact?.facts.silence !== 'all' &&
    !routing.isTooFarToHold(key, reach);
  const closest = willDo ? [] : routing.closest(key, options.k + 1, reach).filter(isOther);
  return isJoining ? closest.map((node) => peers.latestProcessOf(node)) : closest;
}

function secondsOf(exact: Value): number {
  return Math.floor((exact?.ttlMs ?? 0) / 1_000);
}

function indexesOf(
  contacts: readonly EncodedContact[],
  isMeant: (contact: EncodedContact) => boolean,
): number[] {
  return contacts.flatMap((contact, i) => (isMeant(contact) ? [i] : []));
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
