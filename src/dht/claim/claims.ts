// The calls of `claim`, which registers an id only if no living host has it:
//
//   Claims → Contest → Ballots → the holders' Reservations; after a win, Ownerships → Registrar

import type { ClaimOptions } from '../../base/call-options.js';
import { DisgoverError, quote } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { type Abortable, AbortScope, abortable, withTimeout } from '../../base/runtime/abort.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { Semaphore } from '../../base/runtime/semaphore.js';
import { withResolvers } from '../../base/runtime/with-resolvers.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import { Ballots, type BallotsParts } from './ballots.js';
import { Contest, type ContestParts, claimOfSet } from './contest.js';
import { type ClaimResult, Ownerships, type OwnershipsParts } from './ownerships.js';

export type ClaimsParts = BallotsParts & ContestParts & OwnershipsParts;

interface Call {
  readonly contest: Contest;
  /** `undefined` if the call fails. */
  readonly result: Promise<ClaimResult | undefined>;
}

export class Claims {
  /** The calls that run or wait. */
  size = 0;
  readonly ballots: Ballots;
  readonly ownerships: Ownerships;
  readonly #parts: ClaimsParts;
  readonly #turns = new Semaphore(limits.claimCalls, limits.claimCallsQueued, 'claims');
  // One call of an id runs at a time. Bounded by limits.claimCalls.
  readonly #running = new LazyMap<ContactId, Call>();

  constructor(parts: ClaimsParts) {
    this.#parts = parts;
    this.ballots = new Ballots(parts);
    this.ownerships = new Ownerships(parts);
  }

  /** Whether this node wants to keep its reservations of the id. */
  isClaiming(id: ContactId): boolean {
    return this.#running.get(id)?.contest.isClaiming === true;
  }

  /** @throws as `Disgover.claim`. */
  async claim(given: EncodedContact, options: ClaimOptions): Promise<ClaimResult> {
    if (this.#parts.arbitration.isSet(given)) throw claimOfSet(given.id);
    const { signal = new AbortScope() } = options;
    this.size++;
    let release = this.#turns.tryAcquire();
    try {
      release ??= await this.#turns.acquire(signal);
      return await this.#run(given, options, signal);
    } finally {
      release?.();
      this.size--;
    }
  }

  async #run(given: EncodedContact, options: ClaimOptions, signal: Abortable): Promise<ClaimResult> {
    const { deadAfterMs = limits.claimDeadMs, timeoutMs: ms = limits.lookupMs + deadAfterMs } = options;
    const { id } = given;
    const done = withResolvers<ClaimResult | undefined>();
    const call = { contest: new Contest(this.#parts, given, deadAfterMs), result: done.promise };
    const why = () => (this.#running.get(id) ?? call).contest.why;
    const reason = () => new DisgoverError('CLAIM_UNDECIDED', `${quote(id)} in ${ms} ms: ${why()}`);
    let result: ClaimResult | undefined;
    try {
      const limit = { timers: this.#parts.alarms, ms, signal, reason };
      const decision = await withTimeout(limit, (stop) => this.#decide(id, call, stop));
      if (decision instanceof EncodedContact) result = this.ownerships.resultOf(decision);
      else if ('isMine' in decision) result = decision;
      else result = await this.ownerships.take(given, options.ttlMs, decision, signal);
      return result;
    } finally {
      if (this.#running.get(id) === call) this.#running.delete(id);
      done.resolve(result);
    }
  }

  /** Takes the result of an earlier call for the id, or else runs the contest. */
  async #decide(id: ContactId, call: Call, stop: Abortable) {
    for (let earlier = this.#running.get(id); earlier !== undefined; earlier = this.#running.get(id)) {
      const result = await abortable(earlier.result, stop);
      if (result !== undefined && !(result.isMine && result.lost.aborted)) return result;
    }
    stop.throwIfAborted();
    this.#running.set(id, call);
    return call.contest.run(stop);
  }
}
