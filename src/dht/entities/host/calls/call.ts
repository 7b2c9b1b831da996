// The base class of `register` and `unregister` calls, and their queue. A call is a state machine instead of
// an async function: hundreds of thousands may wait at once, and suspended functions take several times the
// memory (bench: `memory --loop`).

import type { Contact } from '../../../../base/contracts/contact.ts';
import type { Runtime } from '../../../../base/contracts/runtime.ts';
import type { DisgoverError } from '../../../../base/errors.ts';
import { unwait, wait } from '../../../../base/runtime/abort.ts';
import type { Alarm } from '../../../../base/runtime/alarms.ts';
import { LazyMap } from '../../../../base/runtime/lazy-map.ts';
import { TimeSlicer } from '../../../../base/runtime/time-slicer.ts';
import type { Caller } from '../announce-queue.ts';
import type { Announcer } from '../announcer.ts';
import type { ContactBuilder } from '../contact-builder.ts';
import type { RegistrarDeps } from '../deps.ts';
import type { Lapses } from '../lapses.ts';
import type { Preflight } from '../preflight.ts';
import type { RelayedEntities } from '../relayed-entities.ts';
import type { Relays } from '../relays.ts';
import type { SignedNames } from '../signed-names.ts';
import type { Winners } from '../winners.ts';
import type { Writes } from '../writes.ts';
import type { Overlaps } from './overlaps.ts';

export interface CallDeps extends Pick<RegistrarDeps, 'self' | 'contacts' | 'reports' | 'alarms'> {
  readonly now: () => number;
  readonly writes: Writes;
  readonly calls: CallQueue;
  readonly overlaps: Overlaps;
  readonly signedNames: SignedNames;
  readonly winners: Winners;
  readonly lapses: Lapses;
  readonly preflight: Preflight;
  readonly builder: ContactBuilder;
  readonly announcer: Announcer;
  readonly relays: Relays;
  readonly relayed: RelayedEntities;
  readonly instancesOf: (service: string) => readonly Contact[];
}

/** A call whose wait is over stays in one of the two `readyTo` states until the queue resumes it. */
type State = 'queued' | 'waiting' | 'readyToContinue' | 'readyToFail' | 'ended';

export type Outcome = 'succeeded' | 'failed';

type QueuedCall = Pick<Call<unknown>, 'begin' | 'resume' | 'onAbort'>;

/**
 * Starts `register` and `unregister` calls in the order in which the application made them. A large burst of
 * calls is spread over several turns of the event loop, so that it does not block the process.
 */
export class CallQueue {
  /** The calls that wait before they send their writes again, with their timers. */
  readonly paused = new LazyMap<QueuedCall, Alarm>();
  /** Once set, each call that has not yet begun or not yet registered its contact rejects with this error. */
  closeError: DisgoverError | undefined;
  readonly #callsToBegin: TimeSlicer<QueuedCall>;
  /**
   * Calls whose wait is over. They have their own queue, so that an aborted call can reject without waiting
   * for all new calls to begin.
   */
  readonly #callsToResume: TimeSlicer<QueuedCall>;

  constructor(runtime: Runtime) {
    this.#callsToResume = new TimeSlicer(runtime, (call) => call.resume());
    this.#callsToBegin = new TimeSlicer(runtime, (call) =>
      this.closeError === undefined ? call.begin() : call.onAbort(this.closeError),
    );
  }

  /** Begins the call at once if possible, and queues it otherwise. */
  start<Result>(call: Call<Result>): Promise<Result> {
    if (this.#callsToBegin.tryNow(call)) return call.result;
    try {
      call.copyArguments();
      this.#callsToBegin.add(call);
    } catch (error) {
      call.onAbort(error);
    }
    return call.result;
  }

  close(error: DisgoverError): void {
    this.closeError = error;
    for (const call of this.paused.keys()) call.onAbort(error);
  }

  /** Resumes the call asynchronously, so that it never runs inside the code that reports its outcome. */
  resumeLater(call: QueuedCall): void {
    this.#callsToResume.add(call);
  }
}

export abstract class Call<Result> implements Caller {
  readonly result: Promise<Result>;
  protected readonly deps: CallDeps;
  protected signal: AbortSignal | undefined;
  #resolve!: (result: Result) => void;
  #reject!: (reason: unknown) => void;
  #state: State = 'queued';
  #abortReason: unknown;

  /** `signal` must not be aborted yet. */
  constructor(deps: CallDeps, signal: AbortSignal | undefined) {
    this.deps = deps;
    this.signal = signal;
    this.result = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    if (signal !== undefined) wait(signal, this); // an abort calls `this.onAbort`
  }

  /** Copies the arguments, since the application may change them while the call is queued. May throw. */
  abstract copyArguments(): void;

  /** A step returns the call's result, or `undefined` if it has started a wait. If it throws, the call rejects. */
  protected abstract firstStep(): Result | undefined;
  protected abstract nextStep(): Result | undefined;

  /** Runs once, before the application sees the outcome. Must not throw. */
  protected cleanUp(_outcome: Outcome): void {}

  /** Settles `result` now. The call continues in the background, where its signal no longer aborts it. */
  protected settleEarly(resultOrThrow: () => Result): void {
    if (this.#state === 'readyToFail') return;
    if (this.signal !== undefined) unwait(this.signal, this);
    this.signal = undefined;
    try {
      this.#resolve(resultOrThrow());
    } catch (error) {
      this.#reject(error);
    }
    this.#reject = (error) => {
      if (this.deps.calls.closeError === undefined) this.deps.reports.fault(error);
    };
  }

  begin(): void {
    if (this.#state === 'queued') this.#runStep(this.firstStep);
  }

  /** Begins the call at once, and so before any of the application's calls that are still queued. */
  runInBackground(): void {
    this.begin();
    this.result.catch((error) => {
      if (error?.code !== 'ERR_CLOSED') this.deps.reports.fault(error);
    });
  }

  resume(): void {
    if (this.#state === 'readyToContinue') this.#runStep(this.nextStep);
    else if (this.#state === 'readyToFail') this.#fail(this.#abortReason);
  }

  onDone(): void {
    if (this.#state !== 'waiting') return;
    this.#state = 'readyToContinue';
    this.deps.calls.resumeLater(this);
  }

  onAbort(reason: unknown): void {
    if (this.#state !== 'queued' && this.#state !== 'waiting') return;
    this.#state = 'readyToFail';
    this.#abortReason = reason;
    this.deps.calls.resumeLater(this);
  }

  /** Runs one step, and settles the call if the step returns a result or throws. */
  #runStep(step: () => Result | undefined): void {
    this.#state = 'waiting';
    let result: Result | undefined;
    try {
      result = step.call(this);
    } catch (error) {
      return this.#fail(error);
    }
    if (result === undefined) return;
    this.#end('succeeded');
    this.#resolve(result);
  }

  #fail(reason: unknown): void {
    this.#end('failed');
    this.#reject(reason);
  }

  #end(outcome: Outcome): void {
    this.#state = 'ended';
    if (this.signal !== undefined) unwait(this.signal, this);
    this.cleanUp(outcome);
  }
}
