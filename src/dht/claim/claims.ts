// The calls of `claim`, which registers an id only if no living host has it:
//
//   Claims → Contest → Ballots → the holders' Reservations; after a win, Ownerships → Registrar

import type { ClaimOptions } from '../../base/call-options.js';
import { DisgoverError, quote } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { type Abortable, withTimeout } from '../../base/runtime/abort.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { Semaphore } from '../../base/runtime/semaphore.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import { SingleFlight } from '../lookup/single-flight.js';
import { Ballots, type BallotsParts } from './ballots.js';
import { Contest, type ContestParts, claimOfSet } from './contest.js';
import { type ClaimResult, Ownerships, type OwnershipsParts } from './ownerships.js';

export type ClaimsParts = BallotsParts & ContestParts & OwnershipsParts;

export class Claims {
  readonly ballots: Ballots;
  readonly ownerships: Ownerships;
  readonly #parts: ClaimsParts;
  readonly #calls = new SingleFlight<ClaimResult>();
  readonly #turns = new Semaphore(limits.claimCalls, limits.claimCallsQueued, 'claims');
  // Bounded by limits.claimCalls.
  readonly #contests = new LazyMap<ContactId, Contest>();

  constructor(parts: ClaimsParts) {
    this.#parts = parts;
    this.ballots = new Ballots(parts);
    this.ownerships = new Ownerships(parts);
  }

  get size(): number {
    return this.#calls.size;
  }

  /** Whether this node wants to keep its reservations of the id. */
  isClaiming(id: ContactId): boolean {
    return this.#contests.get(id)?.isClaiming === true;
  }

  /** Concurrent claims of one id share the first one. @throws as `Disgover.claim`. */
  claim(given: EncodedContact, options: ClaimOptions): Promise<ClaimResult> {
    if (this.#parts.arbitration.isSet(given)) throw claimOfSet(given.id);
    return this.#calls.join(given.id, options.signal, (signal) => this.#run(given, options, signal));
  }

  async #run(given: EncodedContact, options: ClaimOptions, signal: Abortable): Promise<ClaimResult> {
    const { deadAfterMs = limits.claimDeadMs, timeoutMs: ms = limits.lookupMs + deadAfterMs } = options;
    const { id } = given;
    const release = this.#turns.tryAcquire() ?? (await this.#turns.acquire(signal));
    const contest = new Contest(this.#parts, given, deadAfterMs);
    const reason = () => new DisgoverError('CLAIM_UNDECIDED', `${quote(id)} in ${ms} ms: ${contest.why}`);
    this.#contests.set(id, contest);
    try {
      const limit = { timers: this.#parts.alarms, ms, signal, reason };
      const decision = await withTimeout(limit, (stop) => contest.run(stop));
      if (decision instanceof EncodedContact) return this.ownerships.resultOf(decision);
      return await this.ownerships.take(given, options.ttlMs, decision, signal);
    } finally {
      if (this.#contests.get(id) === contest) this.#contests.delete(id);
      release();
    }
  }
}
