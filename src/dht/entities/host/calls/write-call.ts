// What `register` and `unregister` do with the outcome of their write, which `writes.ts` computes.
//
// Invariant: a strict call resolves only if its write is stored. A timeout ends only the application's wait. The call then
// finishes as it would with `strict: false`, so the write takes effect however early the timeout came.

import type { WriteOptions } from '../../../../base/call-options.ts';
import type { ContactId } from '../../../../base/id/contact-id.ts';
import { invariant } from '../../../../base/invariant.ts';
import { limits } from '../../../../base/limits.ts';
import type { Alarm } from '../../../../base/runtime/alarms.ts';
import { backoffMs } from '../../../../base/runtime/backoff.ts';
import type { EncodedContact } from '../../../../base/wire/contact-codec.ts';
import type { Write } from '../writes.ts';
import { Call, type CallDeps, type Outcome } from './call.ts';

/**
 * What happens if the write is not stored: a `strict` call rejects, and a `lenient` one warns. An `internal` call is one
 * that disgover makes for itself, and has no outcome.
 */
export type WriteMode = 'strict' | 'lenient' | 'internal';

const FIRST_PAUSE_MS = 100;
const MAX_PAUSE_MS = 1_000;

export abstract class WriteCall<Result> extends Call<Result> {
  protected mode: WriteMode;
  protected write: Write | undefined;
  #timeout: Alarm | undefined;
  #pauses = 0;

  constructor(deps: CallDeps, { signal, timeoutMs }: WriteOptions, mode: WriteMode) {
    super(deps, signal);
    this.mode = mode;
    if (mode === 'strict' && timeoutMs !== undefined) this.#startTimeout(timeoutMs);
  }

  protected get hasTimedOut(): boolean {
    return this.deps.writes.timedOutCalls.has(this);
  }

  /** The contact that is lost if the node closes now. */
  get unconfirmedContact(): EncodedContact | undefined {
    return undefined;
  }

  /** @throws if the call's argument is invalid. */
  protected abstract get id(): ContactId;

  /** The result if the time is up after the write was stored, while slower holders have yet to respond. */
  protected abstract resultSoFar(): Result;

  /** Makes the outcome of `write` that of this call. */
  protected follow(write: Write | undefined): void {
    if (this.write !== undefined) this.deps.writes.end(this.write);
    this.write = write;
  }

  /** Whether a strict call has to wait for a receipt. If so, its next step follows a pause. @throws if the write is refused. */
  protected waitsForReceipt(): boolean {
    const { write } = this;
    const { writes, calls } = this.deps;
    if (this.mode !== 'strict' || write === undefined) return false;
    const outcome = writes.outcomeOf(write);
    if (outcome === 'stored') return false;
    if (calls.closeError !== undefined) throw calls.closeError;
    if (outcome === 'refused') throw writes.errorOf(write.id, write);
    // The default starts only now, because the first send may have been queued behind a million others.
    if (!writes.awaitsFirstPeer) this.#startTimeout(limits.lookupMs);
    else if (this.#timeout === undefined && this.#pauses === 0) writes.warnOfWait(write);
    // No event tells that the node has become the whole group, or that a claim is lost.
    this.continueAfter(backoffMs(FIRST_PAUSE_MS, this.#pauses++, MAX_PAUSE_MS));
    write.onOutcome = () => this.#endPause() && this.onDone();
    return true;
  }

  protected override cleanUp(outcome: Outcome): void {
    const { writes, calls } = this.deps;
    invariant(
      'a strict call resolves only if its write is stored',
      () =>
        outcome !== 'succeeded' ||
        this.mode !== 'strict' ||
        !this.write ||
        writes.outcomeOf(this.write) === 'stored',
    );
    this.#timeout?.cancel();
    this.#endPause();
    writes.timedOutCalls.delete(this);
    if (this.write !== undefined && outcome === 'succeeded' && calls.closeError === undefined)
      writes.warnUnlessStored(this.write);
    this.follow(undefined);
  }

  /** Runs the next step after a pause, which ends early if the node closes or the call times out. */
  protected continueAfter(ms: number): void {
    const { calls, alarms } = this.deps;
    const pause = alarms.after(Math.min(ms, MAX_PAUSE_MS), () => {
      this.#endPause();
      this.onDone();
    });
    calls.paused.set(this, pause);
  }

  /** Returns whether the call was paused. */
  #endPause(): boolean {
    const { paused } = this.deps.calls;
    paused.get(this)?.cancel();
    return paused.delete(this);
  }

  #startTimeout(ms: number): void {
    this.#timeout ??= this.deps.alarms.after(ms, () => this.#onTimeout());
  }

  #onTimeout(): void {
    const { write } = this;
    const { writes } = this.deps;
    if (write?.hasReceipt) writes.countReceipts(write.id);
    const outcome = write === undefined ? 'unconfirmed' : writes.outcomeOf(write);
    if (write !== undefined && outcome === 'refused') return this.onAbort(writes.errorOf(write.id, write));
    writes.timedOutCalls.set(this, true);
    this.mode = 'lenient';
    if (write !== undefined) writes.warnUnlessStored(write);
    this.settleEarly(() => {
      if (outcome === 'stored') return this.resultSoFar();
      throw writes.errorOf(this.id, write);
    });
    if (this.#endPause()) this.onDone();
  }
}
