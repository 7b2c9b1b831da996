// Request id → promise, for one session. Each settles exactly once: by its reply, its deadline, its signal, or the session's end.

import { DisgoverError, faultOfPeer, type Refusal, RequestRefused } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { type Abortable, unwait, type Waiter, wait } from '../../base/runtime/abort.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import type { Nodes, Pong, Reply, Request } from '../../base/wire/messages.js';
import type { RoundTrip } from './round-trip.js';

export interface PendingOptions {
  readonly signal?: Abortable | undefined;
  /** Milliseconds beyond the usual: the peer has to ask another first. What its answer took says nothing of the peer. */
  readonly furtherMs?: number;
}

type Answer = Pong | Nodes;

/** Ids are u32 and strictly increase: about a day of requests at full speed. */
const LAST_REQUEST_ID = 2 ** 32 - 1;

/**
 * A request, and what to call with its outcome: exactly one of `onAnswer` and `onFailure` is called, once. An object and not a promise, so that
 * the caller makes one promise of all that follows (bench: `rpc`).
 */
export interface Question {
  readonly expects: Answer['type'];
  readonly signal: Abortable | undefined;
  /** As in PendingOptions. */
  readonly furtherMs: number;
  message(requestId: number): Request;
  onAnswer(answer: Answer): void;
  onFailure(reason: unknown): void;
}

/** Of ids that were sent; those that wait for a place have none. */
const UNSENT = 0;

/** A question on its way. */
class Pending implements Waiter {
  readonly question: Question;
  readonly #owner: PendingRequests;
  requestId = UNSENT;
  sentAt = 0;
  /** When it fails, whether it was sent by then or not. */
  deadline = 0;
  /** It waited for its place for so long that the peer has less than its usual time to answer. */
  isCut = false;
  /** From the call on, with all that it waits. */
  #latest = 0;

  constructor(question: Question, owner: PendingRequests) {
    this.question = question;
    this.#owner = owner;
  }

  /** Its time begins, or begins anew. */
  begin(now: number): void {
    this.#latest = now + limits.requestCeilingMs + this.question.furtherMs;
    this.deadline = this.#latest;
  }

  /** `usualMs`: how long the peer may take for an answer. */
  sent(now: number, usualMs: number): void {
    const deadline = now + usualMs + this.question.furtherMs;
    this.sentAt = now;
    this.isCut = deadline > this.#latest;
    this.deadline = this.isCut ? this.#latest : deadline;
  }

  onAbort(reason: unknown): void {
    this.#owner.giveUp(this, reason);
  }
}

/** The session that the requests belong to. */
export interface Asking {
  /** By which the peer is waited for. */
  readonly roundTrip: RoundTrip;
  send(request: Request): void;
  /** The request's time or caller ran out: it need not be sent any more. */
  onAbandoned(requestId: number): void;
  /** Every request id has been used: the session must end, and the next request dials again. */
  onSpent(): void;
}

/** What all sessions of a node share. */
export interface AskingNode {
  readonly now: () => number;
  readonly alarms: Alarms;
  /** Of all peers. */
  readonly roundTrip: RoundTrip;
}

export class PendingRequests {
  readonly #session: Asking;
  readonly #node: AskingNode;
  // In the order of their ids, which is mostly that of the answers. Bounded by limits.requestsInFlightPerPeer. Not a Map: the tables that it
  // leaves behind as it comes and goes keep what has settled alive for a while (bench: `rpc`).
  readonly #pending: Pending[] = [];
  // Those that wait for a place among them. Bounded by limits.requestsInFlight.
  readonly #waiting = new Set<Pending>();
  // How many requests were given up and not answered since: as many late replies are no fault of the peer.
  #unanswered = 0;
  #lastId = 0;
  #isHeld = false;
  // One for all deadlines of the session. An answer in time, the usual case, does not touch it (bench: `rpc`).
  #alarm: Alarm | undefined;
  #alarmAt = Number.POSITIVE_INFINITY;
  #ended: Refusal | undefined;

  constructor(session: Asking, node: AskingNode) {
    this.#session = session;
    this.#node = node;
  }

  get size(): number {
    return this.#pending.length + this.#waiting.size;
  }

  /** How many were sent so far. */
  get sent(): number {
    return this.#lastId;
  }

