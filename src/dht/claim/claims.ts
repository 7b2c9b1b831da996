// `claim` registers an id only if no living host has it. This file has the rounds of one call: a find if the
// holders have a copy, then a ballot. `ownerships.ts` has what follows a win.

import type { ClaimOptions } from '../../base/call-options.js';
import type { Contact } from '../../base/contracts/contact.js';
import { DisgoverError, quote } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { type Abortable, abortable, withTimeout } from '../../base/runtime/abort.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { jittered } from '../../base/runtime/random.js';
import { Semaphore } from '../../base/runtime/semaphore.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Extensions } from '../../net/extensions.js';
import type { Arbitration } from '../contacts/arbitrate.js';
import type { Copy } from '../contacts/copy.js';
import type { Finder } from '../lookup/find.js';
import { SingleFlight } from '../lookup/single-flight.js';
import type { OutOfReach } from '../relay/out-of-reach.js';
import { Ballots, type BallotsParts, type Outcome } from './ballots.js';
import { Ownerships, type OwnershipsParts } from './ownerships.js';
import { RESERVED_MS } from './reservations.js';

export interface ClaimResult<Owner extends Contact = Contact> {
  /** Whether this node hosts the id. */
  readonly isMine: boolean;
  /** The contact of the owner. */
  readonly contact: Owner;
  /** Aborts when this node no longer owns the id. It has already aborted if `isMine` is false. */
  readonly lost: AbortSignal;
}

export interface ClaimsParts extends BallotsParts, Omit<OwnershipsParts, keyof BallotsParts> {
  readonly arbitration: Pick<Arbitration, 'isSet'>;
  readonly extensions: Pick<Extensions, 'find'>;
  readonly finder: Pick<Finder, 'valueOf'>;
  readonly outOfReach: Pick<OutOfReach, 'isDivided' | 'hasNodes'>;
}

/** The latest copy that a claim has met, and since when its host has not answered. */
interface Rival {
  stamp: number;
  since: number;
}

/** The pause between two looks at a silent host, and after a round without an outcome. */
const PAUSE_MS = 500;
/** A find waits at least this long for a host, so the one that decides may start that much earlier. */
const SILENT_MS = 2 * limits.requestFloorMs;
/** The failures of a round that the next one may not have. */
const PASSING = /^ERR_(NO_NODES|LOOKUP_TIMEOUT|BUSY)$/;

export class Claims {
  readonly ownerships: Ownerships;
  readonly #parts: ClaimsParts;
  readonly #ballots: Ballots;
  readonly #calls = new SingleFlight<ClaimResult>();
  readonly #turns = new Semaphore(limits.claimCalls, limits.claimCallsQueued, 'claims');
  // The ids whose reservations this node wants to keep, each with the signal of its call. Bounded by `#turns`.
  readonly #claiming = new LazyMap<ContactId, Abortable>();

  constructor(parts: ClaimsParts) {
    this.#parts = parts;
    this.#ballots = new Ballots(parts);
    this.ownerships = new Ownerships(parts);
  }

  get size(): number {
    return this.#calls.size;
  }

  isClaiming(id: ContactId): boolean {
    return this.#claiming.has(id);
  }

