// One claim's place in the node's two queues, and its deadline.
//
// Claiming a new name takes one ballot. Claiming a name that has a host takes finds, and can wait for
// seconds. Such a claim gives up its slot in the `ballots` queue, and takes a slot in the `finds` queue only
// during each find. That way, thousands of takeovers do not delay the claims of new names.
//
// Time spent waiting in either queue does not count towards the deadline.

import type { Runtime } from '../../base/contracts/runtime.js';
import { limits } from '../../base/limits.js';
import { type Abortable, AbortScope, onAbort } from '../../base/runtime/abort.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import type { Semaphore } from '../../base/runtime/semaphore.js';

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
  readonly reason: (ms: number) => unknown;
}

export class Turn {
  /** Aborts with the application's signal, or when the time is up. */
  readonly signal = new AbortScope();
  readonly #deps: TurnDeps;
  readonly #deadline: Deadline;
  readonly #forgetSignal: () => void;
  #releaseBallotSlot: (() => void) | undefined;
  #timeoutMs: number;
  /** How much of the timeout was used up when the clock last stopped. */
  #usedMs = 0;
  #clock: { readonly startedAt: number; readonly alarm: Alarm } | undefined;

  constructor(deps: TurnDeps, deadline: Deadline) {
    const { timeoutMs, deadAfterMs, signal } = deadline;
    this.#deps = deps;
    this.#deadline = deadline;
    this.#timeoutMs = timeoutMs ?? limits.lookupMs + deadAfterMs;
    this.#forgetSignal = onAbort(signal, () => this.signal.abort(signal?.reason));
  }

  /** Waits for a slot in `ballots`. Returns `undefined` if one is free. @throws the signal's reason. */
  begin(): Promise<void> | undefined {
    const { ballots } = this.#deps;
    this.#releaseBallotSlot = ballots.tryAcquire();
    if (this.#releaseBallotSlot !== undefined) return void this.#startClock();
    return ballots.acquire(this.signal).then((release) => {
      this.#releaseBallotSlot = release;
      this.#startClock();
    });
  }

  /** Runs a find when the `finds` queue has room. */
  async find<Result>(run: () => Promise<Result>): Promise<Result> {
    const { finds } = this.#deps;
    this.leaveQueue();
    this.#stopClock();
    const release = finds.tryAcquire() ?? (await finds.acquire(this.signal));
    this.#startClock();
    return run().finally(release);
  }

  /** Frees this claim's slot in the `ballots` queue. */
  leaveQueue(): void {
    this.#releaseBallotSlot?.();
  }

  /** Extends the default deadline to cover a wait of `ms` for the owner's lease or restart. */
  extendDeadline(ms: number): void {
    if (this.#deadline.timeoutMs !== undefined || limits.lookupMs + ms <= this.#timeoutMs) return;
    this.#stopClock();
    this.#timeoutMs = limits.lookupMs + ms;
    this.#startClock();
  }

  /** Releases the claim's slot and timer. */
  end(): void {
    this.#stopClock();
    this.#forgetSignal();
    this.leaveQueue();
  }

  #startClock(): void {
    const { runtime, alarms } = this.#deps;
    const alarm = alarms.after(this.#timeoutMs - this.#usedMs, () =>
      this.signal.abort(this.#deadline.reason(this.#timeoutMs)),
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