  /** Asks now, or when fewer are in flight. What cannot be asked fails at once. */
  ask(question: Question): void {
    const { signal } = question;
    if (signal?.aborted) return question.onFailure(signal.reason);
    // The session may have ended since the dial: there would be no answer.
    if (this.#ended !== undefined) return question.onFailure(DisgoverError.from(this.#ended));
    const isFull = this.#pending.length >= limits.requestsInFlightPerPeer;
    if (isFull && this.#waiting.size >= limits.requestsInFlight)
      return question.onFailure(new DisgoverError('BUSY', `${this.size} requests to one peer`));
    const now = this.#node.now();
    const pending = new Pending(question, this);
    pending.begin(now);
    if (signal !== undefined) wait(signal, pending);
    if (!isFull) return this.#start(pending, now);
    this.#waiting.add(pending);
    this.#watch(pending.deadline);
  }

  /** The same as a promise. */
  request(make: (requestId: number) => Request, expects: 'pong', options: PendingOptions): Promise<Pong>;
  request(make: (requestId: number) => Request, expects: 'nodes', options: PendingOptions): Promise<Nodes>;
  request(
    message: (requestId: number) => Request,
    expects: Answer['type'],
    { signal, furtherMs = 0 }: PendingOptions,
  ): Promise<Answer> {
    return new Promise((onAnswer, onFailure) =>
      this.ask({ message, expects, signal, furtherMs, onAnswer, onFailure }),
    );
  }

  /** Settles the request that the reply belongs to. False when it was never asked for: then nothing changes. */
  settle(reply: Reply): boolean {
    if (reply.type === 'error') {
      const { code, detail } = faultOfPeer(reply.code, 'error');
      return this.fail(reply.requestId, new RequestRefused(code, detail));
    }
    const pending = this.#inFlight(reply.requestId);
    if (pending === undefined) return this.#isLate(reply.requestId);
    const { question } = pending;
    if (reply.type !== question.expects) return false;
    this.#remove(pending);
    if (question.furtherMs === 0) {
      const ms = this.#node.now() - pending.sentAt;
      this.#session.roundTrip.learn(ms);
      this.#node.roundTrip.learn(ms);
    }
    question.onAnswer(reply);
    return true;
  }

  /** We are not ready to ask: until `release`, the time of no request runs. */
  hold(): void {
    this.#isHeld = true;
    this.#cancelAlarm();
  }

  /** What was held is asked now: its time begins. */
  release(): void {
    this.#isHeld = false;
    const now = this.#node.now();
    for (const pending of [...this.#pending, ...this.#waiting]) {
      pending.begin(now);
      if (pending.requestId !== UNSENT) pending.sent(now, this.#session.roundTrip.deadlineMs);
      this.#watch(pending.deadline);
    }
  }

  /** Fails one request: its reply could not be read. False when it was never asked for. */
  fail(requestId: number, reason: DisgoverError): boolean {
    const pending = this.#inFlight(requestId);
    if (pending === undefined) return this.#isLate(requestId);
    this.#remove(pending);
    pending.question.onFailure(reason);
    return true;
  }

  /** The caller has left, or the time is over. */
  giveUp(pending: Pending, reason: unknown): void {
    const { requestId, question } = pending;
    if (requestId !== UNSENT) {
      this.#session.onAbandoned(requestId);
      this.#unanswered++;
    }
    this.#remove(pending);
    question.onFailure(reason);
  }

  /** Fails all of them, and those to come: the session has ended. */
  end(why: Refusal): void {
    this.#ended = why;
    this.#cancelAlarm();
    if (this.size === 0) return;
    const all = [...this.#waiting, ...this.#pending];
    this.#waiting.clear();
    const reason = DisgoverError.from(why);
    for (const pending of all) {
      this.#remove(pending);
      pending.question.onFailure(reason);
    }
  }

  #start(pending: Pending, now: number): void {
    if (this.#lastId === LAST_REQUEST_ID) {
      this.#remove(pending);
      this.#session.onSpent();
      return pending.question.onFailure(new DisgoverError('IDLE', 'all request ids of the session are used'));
    }
    const requestId = ++this.#lastId;
    pending.requestId = requestId;
    pending.sent(now, this.#session.roundTrip.deadlineMs);
    this.#pending.push(pending);
    this.#watch(pending.deadline);
    this.#session.send(pending.question.message(requestId));
  }

  /** It is settled: nothing is kept of it, and another may have its place. */
  #remove(pending: Pending): void {
    const { signal } = pending.question;
    if (signal !== undefined) unwait(signal, pending);
    if (pending.requestId === UNSENT) {
      this.#waiting.delete(pending);
      return;
    }
    const at = this.#pending.indexOf(pending);
    if (at === 0) this.#pending.shift();
    else if (at > 0) this.#pending.splice(at, 1);
    if (at >= 0 && this.#waiting.size > 0) this.#startNext();
  }

  #inFlight(requestId: number): Pending | undefined {
    for (const pending of this.#pending) if (pending.requestId === requestId) return pending;
    return undefined;
  }

  /** Whether the reply may belong to a request that was given up. There are no more such replies than such requests. */
  #isLate(requestId: number): boolean {
    if (requestId > this.#lastId || this.#unanswered === 0) return false;
    this.#unanswered--;
    return true;
  }

  #watch(deadline: number): void {
    if (this.#isHeld || deadline >= this.#alarmAt) return;
    this.#alarm?.cancel();
    this.#alarmAt = deadline;
    this.#alarm = this.#node.alarms.at(deadline, () => this.#onAlarm());
  }

  /** Gives up what is due, and looks at the next deadline. */
  #onAlarm(): void {
    this.#cancelAlarm();
    const now = this.#node.now();
    // Those that wait go first, so that none of them is sent for nothing.
    const due = [...this.#waiting, ...this.#pending].filter(({ deadline }) => deadline <= now);
    if (due.some(isMissed)) this.#session.roundTrip.missed();
    for (const pending of due) {
      // The first that fails may end the session, and with it all others.
      if (this.#ended !== undefined) return;
      this.giveUp(pending, this.#faultOf(pending));
    }
    for (const { deadline } of [...this.#pending, ...this.#waiting]) this.#watch(deadline);
  }

  #faultOf({ requestId, isCut, sentAt, deadline }: Pending): DisgoverError {
    if (requestId === UNSENT || isCut)
      return new DisgoverError('BUSY', `${this.size} requests to one peer: this one was queued too long`);
    return new DisgoverError('TIMEOUT', `no answer in ${Math.round(deadline - sentAt)} ms`);
  }

  #cancelAlarm(): void {
    this.#alarm?.cancel();
    this.#alarm = undefined;
    this.#alarmAt = Number.POSITIVE_INFINITY;
  }

  #startNext(): void {
    const [next] = this.#waiting;
    if (next === undefined) return;
    this.#waiting.delete(next);
    this.#start(next, this.#node.now());
  }
}

/** Whether the peer has had its time. A request for which it asks another first says nothing of the peer. */
function isMissed({ requestId, isCut, question }: Pending): boolean {
  return requestId !== UNSENT && !isCut && question.furtherMs === 0;
}
