// One request from its first try to its answer: over an open session or a new one, and once more where a link turns out to be dead.

import { DisgoverError, isContactRefused, RequestRefused } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { Abortable } from '../../base/runtime/abort.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Nodes, Pong, Request } from '../../base/wire/messages.js';
import type { DialTarget } from '../session/dial-policy.js';
import type { PendingOptions, Question } from '../session/pending-requests.js';
import type { Session } from '../session/session.js';
import type { SessionPool } from '../session/session-pool.js';

/** A request whose id is set each time it is sent. */
export type Asked = Request & { requestId: number };

export interface ClientEvents {
  /** The target has answered, over the session. */
  onAnswered(target: DialTarget, session: Session): void;
  /** The target did not answer: no link, no HELLO, a refusal, no reply in time. Not called for aborts. `askedAt`: when it was asked. */
  onFailed(target: DialTarget, fault: DisgoverError, askedAt: number): void;
}

/** Why an open session ends though the peer may be there: it is asked again once, over a new link. */
const STALE: ReadonlySet<string> = new Set([
  'ERR_LINK_LOST',
  'ERR_IDLE',
  'ERR_TOO_MANY_SESSIONS',
  'ERR_TIMEOUT',
]);

export interface AskOptions extends PendingOptions {
  /**
   * A session that is opened for the request ends with the answer, unless either side has asked for more meanwhile. Without one it ends
   * as others do, when it is idle. Default false.
   */
  readonly once?: boolean | undefined;
  /** Only over a link that leads to an address of the target, which is a contact. Default over any session with its node. */
  readonly atAddress?: boolean | undefined;
  /** Also over a session that the target has opened: the id that it names there is believed. Default false. */
  readonly trustsCaller?: boolean | undefined;
  /** Over a new link, also where a session is open. Default false. */
  readonly anew?: boolean | undefined;
  /** A new link is a visit, as in `Session.isVisit`. Default false. */
  readonly visit?: boolean | undefined;
  /** Told of what counts for or against the target. */
  readonly events?: ClientEvents | undefined;
}

export class TargetQuestion<Answer extends Pong | Nodes, Result> implements Question {
  readonly expects: Answer['type'];
  readonly signal: Abortable | undefined;
  readonly furtherMs: number;
  readonly #options: AskOptions;
  readonly #pool: SessionPool;
  readonly #target: DialTarget;
  readonly #asked: Asked;
  readonly #read: (answer: Answer, session: Session) => Result;
  readonly #resolve: (result: Result) => void;
  readonly #reject: (reason: unknown) => void;
  readonly #askedAt: number;
  #session: Session | undefined;
  /** There was a session before, which may have ended in the meantime. */
  #isReused = false;
  /** When the session had last heard of the peer as the request left. */
  #heardAt = 0;

  constructor(
    pool: SessionPool,
    target: DialTarget,
    asked: Asked,
    options: AskOptions,
    read: (answer: Answer, session: Session) => Result,
    resolve: (result: Result) => void,
    reject: (reason: unknown) => void,
  ) {
    this.expects = (asked.type === 'ping' ? 'pong' : 'nodes') as Answer['type'];
    this.signal = options.signal;
    this.furtherMs = options.furtherMs ?? 0;
    this.#options = options;
    this.#pool = pool;
    this.#target = target;
    this.#asked = asked;
    this.#read = read;
    this.#resolve = resolve;
    this.#reject = reject;
    this.#askedAt = pool.now();
  }

  /** Asks over the open session, or dials. */
  start(): void {
    const { anew, visit } = this.#options;
    if (anew) return void this.#dial();
    const session = this.#openSession() ?? (visit ? this.#pool.visitTo(this.#target) : undefined);
    this.#isReused = session !== undefined;
    if (session === undefined) void this.#dial();
    else this.#askOver(session);
  }

  #openSession(): Session | undefined {
    if (this.#options.atAddress) return this.#pool.getAt(this.#target as EncodedContact);
    if (this.#options.trustsCaller) return this.#pool.withProcess(this.#target as EncodedContact);
    return this.#pool.get(this.#target);
  }

  message(requestId: number): Request {
    this.#heardAt = this.#session?.lastUsedAt ?? 0;
    this.#asked.requestId = requestId;
    return this.#asked;
  }

  onAnswer(answer: Answer): void {
    const session = this.#session as Session;
    // Only extensions listen to guests. Their pings ask for no claim.
    if (session.isGuest && !(this.#asked.type === 'ping' && this.#asked.claims?.length === 0))
      return this.#fail(new DisgoverError('GUEST', 'the peer is only a guest at this node'));
    try {
      this.#options.events?.onAnswered(this.#target, session);
      this.#resolve(this.#read(answer, session));
    } catch (fault) {
      this.#reject(fault);
    }
    if (this.#options.once && !this.#isReused) this.#session?.closeAfterOne();
  }

  onFailure(reason: unknown): void {
    const session = this.#session;
    const code = reason instanceof DisgoverError ? reason.code : undefined;
    if (code === 'ERR_TIMEOUT') this.#endSilent(session);
    const isStale = this.#isReused && session?.isProved === true && session.endedBy !== undefined;
    if (!isStale || code === undefined || !STALE.has(code)) return this.#fail(reason);
    // Time was lost already, and the peer has answered quickly before, if it is there.
    void this.#dial(code === 'ERR_TIMEOUT' ? limits.requestFirstMs : undefined);
  }

  /** Ends the session where nothing has come since the request left. That a third node did not answer shows nothing. */
  #endSilent(session: Session | undefined): void {
    if (!session?.isOpen || this.furtherMs > 0 || session.lastUsedAt !== this.#heardAt) return;
    // Right after the handshake the peer may still be deciding whether to let us in. A new link would begin that anew.
    const hasSpoken = session.roundTrip.ms !== undefined || session.lastRequestId > 0;
    if (hasSpoken || this.#pool.now() - this.#heardAt > limits.admitMs) session.endSilent();
  }

  /** `mostMs`: how long a link may take, where it is less than usual. */
  async #dial(mostMs?: number): Promise<void> {
    this.#isReused = false;
    this.#session = undefined;
    try {
      this.#askOver(await this.#pool.dial(this.#target, this.signal, mostMs, this.#options.visit));
    } catch (fault) {
      this.#fail(fault);
    }
  }

  #askOver(session: Session): void {
    this.#session = session;
    session.pending.ask(this);
  }

  #fail(reason: unknown): void {
    const { events } = this.#options;
    if (events !== undefined && this.#counts(reason)) this.#report(events, reason);
    this.#reject(reason);
  }

  /** That the caller has left, or that we have no time, says nothing of the target. */
  #counts(reason: unknown): reason is DisgoverError {
    if (!(reason instanceof DisgoverError) || this.signal?.aborted) return false;
    return reason.code !== 'ERR_CLOSED' && reason.code !== 'ERR_BUSY';
  }

  #report(events: ClientEvents, fault: DisgoverError): void {
    // A node in good health may refuse a contact, or be busy.
    const isBusy = fault instanceof RequestRefused && fault.code === 'ERR_RATE_LIMITED';
    if (isBusy || isContactRefused(fault)) events.onAnswered(this.#target, this.#session as Session);
    else events.onFailed(this.#target, fault, this.#askedAt);
  }
}
