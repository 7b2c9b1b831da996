// From the first seed to a table, and on from there: asks the seeds, walks to ourselves so that our neighbours know us, and meets the
// other seeds too, so that two networks which one node was told of become one. Seeds that fail are asked again, joined or not.

import type { Fallback } from '../../base/contracts/bootstrap-source.js';
import type { Runtime } from '../../base/contracts/runtime.js';
import { asDisgoverError, type DisgoverError } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { type Abortable, abortable } from '../../base/runtime/abort.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import { randomFraction } from '../../base/runtime/random.js';
import { addressesOf } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { DialTarget } from '../../net/session/dial-policy.js';
import { backoffMs, MIN_BACKOFF_MS } from './backoff.js';
import type { JoinState } from './report.js';
import { fallbackOf, type KnownSeed, SeedList, type SeedOrigin } from './seed-list.js';

/** The answer of a seed: its id, and the nodes closest to us. */
export interface SeedAnswer {
  readonly id: ContactId | undefined;
  readonly named: readonly EncodedContact[];
}

export interface JoinParts {
  readonly runtime: Runtime;
  readonly alarms: Alarms;
  /** How many nodes the group begins with, this one included. Absent: however many there are. */
  readonly expected: number | undefined;
  /** Rejects when the seed does not answer. */
  readonly ask: (seed: DialTarget, fallback: Fallback | undefined) => Promise<SeedAnswer>;
  /** Walks towards our own key, from those that a seed has named. Does not reject. */
  readonly selfLookup: (named: readonly EncodedContact[]) => Promise<unknown>;
  readonly hasNodes: () => boolean;
  /** Whether the table has the seed's node. `id`: that of the node that has answered there, if any. */
  readonly isKnown: (seed: DialTarget, id: ContactId | undefined) => boolean;
  /** The node that has a session at the seed's address, even if it has refused the question. */
  readonly idAt?: (seed: DialTarget) => ContactId | undefined;
  /** Whether one of them is a neighbour of ours that we have not met. */
  readonly hasNewNeighbour: (named: readonly EncodedContact[]) => boolean;
  /** Sources of seeds that have said nothing yet, and whether all is well with those that have. */
  readonly sources: () => { readonly waitedFor: number; readonly areHealthy: boolean };
  readonly onState: (state: JoinState) => void;
  /** Another part of the network has been met. */
  readonly onMerged: () => void;
  readonly onSeedFailed: (seed: DialTarget, fault: DisgoverError) => void;
}

/**
 * A node with several seeds is probably one of many that start together. Each waits for a random part of this time, or with
 * `expect` of the time that a seed needs for all of them.
 */
const START_MS = 300;
const START_MS_PER_NODE = 120;
const MAX_START_MS = 12_000;
/** Once joined there is no hurry: the other seeds are met within this, so that a crowd does not meet them together. */
const SPREAD_MS = 10_000;
/** A seed that answered and has no place in our table is asked again after this, or up to twice as much. */
const REVISIT_MS = 900_000;

/** Codes of seeds that are there, and leave it to a control plane to let this node in. */
const NOT_YET_ADMITTED: ReadonlySet<string> = new Set(['GUEST', 'NOT_ADMITTED']);

