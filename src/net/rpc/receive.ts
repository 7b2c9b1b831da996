// The one door for frames of known peers: decode, refuse or dispatch. Nothing that comes in makes it throw.

import { DisgoverError, Refusal } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { decode } from '../../base/wire/decode.js';
import {
  type BadFrame,
  isAnnouncing,
  type Part,
  type Reply,
  type Request,
} from '../../base/wire/messages.js';
import type { Extensions } from '../extensions.js';
import type { Session } from '../session/session.js';
import { answerFindNode, type FindNodeParts } from './handlers/find-node.js';
import { answerPing, type PingParts } from './handlers/ping.js';

export interface ReceiveParts extends PingParts, FindNodeParts {
  /** Absent: nothing rides on messages. */
  readonly extensions?: Extensions;
  /** Resolves to a refusal where a peer that is known asks for more than its share. `undefined` where it does not. */
  excess(request: Request, session: Session): Promise<Refusal> | undefined;
  /** Something was refused: for counters and events. */
  onRefused(session: Session, refusal: Refusal): void;
  onUnknownPart(): void;
  /** A fault of our own, which the peer does not see. */
  onFault(fault: unknown): void;
}

export type Receive = (session: Session, frame: Uint8Array) => void;

export function makeReceive(deps: ReceiveParts): Receive {
  // Of the frame at hand, what is for extensions.
  let extra: Part[] | undefined;
  // A visitor may ask an extension that it does not have itself.
  let isVisitor = false;
  const onUnknownPart = (tag: number, bytes: Uint8Array) => {
    if (!isVisitor && !deps.extensions?.has(tag)) return deps.onUnknownPart();
    extra ??= [];
    extra.push([tag, bytes.slice()]);
  };
  return (session, frame) => {
    extra = undefined;
    isVisitor = session.isVisit && session.isDialled;
    const message = decode(frame, onUnknownPart);
    const parts = session.isProved ? extra : undefined;
    switch (message.type) {
      case 'ping':
      case 'findNode':
        return onRequest(session, message, parts, deps);
      case 'pong':
      case 'nodes':
      case 'error':
        return onReply(session, message, parts, deps);
      case 'proof':
        return refuseSession(session, new Refusal('BAD_FRAME', 'a PROOF that nobody waits for'), deps);
      case 'hello':
        return refuseSession(session, new Refusal('UNEXPECTED_HELLO', 'a second HELLO'), deps);
      case 'close':
        return session.endByPeer(message.code);
      case 'bad':
        return onBadFrame(session, message, deps);
    }
  };
}

function onRequest(
  session: Session,
  request: Request,
  parts: readonly Part[] | undefined,
  deps: ReceiveParts,
): void {
  const { requestId } = request;
  if (requestId <= session.lastRequestId) {
    const refusal = new Refusal('BAD_REQUEST_ID', `${requestId} after ${session.lastRequestId}`);
    return refuseRequest(session, requestId, refusal, deps);
  }
  session.lastRequestId = requestId;
  if (!session.isProved && request.type === 'findNode' && isAnnouncing(request)) {
    const refusal = new Refusal('PROOF_REQUIRED', 'what a stranger announces');
    return refuseRequest(session, requestId, refusal, deps);
  }
  // A stranger ends after a few frames.
  const excess = session.isProved ? deps.excess(request, session) : undefined;
  if (excess !== undefined) return void answerLater(session, requestId, excess, undefined, deps);
  const isRead = session.isReader && (request.type === 'ping' || !isAnnouncing(request));
  if (session.isGuest && !isRead) {
    const isForExtensions = request.type === 'ping' && parts !== undefined;
    const refusal = new Refusal(
      'GUEST',
      session.isReader ? 'a reader cannot register' : 'a guest asks extensions alone',
    );
    return answer(session, requestId, isForExtensions ? { type: 'pong', requestId } : refusal, parts, deps);
  }
  try {
    const reply =
      request.type === 'ping' ? answerPing(request, session, deps) : answerFindNode(request, session, deps);
    if (reply instanceof Promise) void answerLater(session, requestId, reply, parts, deps);
    else answer(session, requestId, reply, parts, deps);
  } catch (fault) {
    onFault(session, requestId, fault, deps);
  }
}

/** What is for a session that has ended meanwhile goes nowhere. */
async function answerLater(
  session: Session,
  requestId: number,
  reply: Promise<Reply | Refusal>,
  parts: readonly Part[] | undefined,
  deps: ReceiveParts,
): Promise<void> {
  try {
    answer(session, requestId, await reply, parts, deps);
  } catch (fault) {
    onFault(session, requestId, fault, deps);
  }
}

function answer(
  session: Session,
  requestId: number,
  reply: Reply | Refusal,
  parts: readonly Part[] | undefined,
  deps: ReceiveParts,
): void {
  if (reply instanceof Refusal) refuseRequest(session, requestId, reply, deps);
  else if (parts === undefined) session.send(reply);
  else deps.extensions?.answer(session, reply, parts);
}

function onFault(session: Session, requestId: number, fault: unknown, deps: ReceiveParts): void {
  deps.onFault(fault);
  session.send({ type: 'error', requestId, code: 'INTERNAL' });
}

function onReply(
  session: Session,
  reply: Reply,
  parts: readonly Part[] | undefined,
  deps: ReceiveParts,
): void {
  const isAwaited = session.pending.settle(
    parts === undefined || reply.type === 'error' ? reply : { ...reply, extra: parts },
  );
  if (!isAwaited) return onUnsolicited(session, reply.requestId, deps);
  // Without what the question itself has taken.
  if (parts !== undefined) deps.extensions?.hear(session, parts);
}

function onBadFrame(session: Session, { of, code, detail, requestId }: BadFrame, deps: ReceiveParts): void {
  const refusal = new Refusal(code, detail);
  if (of === 'other' || requestId === undefined) return refuseSession(session, refusal, deps);
  if (of === 'request') return refuseRequest(session, requestId, refusal, deps);
  deps.onRefused(session, refusal);
  if (!session.pending.fail(requestId, DisgoverError.from(refusal))) onUnsolicited(session, requestId, deps);
}

function onUnsolicited(session: Session, requestId: number, deps: ReceiveParts): void {
  const refusal = new Refusal('UNSOLICITED_REPLY', `nobody waits for ${requestId}`);
  if (++session.unsolicitedReplies > limits.unsolicitedReplies) return refuseSession(session, refusal, deps);
  deps.onRefused(session, refusal);
}

function refuseRequest(session: Session, requestId: number, refusal: Refusal, deps: ReceiveParts): void {
  deps.onRefused(session, refusal);
  // What our own arbiter does wrong is for us to know.
  const code = refusal.code.startsWith('ARBITER') ? 'INTERNAL' : refusal.code;
  session.send({ type: 'error', requestId, code });
}

function refuseSession(session: Session, refusal: Refusal, deps: ReceiveParts): void {
  deps.onRefused(session, refusal);
  session.close(refusal.code, refusal.detail);
}
