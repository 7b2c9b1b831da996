// Decodes each frame after HELLO, and refuses or dispatches it. Bad input never causes an exception.

import { DisgoverError, Refusal } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { Alarms } from '../../base/runtime/alarms.ts';
import { decode } from '../../base/wire/decode.ts';
import {
  type BadFrame,
  type FindNode,
  isAnnouncing,
  type Nodes,
  type Part,
  type Ping,
  type Pong,
  type Reply,
  type Request,
} from '../../base/wire/messages.ts';
import type { Extensions } from '../extensions.ts';
import type { RateLimiter } from '../session/rate-limiter.ts';
import type { Session } from '../session/session.ts';
import { LargeReplies } from './large-replies.ts';

/** The classes of the node are in a higher layer, so their members are restated here. */
export interface ReceiveDeps {
  answerPing(request: Ping, session: Session): Pong | Refusal | Promise<Pong>;
  answerFindNode(request: FindNode, session: Session): Nodes | Refusal | Promise<Nodes | Refusal>;
  readonly extensions?: Extensions;
  readonly alarms: Pick<Alarms, 'after'>;
  readonly rateLimiter: Pick<RateLimiter, 'throttle'>;
  readonly reports: {
    refused(remote: string, refusal: Refusal): void;
    count(name: 'unknownPart'): void;
    /** Reports a bug of this node. The peer sees only the code INTERNAL. */
    fault(error: unknown): void;
  };
}

type Extra = readonly Part[] | undefined;

export class Receiver {
  readonly #deps: ReceiveDeps;
  readonly #largeReplies: LargeReplies;
  /** The extension parts of the frame that is being decoded. */
  #extra: Part[] | undefined;
  /**
   * Whether we dialled this frame's session only for our own requests. If so, we keep the frame's data for
   * extensions that we do not run.
   */
  #isVisitor = false;

  constructor(deps: ReceiveDeps) {
    this.#deps = deps;
    this.#largeReplies = new LargeReplies(deps);
  }

  receive(session: Session, frame: Uint8Array): void {
    this.#extra = undefined;
    this.#isVisitor = session.isVisit && session.isDialled;
    const message = decode(frame, this.#onUnknownPart);
    const extra = session.isProved ? this.#extra : undefined;
    switch (message.type) {
      case 'ping':
      case 'findNode':
        return this.#onRequest(session, message, extra);
      case 'pong':
      case 'nodes':
      case 'error':
        return this.#onReply(session, message, extra);
      case 'proof':
        return session.refuse('BAD_FRAME', 'an unexpected PROOF');
      case 'hello':
        return session.refuse('UNEXPECTED_HELLO', 'a second HELLO');
      case 'close':
        return session.endByPeer(message);
      case 'bad':
        return this.#onBadFrame(session, message);
    }
  }

  readonly #onUnknownPart = (tag: number, bytes: Uint8Array): void => {
    if (!this.#isVisitor && !this.#deps.extensions?.has(tag)) return this.#deps.reports.count('unknownPart');
    this.#extra ??= [];
    this.#extra.push([tag, bytes.slice()]);
  };

  #onRequest(session: Session, request: Request, extra: Extra): void {
    const deps = this.#deps;
    const { requestId: id, type } = request;
    if (id <= session.lastRequestId)
      return this.#refuse(session, id, new Refusal('BAD_REQUEST_ID', `${id} after ${session.lastRequestId}`));
    session.lastRequestId = id;
    const isWrite = type === 'findNode' ? isAnnouncing(request) : request.book !== undefined;
    if (isWrite && !session.isProved)
      return this.#refuse(session, id, new Refusal('PROOF_REQUIRED', 'an announce before PROOF'));
    // An unproved peer needs no rate limit: its session ends after a few frames.
    const throttle = session.isProved ? deps.rateLimiter.throttle(request, session) : undefined;
    if (throttle !== undefined) return void this.#answerLater(session, id, throttle, undefined);
    if (session.isGuest && (isWrite || !session.isReader)) {
      if (type === 'ping' && extra !== undefined && !isWrite)
        return this.#answer(session, id, { type: 'pong', requestId: id }, extra);
      const detail = session.isReader ? 'a reader cannot register' : 'a guest may only ask extensions';
      return this.#refuse(session, id, new Refusal('GUEST', detail));
    }
    try {
      const reply =
        type === 'ping' ? deps.answerPing(request, session) : deps.answerFindNode(request, session);
      if (reply instanceof Promise) void this.#answerLater(session, id, reply, extra);
      else this.#answer(session, id, reply, extra);
    } catch (error) {
      this.#fail(session, id, error);
    }
  }

  /** Sends the reply when it is ready. If the session has ended by then, `Session.send` drops the reply. */
  async #answerLater(session: Session, requestId: number, reply: Promise<Reply | Refusal>, extra: Extra) {
    try {
      this.#answer(session, requestId, await reply, extra);
    } catch (error) {
      this.#fail(session, requestId, error);
    }
  }

  #answer(session: Session, requestId: number, reply: Reply | Refusal, extra: Extra): void {
    if (reply instanceof Refusal) this.#refuse(session, requestId, reply);
    else if (reply.type === 'nodes' && reply.exact?.contact.isLarge)
      this.#sendLarge(session, reply, reply.exact.contact.bytes.length, extra);
    else this.#send(session, reply, extra);
  }

  #sendLarge(session: Session, reply: Nodes, bytes: number, extra: Extra): void {
    this.#largeReplies.add(session, {
      bytes,
      send: () => this.#send(session, reply, extra),
      refuse: () =>
        this.#refuse(
          session,
          reply.requestId,
          new Refusal('RATE_LIMITED', 'too many large sets wait to be sent'),
        ),
    });
  }

  #send(session: Session, reply: Reply, extra: Extra): void {
    if (extra === undefined) session.send(reply);
    else this.#deps.extensions?.answer(session, reply, extra);
  }

  #refuse(session: Session, requestId: number, refusal: Refusal): void {
    this.#deps.reports.refused(session.remote, refusal);
    // Errors of our own arbiter are not disclosed to the peer.
    const code = refusal.code.startsWith('ARBITER') ? 'INTERNAL' : refusal.code;
    session.send({ type: 'error', requestId, code });
  }

  #fail(session: Session, requestId: number, error: unknown): void {
    this.#deps.reports.fault(error);
    session.send({ type: 'error', requestId, code: 'INTERNAL' });
  }

  #onReply(session: Session, reply: Reply, extra: Extra): void {
    const whole = extra === undefined || reply.type === 'error' ? reply : { ...reply, extra };
    if (!session.pending.settle(whole)) return this.#onUnsolicited(session, reply.requestId);
    // `askExtension` has already removed its own part from `extra`.
    if (extra !== undefined) this.#deps.extensions?.hear(session, extra);
  }

  #onBadFrame(session: Session, { of, code, detail, requestId }: BadFrame): void {
    if (of === 'other' || requestId === undefined) return session.refuse(code, detail);
    const refusal = new Refusal(code, detail);
    if (of === 'request') return this.#refuse(session, requestId, refusal);
    this.#deps.reports.refused(session.remote, refusal);
    if (!session.pending.fail(requestId, DisgoverError.from(refusal)))
      this.#onUnsolicited(session, requestId);
  }

  #onUnsolicited(session: Session, requestId: number): void {
    const detail = `no request has the id ${requestId}`;
    if (++session.unsolicitedReplies > limits.unsolicitedReplies) session.refuse('UNSOLICITED_REPLY', detail);
    else this.#deps.reports.refused(session.remote, new Refusal('UNSOLICITED_REPLY', detail));
  }
}