export class Join {
  readonly #parts: JoinParts;
  readonly seeds = new SeedList(() => this.#isAnswered || this.#awaitsSources);
  /** Whether a seed has answered that is no fallback. */
  #isAnswered = false;
  #state: JoinState = 'joining';
  #round: ReturnType<typeof newRound> | undefined;
  #pendingSelfLookup: Promise<unknown> | undefined;
  #hasRunSelfLookup = false;
  #wasJoined = false;
  #changedAt: number;
  /** The seed that was asked last goes alone until then. */
  #headStartUntil = 0;
  #askAlarm: Alarm | undefined;
  #stateAlarm: Alarm | undefined;
  #lastFault: DisgoverError | undefined;
  #isStarted = false;
  #isClosed = false;

  constructor(parts: JoinParts) {
    this.#parts = parts;
    this.#changedAt = this.#now;
  }

  get state(): JoinState {
    return this.#state;
  }

  /** Why the last seed that failed did. */
  get lastFault(): DisgoverError | undefined {
    return this.#lastFault;
  }

  /** The seeds as `by` names them now. A node that has not joined asks new ones at once. */
  offer(by: SeedOrigin, targets: readonly DialTarget[]): void {
    if (this.#isClosed) return;
    const nextAt = this.#parts.hasNodes() ? this.#randomTimeWithin(SPREAD_MS) : this.#now;
    if (this.seeds.offer(by, targets, nextAt)) this.#changedAt = this.#now;
    this.#askDue();
  }

  /** Asks the seeds now, unless that is under way. Resolves when one has answered and home was walked to, or when none did. */
  async join(signal?: Abortable): Promise<void> {
    if (this.#isClosed) return;
    if (this.#round === undefined) {
      this.#round = newRound(this.#now + limits.handshakeMs);
      for (const seed of this.seeds.others) seed.nextAt = Math.min(seed.nextAt, this.#now);
      if (!this.#isStarted) this.#headStartUntil = this.#randomTimeWithin(this.#startMs);
      this.#isStarted = true;
      this.#askDue();
    }
    await abortable(this.#round?.over ?? Promise.resolve(), signal);
  }

  /** Asks all seeds beside each other, and waits for each. */
  async askAll(signal?: Abortable): Promise<void> {
    await abortable(Promise.all(this.seeds.others.map((seed) => this.#ask(seed))), signal);
  }

  /** What is known of sources has changed. */
  onSource(): void {
    this.#askDue();
  }

  /** A node has entered the routing table. */
  onNode(): void {
    this.#updateState();
  }

  /** A node has left the table. */
  onNodeGone(id: ContactId): void {
    if (this.#isClosed) return;
    const isAlone = !this.#parts.hasNodes();
    if (isAlone) this.#hasRunSelfLookup = false;
    // Full jitter, so that a thousand nodes that lost one seed do not come back together.
    const retryAt = MIN_BACKOFF_MS / 2 + this.#randomTimeWithin(MIN_BACKOFF_MS);
    for (const seed of this.seeds.others)
      if (isAlone || seed.id === id) seed.nextAt = Math.min(seed.nextAt, retryAt);
    this.#askDue();
  }

  close(): void {
    this.#isClosed = true;
    this.#askAlarm?.cancel();
    this.#stateAlarm?.cancel();
    this.#endRound();
  }

  get #now(): number {
    return this.#parts.runtime.now();
  }

  /** Whether a source may still name its first seeds in this round. */
  get #awaitsSources(): boolean {
    return this.#round !== undefined && this.#now < this.#round.until && this.#parts.sources().waitedFor > 0;
  }

  get #startMs(): number {
    const { expected } = this.#parts;
    if (expected !== undefined) return Math.min(expected * START_MS_PER_NODE, MAX_START_MS);
    return this.seeds.others.length > 1 ? START_MS : 0;
  }

  #randomTimeWithin(ms: number): number {
    return this.#now + randomFraction(this.#parts.runtime) * ms;
  }

  /** Asks the seeds that are due, each with a head start over the next. */
  #askDue(): void {
    this.#askAlarm?.cancel();
    for (;;) {
      const seed = this.#isClosed || !this.#isStarted ? undefined : this.seeds.next(this.#now);
      if (seed === undefined) break;
      const at = Math.max(seed.nextAt, this.#headStartUntil);
      if (at > this.#now) {
        this.#askAlarm = this.#parts.alarms.at(at, () => this.#askDue());
        break;
      }
      // One that no source names any more is for a node without peers.
      const isFormer = seed.namedBy.size === 0 && this.#parts.hasNodes();
      if (isFormer || this.#parts.isKnown(seed.target, seed.id)) {
        seed.nextAt = this.#randomTimeWithin(REVISIT_MS) + REVISIT_MS;
        continue;
      }
      this.#headStartUntil = this.#now + limits.dialHeadStartMs;
      void this.#ask(seed);
    }
    this.#updateState();
  }

  async #ask(seed: KnownSeed): Promise<void> {
    seed.isAsked = true;
    seed.triedAt = this.#now;
    const fallback = fallbackOf(seed);
    try {
      const { id, named } = await this.#parts.ask(this.#targetOf(seed, fallback), fallback);
      this.#isAnswered ||= fallback === undefined;
      seed.id = id;
      seed.fault = undefined;
      seed.failures = 0;
      await this.#selfLookup(named);
      seed.nextAt = this.#parts.hasNodes()
        ? this.#randomTimeWithin(REVISIT_MS) + REVISIT_MS
        : this.#retryAt(seed);
    } catch (error) {
      this.#failed(seed, asDisgoverError(error));
    }
    seed.isAsked = false;
    this.#round?.tried.add(seed);
    this.#headStartUntil = 0;
    this.#askDue();
  }

  /** A seed may have restarted with another key. It may also be a stranger, so its address alone is the last resort. */
  #targetOf({ target, fault }: KnownSeed, fallback: Fallback | undefined): DialTarget {
    const isReplaced = fault?.fault === 'ID_MISMATCH' && fallback === undefined;
    return isReplaced && this.seeds.others.every(({ failures }) => failures > 0)
      ? addressesOf(target)
      : target;
  }

  /** Once; and again where a seed turns out to know others than we have met. */
  async #selfLookup(named: readonly EncodedContact[]): Promise<void> {
    while (this.#pendingSelfLookup !== undefined) await this.#pendingSelfLookup;
    const isFirst = !this.#hasRunSelfLookup;
    if (this.#isClosed || !this.#parts.hasNodes() || !(isFirst || this.#parts.hasNewNeighbour(named))) return;
    this.#hasRunSelfLookup = true;
    if (isFirst) this.#spread();
    this.#pendingSelfLookup = this.#parts.selfLookup(named);
    await this.#pendingSelfLookup;
    this.#pendingSelfLookup = undefined;
    if (!isFirst) this.#parts.onMerged();
  }

  #failed(seed: KnownSeed, fault: DisgoverError): void {
    if (this.#isClosed) return;
    const isKnownFault = seed.fault?.code === fault.code && this.#state === 'joined';
    this.#lastFault = fault;
    seed.id = this.#parts.idAt?.(seed.target) ?? seed.id;
    this.#isAnswered ||= NOT_YET_ADMITTED.has(fault.fault) && fallbackOf(seed) === undefined;
    seed.fault = fault;
    seed.isSelf = fault.code === 'ERR_SELF_CONNECT';
    seed.nextAt = this.#retryAt(seed);
    if (!isKnownFault) this.#parts.onSeedFailed(seed.target, fault);
  }

  #retryAt(seed: KnownSeed): number {
    return this.#now + backoffMs(this.#parts.runtime, ++seed.failures);
  }

  /** Sets the state, and ends the round once it is decided. */
  #updateState(): void {
    if (this.#isClosed || !this.#isStarted) return;
    this.#stateAlarm?.cancel();
    if (this.#parts.hasNodes()) {
      // Our own seed has come into the table as it answered: home is walked to first.
      if (this.#pendingSelfLookup !== undefined && !this.#wasJoined) return;
      const asked = this.seeds.others.filter(({ isAsked }) => isAsked);
      const waitUntil = Math.max(0, ...asked.map(({ triedAt = 0 }) => triedAt + limits.dialHeadStartMs));
      if (!this.#hasRunSelfLookup && waitUntil > this.#now) return this.#updateStateAt(waitUntil);
      return this.#joined();
    }
    if (this.#round !== undefined) {
      if (this.#isUndecided(this.#round)) return;
      this.#endRound();
    }
    this.#set(this.#stateWithoutNodes());
  }

  /** A round waits once for each seed. The retries of many silent seeds overlap, and would keep it open. */
  #isUndecided({ until, tried }: ReturnType<typeof newRound>): boolean {
    const untried = this.seeds.others.filter((seed) => !tried.has(seed));
    if (untried.some(({ isAsked, nextAt }) => isAsked || nextAt <= this.#now)) return true;
    if (this.#parts.sources().waitedFor === 0 || until <= this.#now) return false;
    this.#updateStateAt(until);
    return true;
  }

  #joined(): void {
    if (this.#state !== 'joined') this.#spread();
    this.#wasJoined = true;
    this.#set('joined');
    this.#endRound();
  }

  /** There is no hurry any more with those that were not asked yet. */
  #spread(): void {
    for (const seed of this.seeds.others)
      if (seed.triedAt === undefined) seed.nextAt = this.#randomTimeWithin(SPREAD_MS);
  }

  /** `alone` without `expect` when no other node is named; with it, once as many nodes are named, and none of them answers. */
  #stateWithoutNodes(): JoinState {
    const { expected, sources } = this.#parts;
    const { others, otherNodes } = this.seeds;
    const { waitedFor, areHealthy } = sources();
    if (expected === undefined || this.#wasJoined)
      return otherNodes === 0 && waitedFor === 0 && areHealthy ? 'alone' : 'isolated';
    // A group of one that is asked for, without seeds, is there at once.
    const isOne = expected === 1 && otherNodes === 0;
    const stableAt = isOne ? this.#now : this.#changedAt + limits.seedsStableMs;
    if (otherNodes + 1 < expected) return 'joining';
    if (stableAt <= this.#now) return others.every(({ failures }) => failures > 0) ? 'alone' : 'joining';
    this.#updateStateAt(stableAt);
    return 'joining';
  }

  #updateStateAt(at: number): void {
    this.#stateAlarm = this.#parts.alarms.at(at, () => this.#askDue());
  }

  #endRound(): void {
    this.#round?.end();
    this.#round = undefined;
  }

  #set(state: JoinState): void {
    if (state === this.#state) return;
    this.#state = state;
    this.#parts.onState(state);
  }
}

function newRound(until: number) {
  let end = () => {};
  const over = new Promise<void>((resolve) => {
    end = resolve;
  });
  return { over, end, until, tried: new Set<KnownSeed>() };
}
