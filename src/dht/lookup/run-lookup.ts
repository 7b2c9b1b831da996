// Drives the state machine of a lookup: sends its requests, feeds it the replies and reports each step.
//
// A reply is handled synchronously and triggers the next request. A promise for each step would cost more
// than the step itself (bench: `lookup`).

import { asDisgoverError, DisgoverError } from '../../base/errors.js';
import { type Abortable, AbortScope, unwait, type Waiter, wait } from '../../base/runtime/abort.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import { withResolvers } from '../../base/runtime/with-resolvers.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Nodes } from '../../base/wire/messages.js';
import { wasNotDialled } from '../../net/session/dial-policy.js';
import type { Lookup, LookupEnd } from './lookup.js';
import type { LookupPeer } from './lookup-peer.js';

/** The methods that `Lookup` and `DisjointLookup` share. Only `Lookup` has `again`. */
export interface LookupMachine
  extends Pick<
    Lookup,
    'next' | 'recordRequest' | 'recordResponse' | 'recordFailure' | 'requests' | 'answers' | 'closest'
  > {
  askAgain?(peer: LookupPeer): void;
}

export interface DriverDeps {
  readonly now: () => number;
  readonly alarms: Alarms;
  /** Sends the request. Rejects when the peer does not answer. */
  readonly findNode: (peer: LookupPeer, signal: Abortable) => Promise<Nodes>;
  /** The time after which a request to the peer counts as late. */
  readonly lateMs: (peer: LookupPeer) => number;
  /** Called when the lookup stops waiting for the peer. */
  readonly onGivenUp?: (peer: LookupPeer, error: DisgoverError, askedAt: number) => void;
  /** Whether a lookup may ask the contact. False for our own node and for quarantined contacts. */
  readonly isEligible: (contact: EncodedContact) => boolean;
}

/** The outcome of one request of a lookup. */
export type QueryStep = (
  | { readonly type: 'answered'; readonly nodes: Nodes }
  | { readonly type: 'failed'; readonly error: DisgoverError }
) & {
  readonly peer: LookupPeer;
  readonly ms: number;
  /** Set if the peer was asked to search on our behalf. */
  readonly isOnBehalf?: true;
};

/** Receives each step. Returns true to end the lookup. */
export type Visit = (step: QueryStep) => boolean;

/** The abort reason for requests that outlast their lookup. No caller sees it, so one object is enough. */
const ended = new DisgoverError('CLOSED', 'the lookup has ended');

/**
 * Resolves to the reason why the lookup ended, or to `undefined` if `visit` ended it. Rejects with the signal's
 * reason or with an error from `visit`.
 *
 * Requests in flight are normally aborted at the end. If the lookup resolves while one is late, they all keep
 * running. The late one can then time out, so that later lookups skip the unresponsive node.
 */
export function runLookup(
  lookup: LookupMachine,
  deps: DriverDeps,
  signal: Abortable,
  visit: Visit,
): Promise<LookupEnd | undefined> {
  if (signal.aborted) return Promise.reject(signal.reason);
  const driver = new Driver(lookup, deps, signal, visit);
  driver.run();
  return driver.outcome.promise;
}

class Driver implements Waiter {
  readonly outcome = withResolvers<LookupEnd | undefined>();
  readonly #lookup: LookupMachine;
  readonly #deps: DriverDeps;
  readonly #signal: Abortable;
  readonly #visit: Visit;
  readonly #requests = new AbortScope();
  // When each pending request was sent. This map and `#arrived` have at most one entry per request.
  readonly #asked = new Map<LookupPeer, number>();
  readonly #arrived: QueryStep[] = [];
  // Rings when the first request in flight becomes late. It is only ever moved to an earlier time.
  #alarm: Alarm | undefined;
  #alarmAt = Number.POSITIVE_INFINITY;
  #isRunning = false;
  #isOver = false;

  constructor(lookup: LookupMachine, deps: DriverDeps, signal: Abortable, visit: Visit) {
    this.#lookup = lookup;
    this.#deps = deps;
    this.#signal = signal;
    this.#visit = visit;
    wait(signal, this);
  }

  onAbort(reason: unknown): void {
    this.#finish();
    this.#requests.abort(reason);
    this.outcome.reject(reason);
  }

