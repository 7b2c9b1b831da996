// A `Turn` is one claim's place in the node's two queues, together with the claim's deadline.
//
// Claiming a new name takes one ballot. Claiming a name that has a host takes finds, and can wait for
// seconds. Such a claim gives up its slot in the `ballots` queue, and takes a slot in the `finds` queue only
// during each find. That way, thousands of takeovers do not delay the claims of new names.
//
// Time spent waiting in either queue does not count towards the deadline.

import type { Runtime } from '../../../../base/contracts/runtime.js';
import { limits } from '../../../../base/limits.js';
import { type Abortable, AbortScope, onAbort } from '../../../../base/runtime/abort.js';
import type { Alarm, Alarms } from '../../../../base/runtime/alarms.js';
import type { Semaphore } from '../../../../base/runtime/semaphore.js';

export interface TurnDeps {
  readonly runtime: Pick<Runtime, 'now'>;
  readonly alarms: Alarms;
  readonly ballots: Semaphore;
  readonly finds: Semaphore;
}

export interface Deadline {
  /** The application's `timeoutMs`. */
  readonly timeoutMs: number | undefined;
  readonly deadAfterMs: number;
  readonly signal: Abortable | undefined;
  /** Creates the error for a claim that has timed out after `ms`. */
  readonly timeoutError: (ms: number) => unknown;
}

export class Turn {
  /** Aborts with the application's signal, or when the time is up. */
  readonly signal = new AbortScope();
  readonly #deps: TurnDeps;
  readonly #deadline: Deadline;
  readonly #removeAbortListener: () => void;
  #releaseSlot: (() => void) | undefined;
  #timeoutMs: number;
  /** How much of the timeout was used up when the clock last stopped. */
  #usedMs = 0;
  #clock: { readonly startedAt: number; readonly alarm: Alarm } | undefined;

  constructor(deps: TurnDeps, deadline: Deadline) {
    const { timeoutMs, deadAfterMs, signal } = deadline;
    this.#deps = deps;
    this.#deadline = deadline;
    this.#timeoutMs = timeoutMs ?? limits.lookupMs + deadAfterMs;
    this.#removeAbortListener = onAbort(signal, () => this.signal.abort(signal?.reason));
  }

  /**
   * Takes a slot in the queue of ballots, and then starts the claim's timeout.
   * @returns a promise only if the claim has to wait. It rejects if the claim is aborted.
   */
  begin(): Promise<void> | undefined {
    const { ballots } = this.#deps;
    this.#releaseSlot = ballots.tryAcquire();
    if (this.#releaseSlot !== undefined) {
      this.#startClock();
      return undefined;
    }
    return ballots.acquire(this.signal).then((release) => {
      this.#releaseSlot = release;
      this.#startClock();
    });
  }

  /** Runs a find when the `finds` queue has room. The claim's timeout is paused until then. */
  async find<Result>(run: () => Promise<Result>): Promise<Result> {
    const { finds } = this.#deps;
    this.releaseBallotSlot();
    this.#stopClock();
    const release = finds.tryAcquire() ?? (await finds.acquire(this.signal));
    this.#startClock();
    return run().finally(release);
  }

  releaseBallotSlot(): void {
    this.#releaseSlot?.();
  }

  /**
   * Extends the default deadline to cover a wait of `ms` for the owner's lease or restart. A `timeoutMs` that the
   * application has set is never extended.
   */
  extendDeadline(ms: number): void {
    const isSetByApplication = this.#deadline.timeoutMs !== undefined;
    const neededMs = limits.lookupMs + ms;
    if (isSetByApplication || neededMs <= this.#timeoutMs) return;
    this.#stopClock();
    this.#timeoutMs = neededMs;
    this.#startClock();
  }

  /** Releases the claim's slot and timer. */
  end(): void {
    this.#stopClock();
    this.#removeAbortListener();
    this.releaseBallotSlot();
  }

  #startClock(): void {
    const { runtime, alarms } = this.#deps;
    const alarm = alarms.after(this.#timeoutMs - this.#usedMs, () =>
      this.signal.abort(this.#deadline.timeoutError(this.#timeoutMs)),
    );
    this.#clock = { startedAt: runtime.now(), alarm };
  }

  #stopClock(): void {
    if (this.#clock === undefined) return;
    this.#clock.alarm.cancel();
    this.#usedMs += this.#deps.runtime.now() - this.#clock.startedAt;
    this.#clock = undefined;
  }
}
