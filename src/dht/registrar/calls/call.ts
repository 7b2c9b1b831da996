// One call of the application, from the queue to its outcome. It is an object with steps, not an async function: hundreds of thousands may
// wait at once, and suspended functions with their promises take several times the memory (bench: `memory --loop`).

import { unwait, wait } from '../../../base/runtime/abort.js';
import type { Caller } from '../announce-queue.js';

/** A call that is `done` or `failed` waits for `resume`. */
type State = 'queued' | 'waiting' | 'done' | 'failed' | 'ended';

/** A call, as its queues see it. No method throws. */
export interface Queued extends Caller {
  begin(): void;
  resume(): void;
}

/** Has the call resumed later: it never goes on within the code that tells it an outcome. */
export type Wake = (call: Queued) => void;

export abstract class Call<Result> implements Queued {
  readonly result: Promise<Result>;
  protected readonly signal: AbortSignal | undefined;
  readonly #wake: Wake;
  #resolve!: (result: Result) => void;
  #reject!: (reason: unknown) => void;
  #state: State = 'queued';
  #reason: unknown;

  /** `signal` has not aborted. */
  constructor(wake: Wake, signal: AbortSignal | undefined) {
    this.#wake = wake;
    this.signal = signal;
    this.result = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    if (signal !== undefined) wait(signal, this);
  }

  /** Copies the arguments: the call has to queue, and the application may change them meanwhile. @throws where they cannot be read. */
  abstract copyArguments(): void;

  /** A step returns the result, or `undefined` to wait for `onDone`. A step that throws rejects the call. */
  protected abstract firstStep(): Result | undefined;
  protected abstract nextStep(): Result | undefined;

  /** Runs once, before the application sees the outcome. Does not throw. */
  protected cleanUp(_hasFailed: boolean): void {}

  begin(): void {
    if (this.#state === 'queued') this.#run(this.firstStep);
  }

  resume(): void {
    if (this.#state === 'done') this.#run(this.nextStep);
    else if (this.#state === 'failed') this.#fail(this.#reason);
  }

  onDone(): void {
    if (this.#state !== 'waiting') return;
    this.#state = 'done';
    this.#wake(this);
  }

  onAbort(reason: unknown): void {
    if (this.#state !== 'queued' && this.#state !== 'waiting') return;
    this.#state = 'failed';
    this.#reason = reason;
    this.#wake(this);
  }

  #run(step: () => Result | undefined): void {
    this.#state = 'waiting';
    let result: Result | undefined;
    try {
      result = step.call(this);
    } catch (fault) {
      return this.#fail(fault);
    }
    if (result === undefined) return;
    this.#end(false);
    this.#resolve(result);
  }

  #fail(reason: unknown): void {
    this.#end(true);
    this.#reject(reason);
  }

  #end(hasFailed: boolean): void {
    this.#state = 'ended';
    if (this.signal !== undefined) unwait(this.signal, this);
    this.cleanUp(hasFailed);
  }
}