  /** Concurrent claims of one id share the first one. @throws as `Disgover.claim`. */
  claim(given: EncodedContact, options: ClaimOptions): Promise<ClaimResult> {
    if (this.#parts.arbitration.isSet(given)) throw ofSet(given.id);
    const {
      deadAfterMs = limits.claimDeadMs,
      timeoutMs: ms = limits.lookupMs + deadAfterMs,
      ttlMs,
    } = options;
    return this.#calls.join(given.id, options.signal, async (signal) => {
      const release = this.#turns.tryAcquire() ?? (await this.#turns.acquire(signal));
      const state = { why: 'other hosts claim it, too' };
      const reason = () =>
        new DisgoverError('CLAIM_UNDECIDED', `${quote(given.id)} in ${ms} ms: ${state.why}`);
      const limit = { timers: this.#parts.alarms, ms, signal, reason };
      try {
        const decided = await withTimeout(limit, (stop) =>
          this.#decide(given, deadAfterMs, state, stop, signal),
        );
        if (decided instanceof EncodedContact) return this.ownerships.resultOf(decided);
        return await this.ownerships.take(given, ttlMs, decided, signal);
      } finally {
        if (this.#claiming.get(given.id) === signal) this.#claiming.delete(given.id);
        release();
      }
    });
  }

  /** Resolves to the contact of the living owner, or to the win. */
  async #decide(
    given: EncodedContact,
    deadAfterMs: number,
    state: { why: string },
    signal: Abortable,
    call: Abortable,
  ) {
    const { options, alarms, extensions, outOfReach } = this.#parts;
    const { runtime } = options;
    const { id } = given;
    const pause = (ms: number) => abortable(alarms.sleep(ms), signal);
    const rival: Rival = { stamp: 0, since: runtime.now() };
    const meet = (stamp: number) =>
      stamp > rival.stamp && Object.assign(rival, { stamp, since: runtime.now() });
    // The holders of other transports do not vote, so only a find meets their copies.
    const isDivided = outOfReach.isDivided || (await outOfReach.hasNodes());
    for (let splits = 0, failures = 0; ; signal.throwIfAborted()) {
      try {
        const askedAt = runtime.now();
        const listed = extensions.find(id);
        const value =
          rival.stamp > 0 || splits > 2 || isDivided || listed
            ? await this.#find(id, rival, failures, signal)
            : undefined;
        if (value !== undefined && value.silence !== 'all') return value.contact;
        if (value ?? listed) meet(value?.stamp || 1);
        const deadAt = rival.since + deadAfterMs;
        const isDead = askedAt >= deadAt - SILENT_MS && runtime.now() >= deadAt;
        // Only the cluster knows this host.
        if (isDead && listed && !value) return listed;
        if (isDead && value) this.ownerships.checkKey(given, value.contact);

        const startedAt = runtime.now();
        const mustWait = !isDead && (value ?? listed) !== undefined;
        if (!mustWait) this.#claiming.set(id, call);
        const deadStamp = isDead ? rival.stamp : 0;
        const { verdict, stamp, voters } = mustWait ? TAKEN : await this.#ballots.run(id, deadStamp, signal);
        const tookMs = runtime.now() - startedAt;
        // After a pause of this process, the holders may have given its reservations away.
        if (verdict === 'granted' && tookMs < RESERVED_MS) return { deadStamp, voters };
        if (verdict !== 'retry') this.#claiming.delete(id);
        if (verdict === 'abstains') state.why = 'most holders are silent, full, or of an earlier release';
        if (verdict === 'retry' || verdict === 'yield') {
          // The other claimant needs one round to free our reservations, and one to take them.
          const rounds = verdict === 'yield' ? 4 * 2 ** splits : 2 ** (splits / 4);
          splits++;
          await pause(jittered(runtime, Math.min(rounds * Math.max(tookMs, 2), 3 * PAUSE_MS), 0.25));
        } else if (verdict === 'abstains') await pause(PAUSE_MS);
        else if (verdict === 'taken' && !meet(stamp)) {
          // The find that decides starts on time, so no other may still run then.
          const leftMs = deadAt - runtime.now() - (runtime.now() < deadAt - SILENT_MS ? SILENT_MS : 0);
          await pause(leftMs > PAUSE_MS + this.#findMs(0) || leftMs <= 0 ? PAUSE_MS : leftMs);
        }
      } catch (error) {
        this.#claiming.delete(id);
        if (signal.aborted || !(error instanceof DisgoverError && PASSING.test(error.code))) throw error;
        state.why = error.message;
        failures++;
        await pause(PAUSE_MS);
      }
    }
  }

  /** The value of the id. Its host lives if it answers now, or has answered late since we met its copy. */
  async #find(
    id: ContactId,
    { since }: Rival,
    failures: number,
    signal: Abortable,
  ): Promise<Copy | undefined> {
    const { finder, options, arbitration } = this.#parts;
    const waitedMs = Math.floor(options.runtime.now() - since);
    // With `agree`, several holders wait for a silent host at once, and not one after the other.
    const find = (maxAgeMs: number) =>
      finder.valueOf(id, { fresh: true, agree: 2, maxAgeMs, timeoutMs: this.#findMs(failures), signal });
    const values = await Promise.all((waitedMs < 2 * PAUSE_MS ? [0] : [0, waitedMs]).map(find));
    const value = values.find((one) => one !== undefined && one.silence !== 'all') ?? values[0];
    if (value !== undefined && (value.isMerge || arbitration.isSet(value.contact))) throw ofSet(id);
    return value;
  }

  /** A dead owner may be a holder, too. A find without a deadline of its own would wait long for it. */
  #findMs(failures: number): number {
    return 6 * this.#parts.roundTrip.deadlineMs * (1 + failures);
  }
}

const TAKEN: Outcome = { verdict: 'taken', stamp: 0 };

function ofSet(id: ContactId): DisgoverError {
  return new DisgoverError('CLAIM_OF_SET', `${quote(id)} is a set, which has no single owner: use register`);
}