  /** Proceeds until the lookup needs another reply. A re-entrant call returns at once. */
  run(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      while (!this.#isOver && this.#step());
    } catch (error) {
      this.onAbort(error);
    } finally {
      this.#isRunning = false;
    }
  }

  /** Handles one reply or makes one move. Returns whether there may be more to do. */
  #step(): boolean {
    const step = this.#arrived.shift();
    if (step !== undefined) {
      this.#applyStep(step);
      return true;
    }
    const move = this.#lookup.next(this.#deps.now());
    if (move.type === 'ask') this.#ask(move.peer);
    else if (move.type === 'giveUp') this.#giveUp(move.peer);
    else if (move.type === 'end') this.#end(move.reason);
    else if (move.until !== undefined) this.#wakeAt(move.until);
    return move.type === 'ask' || move.type === 'giveUp';
  }

  /** Reports a response or failure to the state machine, and then to `visit`, which can end the lookup. */
  #applyStep(step: QueryStep): void {
    if (step.type === 'failed') this.#lookup.recordFailure(step.peer, !wasNotDialled(step.error));
    else {
      const { contacts, exact } = step.nodes;
      const eligible = contacts.filter(this.#deps.isEligible);
      this.#lookup.recordResponse(step.peer, eligible, exact !== undefined, contacts);
    }
    // A node that shares no transport with us was never asked, so there is no step to report.
    if (step.type === 'failed' && step.error.code === 'ERR_NO_TRANSPORT_FOR') return;
    if (this.#visit(step)) return this.#end(undefined);
    // The peer may have returned only the target's contact (`exact`), as `exactWillDo` allows. But `visit` wants
    // the lookup to continue, so ask the peer again for its neighbours.
    const hasOmittedNeighbours =
      step.type === 'answered' && step.nodes.exact && step.nodes.contacts.length === 0;
    if (hasOmittedNeighbours && step.peer.exactWillDo) this.#lookup.askAgain?.(step.peer);
  }

  #ask(peer: LookupPeer): void {
    const { now, lateMs, findNode } = this.#deps;
    const sentAt = now();
    this.#lookup.recordRequest(peer, sentAt + lateMs(peer));
    this.#asked.set(peer, sentAt);
    findNode(peer, this.#requests).then(
      (nodes) => this.#arrive({ type: 'answered', peer, nodes, ms: now() - sentAt }),
      (error) => this.#arrive({ type: 'failed', peer, error: asDisgoverError(error), ms: now() - sentAt }),
    );
  }

  /** Treats a late peer as failed, although its request is still in flight. */
  #giveUp(peer: LookupPeer): void {
    const error = new DisgoverError('TIMEOUT', 'no answer, long after the other nodes');
    const sentAt = this.#asked.get(peer) as number;
    this.#deps.onGivenUp?.(peer, error, sentAt);
    this.#applyStep({ type: 'failed', peer, error, ms: this.#deps.now() - sentAt });
  }

  /** Processes the outcome of a request, unless the lookup is over or has given up on the peer. */
  #arrive(step: QueryStep): void {
    this.#asked.delete(step.peer);
    if (this.#isOver || step.peer.state === 'failed') return;
    this.#arrived.push(step);
    this.run();
  }

  /** Makes sure that `run` is called again no later than `until`. */
  #wakeAt(until: number): void {
    if (until >= this.#alarmAt) return;
    this.#alarm?.cancel();
    this.#alarmAt = until;
    this.#alarm = this.#deps.alarms.at(until, () => {
      this.#alarmAt = Number.POSITIVE_INFINITY;
      this.run();
    });
  }

  /** Resolves the lookup. Aborts its pending requests unless one is overdue; `runLookup` says why. */
  #end(reason: LookupEnd | undefined): void {
    if (this.#isOver) return;
    const isOverdue = ({ state }: LookupPeer) => state === 'late' || state === 'failed';
    this.#finish();
    if (![...this.#asked.keys()].some(isOverdue)) this.#requests.abort(ended);
    this.outcome.resolve(reason);
  }

  #finish(): void {
    this.#isOver = true;
    this.#alarm?.cancel();
    unwait(this.#signal, this);
  }
}
