// Drives a lookup: sends what it wants sent, tells it what came back, and shows each answer and failure as it comes.
//
// An answer is used in the turn in which it arrives, and brings the next request with it: a promise for each step costs more than
// the steps (bench: `lookup`).

import { asDisgoverError, DisgoverError } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { type Abortable, AbortScope, unwait, type Waiter, wait } from '../../base/runtime/abort.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Nodes } from '../../base/wire/messages.js';
import { wasNotDialled } from '../../net/session/dial-policy.js';
import type { LookupEnd, LookupMove } from './lookup.js';
import type { LookupPeer } from './lookup-peer.js';

/** What a driver needs of a lookup: one list, or several disjoint ones. */
export interface LookupMachine {
  next(now: number): LookupMove;
  asked(peer: LookupPeer, lateAt: number): void;
  answered(
    peer: LookupPeer,
    contacts: Iterable<EncodedContact>,
    hasTarget?: boolean,
    all?: readonly EncodedContact[],
  ): boolean;
  failed(peer: LookupPeer, wasAsked?: boolean): boolean;
  /** Of a walk that asks nodes alone. */
  again?(peer: LookupPeer): void;
  readonly requests: number;
  readonly answers: number;
  readonly closest: readonly LookupPeer[];
}

export interface DriverParts {
  readonly now: () => number;
  readonly alarms: Alarms;
  /** Sends the request. Rejects when the peer does not answer. */
  readonly findNode: (peer: LookupPeer, signal: Abortable) => Promise<Nodes>;
  /** Milliseconds that the peer usually takes, at most. */
  readonly lateMs: (id: ContactId) => number;
  /** Whether a contact named by others is to be considered: not ourselves, not quarantined. */
  readonly isEligible: (contact: EncodedContact) => boolean;
}

export type QueryStep = (
  | { readonly type: 'answered'; readonly nodes: Nodes }
  | { readonly type: 'failed'; readonly error: DisgoverError }
) & {
  readonly peer: LookupPeer;
  readonly ms: number;
  /** The peer was asked to look for us. */
  readonly isOnBehalf?: true;
};

/** Sees each step. True: enough is known, the walk may end. */
export type Visit = (step: QueryStep) => boolean;

/** The reason with which requests still in flight are aborted. No caller sees it, so one object serves all. */
const ended = new DisgoverError('CLOSED', 'the lookup has ended');

/**
 * Walks until the lookup ends, and resolves to why; to `undefined` where `visit` has ended it. Then, or when `signal` aborts, every
 * request in flight ends in the same turn. Rejects with the signal's reason, or with what `visit` throws.
 */
export function runLookup(
  lookup: LookupMachine,
  parts: DriverParts,
  signal: Abortable,
  visit: Visit,
): Promise<LookupEnd | undefined> {
  return new Promise((resolve, reject) => {
    if (signal.aborted) reject(signal.reason);
    else new Driver(lookup, parts, signal, visit, resolve, reject).run();
  });
}

class Driver implements Waiter {
  readonly #lookup: LookupMachine;
  readonly #parts: DriverParts;
  readonly #signal: Abortable;
  readonly #visit: Visit;
  readonly #resolve: (end: LookupEnd | undefined) => void;
  readonly #reject: (reason: unknown) => void;
  readonly #requests = new AbortScope();
  // Bounded by the requests in flight.
  readonly #arrived: QueryStep[] = [];
  // Rings when the first request in flight is late. An alarm that would ring sooner stays.
  #alarm: Alarm | undefined;
  #alarmAt = Number.POSITIVE_INFINITY;
  #isRunning = false;
  #isOver = false;

  constructor(
    lookup: LookupMachine,
    parts: DriverParts,
    signal: Abortable,
    visit: Visit,
    resolve: (end: LookupEnd | undefined) => void,
    reject: (reason: unknown) => void,
  ) {
    this.#lookup = lookup;
    this.#parts = parts;
    this.#signal = signal;
    this.#visit = visit;
    this.#resolve = resolve;
    this.#reject = reject;
    wait(signal, this);
  }

  onAbort(reason: unknown): void {
    this.#finish(reason);
    this.#reject(reason);
  }

  /** As far as it goes without another answer. Called again by what happens meanwhile, it leaves that to the call under way. */
  run(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      while (!this.#isOver && this.#step());
    } catch (error) {
      this.#finish(ended);
      this.#reject(error);
    } finally {
      this.#isRunning = false;
    }
  }

  /** Whether there may be more to do. */
  #step(): boolean {
    const step = this.#arrived.shift();
    if (step !== undefined) {
      this.#take(step);
      return true;
    }
    const move = this.#lookup.next(this.#parts.now());
    if (move.type === 'ask') this.#ask(move.peer);
    else if (move.type === 'end') this.#end(move.reason);
    else if (move.until !== undefined) this.#watch(move.until);
    return move.type === 'ask';
  }

  #take(step: QueryStep): void {
    if (step.type === 'failed') this.#lookup.failed(step.peer, !wasNotDialled(step.error));
    else {
      const { contacts, exact } = step.nodes;
      const eligible = contacts.filter(this.#parts.isEligible);
      this.#lookup.answered(step.peer, eligible, exact !== undefined, contacts);
    }
    // A node without a transport of ours was not asked: there is no step to show.
    if (step.type === 'failed' && step.error.code === 'ERR_NO_TRANSPORT_FOR') return;
    if (this.#visit(step)) return this.#end(undefined);
    // Its contact is not enough, and it has not named its neighbours.
    const isAlone = step.type === 'answered' && step.nodes.exact && step.nodes.contacts.length === 0;
    if (isAlone && step.peer.exactWillDo) this.#lookup.again?.(step.peer);
  }

  #ask(peer: LookupPeer): void {
    const { now, lateMs, findNode } = this.#parts;
    const sentAt = now();
    this.#lookup.asked(peer, sentAt + lateMs(peer.contact.id));
    findNode(peer, this.#requests).then(
      (nodes) => this.#arrive({ type: 'answered', peer, nodes, ms: now() - sentAt }),
      (error) => this.#arrive({ type: 'failed', peer, error: asDisgoverError(error), ms: now() - sentAt }),
    );
  }

  #arrive(step: QueryStep): void {
    if (this.#isOver) return;
    this.#arrived.push(step);
    this.run();
  }

  #watch(until: number): void {
    if (until >= this.#alarmAt) return;
    this.#alarm?.cancel();
    this.#alarmAt = until;
    this.#alarm = this.#parts.alarms.at(until, () => {
      this.#alarmAt = Number.POSITIVE_INFINITY;
      this.run();
    });
  }

  #end(reason: LookupEnd | undefined): void {
    if (this.#isOver) return;
    this.#finish(ended);
    this.#resolve(reason);
  }

  #finish(reason: unknown): void {
    this.#isOver = true;
    this.#alarm?.cancel();
    unwait(this.#signal, this);
    this.#requests.abort(reason);
  }
}
