// Asks the seeds: one to join the network, the others to merge separate networks, and all again from time to
// time, because a seed that has restarted knows nobody. join-status.ts computes the state.

import type { Fallback } from '../../base/contracts/bootstrap-source.js';
import type { Runtime } from '../../base/contracts/runtime.js';
import { asDisgoverError, type DisgoverError } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { type Abortable, abortable } from '../../base/runtime/abort.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import { jittered, randomFraction } from '../../base/runtime/random.js';
import { type Resolvers, withResolvers } from '../../base/runtime/with-resolvers.js';
import { addressesOf } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { DialTarget } from '../../net/session/dial-policy.js';
import type { JoinState } from '../join-report.js';
import { backoffMs, MAX_BACKOFF_MS, MIN_BACKOFF_MS } from './backoff.js';
import { type JoinFacts, joinStatus, type Round } from './join-status.js';
import { fallbackOf, type KnownSeed, SeedList, type SeedOrigin } from './seed-list.js';
import type { SelfLookup } from './self-lookup.js';

/** The id of a seed, and the nodes closest to us that it knows. */
export interface SeedAnswer {
  readonly id: ContactId | undefined;
  readonly named: readonly EncodedContact[];
}

export interface JoinDeps {
  readonly runtime: Runtime;
  readonly alarms: Alarms;
  /** The initial size of the group, including this node. Absent: any size. */
  readonly expected: number | undefined;
  /**
   * Sends a request to a seed, and rejects if that fails. `isWatch`: this is a periodic check of a seed that
   * responded last time.
   */
  readonly ask: (seed: DialTarget, fallback: Fallback | undefined, isWatch: boolean) => Promise<SeedAnswer>;
  readonly selfLookup: Pick<SelfLookup, 'isRequested' | 'findableAt' | 'request' | 'onSeed' | 'onAlone'>;
  readonly networkSize: () => number;
  readonly hasNodes: () => boolean;
  /** Whether the routing table has fewer than k nodes. */
  readonly hasFewNodes: () => boolean;
  readonly isClientOnly: () => boolean;
  /** Whether the routing table has the seed's node. `id` is set once the seed has answered. */
  readonly isKnown: (seed: DialTarget, id: ContactId | undefined) => boolean;
  /** The id of the peer with a session at the seed's address, even if it has refused our request. */
  readonly idAt?: (seed: DialTarget) => ContactId | undefined;
  /** How many sources have not reported yet, and whether all sources work. */
  readonly sources: () => JoinFacts['sources'];
  readonly onState: (state: JoinState) => void;
  readonly onSeedFailed: (seed: DialTarget, fault: DisgoverError) => void;
}

/**
 * A node with several seeds probably starts together with many others, so it delays its first request by a
 * random time of up to START_MS. A client-only node does not wait.
 */
const START_MS = 300;
/** With the option `expect`, the longest delay of the first request is this much per expected node. */
const START_MS_PER_NODE = 120;
const MAX_START_MS = 12_000;
/** After the join, the remaining seeds are asked at random times within this window, to spread the load. */
const SPREAD_MS = 10_000;
/**
 * The interval at which a working seed is polled, in case it has restarted. The interval grows with the
 * group, so that a seed gets about 5 requests a second at most.
 */
const WATCH_MS = 10_000;
const WATCH_MS_PER_NODE = 200;
/** With more seeds than this, the interval for polling each seed grows in proportion to their number. */
const WATCHED_SEEDS = 4;
/** The longest backoff for a seed that may be restarting or cut off. */
const RETRY_MS = 15_000;
/** A seed that is not polled regularly is asked again after this time, unless it is in the routing table. */
const REVISIT_MS = 1_200_000;
/** There can be very many client-only nodes, so each polls a seed only this many times, while it knows few nodes. */
const DIAL_ONLY_WATCHES = 6;

const NEVER = Number.POSITIVE_INFINITY;

/** Error codes of seeds that are alive, but wait for a control plane to admit this node. */
const NOT_YET_ADMITTED: ReadonlySet<string> = new Set(['GUEST', 'NOT_ADMITTED']);

export class Join {
  /** The most recent error of a seed. */
  lastFault: DisgoverError | undefined;
  wasJoined = false;
  readonly #deps: JoinDeps;
  readonly seeds = new SeedList(() => this.#hasRegularSeedAnswered || this.#awaitsSources);
  /** Whether a regular seed (not a fallback) has answered. */
  #hasRegularSeedAnswered = false;
  #state: JoinState = 'joining';
  #round: (Round & Resolvers<void> & { readonly tried: Set<KnownSeed> }) | undefined;
  /** No seed is asked before this time. That gives the seed that was asked last a head start. */
  #headStartUntil = 0;
  #alarm: Alarm | undefined;
  #isStarted = false;
  #isClosed = false;

  constructor(deps: JoinDeps) {
    this.#deps = deps;
    this.seeds.changedAt = this.#now;
  }

  get state(): JoinState {
    return this.#state;
  }

  /** Replaces the seeds from one origin. A node that has not joined asks new seeds at once. */
  setSeeds(by: SeedOrigin, targets: readonly DialTarget[]): void {
    if (this.#isClosed) return;
    const nextAt = this.#deps.hasNodes() ? this.#randomTimeWithin(SPREAD_MS) : this.#now;
    if (this.seeds.setSeeds(by, targets, nextAt)) this.seeds.changedAt = this.#now;
    this.update();
  }

  /**
   * Starts a round of asking the seeds, unless one is running. Resolves when this node has looked up its own
   * key, or when all seeds have failed.
   */
  async join(signal?: Abortable): Promise<void> {
    if (this.#isClosed) return;
    if (this.#round === undefined) {
      this.#round = { until: this.#now + limits.handshakeMs, tried: new Set(), ...withResolvers() };
      for (const seed of this.seeds.askable) seed.nextAt = Math.min(seed.nextAt, this.#now);
      if (!this.#isStarted) this.#headStartUntil = this.#randomTimeWithin(this.#maxStartDelayMs);
      this.#isStarted = true;
      this.update();
    }
    await abortable(this.#round?.promise ?? Promise.resolve(), signal);
  }

  /** Ends the random wait before the first request. Resolves when the first join has ended. */
  async joinNow(): Promise<void> {
    if (this.#round === undefined || this.wasJoined) return;
    if (this.seeds.askable.every(isUntried)) this.#headStartUntil = 0;
    this.update();
    await this.#round?.promise;
  }

  /** Asks all seeds in parallel and waits for all of them. */
  async askAllSeeds(signal?: Abortable): Promise<void> {
    await abortable(Promise.all(this.seeds.askable.map((seed) => this.#ask(seed))), signal);
  }

  /** Whether the first join still waits for a seed's response. */
  get awaitsSeed(): boolean {
    return (
      this.#round !== undefined && !this.wasJoined && this.seeds.all.every(({ answers }) => answers === 0)
    );
  }

  /**
   * Asks the seeds whose `nextAt` has passed, and recomputes the join state. Called whenever the seeds, the
   * sources or the routing table change.
   */
  update(): void {
    if (this.#isClosed || !this.#isStarted) return;
    const { expected, hasNodes, hasFewNodes, sources, selfLookup, alarms, onState } = this.#deps;
    const askAt = this.#askDue();
    const { state, wakeAt = NEVER } = joinStatus({
      now: this.#now,
      seeds: this.seeds,
      round: this.#round,
      wasJoined: this.wasJoined,
      expected,
      hasNodes: hasNodes(),
      hasFewNodes: hasFewNodes(),
      sources: sources(),
      selfLookup,
    });
    const at = Math.min(askAt, wakeAt, this.#selfLookupAt);
    this.#alarm?.cancel();
    if (at < NEVER) this.#alarm = alarms.at(at, () => this.#wake());
    if (state === undefined) return;
    this.#endRound();
    if (state === this.#state) return;
    this.#state = state;
    this.wasJoined ||= state === 'joined';
    if (state === 'joined') this.#spreadUntriedSeeds();
    onState(state);
  }

  /**
   * Called when a node leaves the routing table. If it was a seed, asks it again soon. If the table is now
   * empty, asks all seeds again soon.
   */
  onNodeGone(id: ContactId): void {
    if (this.#isClosed) return;
    const isAlone = !this.#deps.hasNodes();
    if (isAlone) this.#deps.selfLookup.onAlone();
    // The jitter keeps nodes that have lost the same seed from retrying together.
    const retryAt = MIN_BACKOFF_MS / 2 + this.#randomTimeWithin(MIN_BACKOFF_MS);
    for (const seed of this.seeds.askable)
      if (isAlone || seed.id === id) seed.nextAt = Math.min(seed.nextAt, retryAt);
    this.update();
  }

  close(): void {
    this.#isClosed = true;
    this.#alarm?.cancel();
    this.#endRound();
  }

  get #now(): number {
    return this.#deps.runtime.now();
  }

  /** Whether this round still waits for the first seeds of a source. */
  get #awaitsSources(): boolean {
    return (
      this.#round !== undefined && this.#now < this.#round.until && this.#deps.sources().pendingCount > 0
    );
  }

  /** The upper limit of the random delay before the first request to a seed. */
  get #maxStartDelayMs(): number {
    const { expected, isClientOnly } = this.#deps;
    if (expected !== undefined) return Math.min(expected * START_MS_PER_NODE, MAX_START_MS);
    return this.seeds.askable.length > 1 && !isClientOnly() ? START_MS : 0;
  }

  #randomTimeWithin(ms: number): number {
    return this.#now + randomFraction(this.#deps.runtime) * ms;
  }

  /**
   * When to look up our own key without waiting any longer for a seed. Normally a seed's response starts that
   * lookup. If the seeds are slow, it starts from the nodes that are already in the routing table.
   */
  get #selfLookupAt(): number {
    if (this.#deps.selfLookup.isRequested || !this.#deps.hasNodes()) return NEVER;
    const asked = this.seeds.askable.filter(({ isAsked }) => isAsked);
    return Math.max(this.#now, ...asked.map(({ triedAt = 0 }) => triedAt + limits.dialHeadStartMs));
  }

  /** Runs when the alarm fires. Starts the lookup of our own key if we have waited long enough for the seeds. */
  #wake(): void {
    if (this.#selfLookupAt <= this.#now) void this.#deps.selfLookup.request().then(() => this.update());
    this.update();
  }

  /**
   * Asks the seeds whose `nextAt` has passed, each with a head start over the next. Returns the time at which
   * to ask another seed.
   */
  #askDue(): number {
    for (let seed = this.seeds.next(this.#now); seed !== undefined; seed = this.seeds.next(this.#now)) {
      const at = Math.max(seed.nextAt, this.#headStartUntil);
      if (at > this.#now) return at;
      // A seed that its source has dropped is asked only while this node has no peers.
      const isDropped = seed.namedBy.size === 0 && this.#deps.hasNodes();
      const isWatched = seed.answers > 0 && this.#isWatched(seed);
      const canSkip = isDropped || (!isWatched && this.#deps.isKnown(seed.target, seed.id));
      if (canSkip) this.#countAnswerAndReschedule(seed);
      else {
        this.#headStartUntil = this.#now + limits.dialHeadStartMs;
        void this.#ask(seed, isWatched && seed.failures === 0);
      }
    }
    return NEVER;
  }

  /**
   * Asks one seed, records the outcome, and schedules the seed's next request. The nodes in its reply go to
   * `selfLookup`. `isWatch`: this is a periodic check of a seed that responded last time.
   */
  async #ask(seed: KnownSeed, isWatch = false): Promise<void> {
    seed.isAsked = true;
    seed.triedAt = this.#now;
    const fallback = fallbackOf(seed);
    // Another node may now be at the seed's address. If all seeds have failed, dial the bare address as a
    // last resort, and accept any id.
    const isReplaced = seed.fault?.fault === 'ID_MISMATCH' && fallback === undefined;
    const acceptsAnyId = isReplaced && this.seeds.askable.every(({ failures }) => failures > 0);
    const target = acceptsAnyId ? addressesOf(seed.target) : seed.target;
    try {
      const { id, named } = await this.#deps.ask(target, fallback, isWatch);
      this.#hasRegularSeedAnswered ||= fallback === undefined;
      if (acceptsAnyId) seed.target = target;
      const wasCutOff = seed.answers === 0 && seed.failures > 0;
      seed.id = id;
      seed.fault = undefined;
      seed.failures = 0;
      seed.hasNamed ||= named.length > 0;
      this.#countAnswerAndReschedule(seed);
      // This reply is enough to start our first self-lookup, so the remaining seeds can be asked later.
      if (named.length > 0 && !this.#deps.selfLookup.isRequested) this.#spreadUntriedSeeds();
      if (!this.#isClosed) await this.#deps.selfLookup.onSeed(named, !isWatch, wasCutOff);
      // If the table is empty although the seed has responded, retry as after a failure.
      if (!this.#deps.hasNodes()) seed.nextAt = this.#advanceBackoff(seed);
    } catch (error) {
      this.#failed(seed, asDisgoverError(error));
    }
    seed.isAsked = false;
    this.#round?.tried.add(seed);
    this.#headStartUntil = 0;
    this.update();
  }

  /** Records the seed's error and schedules a retry. While joined, a repeated error is not reported again. */
  #failed(seed: KnownSeed, fault: DisgoverError): void {
    if (this.#isClosed) return;
    const isRepeatedFault = seed.fault?.code === fault.code && this.#state === 'joined';
    seed.id = this.#deps.idAt?.(seed.target) ?? seed.id;
    // A regular seed that has not admitted us yet is still alive, so the fallback seeds are not needed.
    this.#hasRegularSeedAnswered ||= NOT_YET_ADMITTED.has(fault.fault) && fallbackOf(seed) === undefined;
    seed.fault = fault;
    seed.isSelf = fault.code === 'ERR_SELF_CONNECT';
    // A shared list of seeds includes this node. The failure of any other seed tells the user more.
    if (!seed.isSelf || this.lastFault === undefined) this.lastFault = fault;
    seed.nextAt = this.#advanceBackoff(seed);
    if (!isRepeatedFault) this.#deps.onSeedFailed(seed.target, fault);
  }

  #countAnswerAndReschedule(seed: KnownSeed): void {
    seed.answers++;
    const ms = this.#isWatched(seed) ? this.#watchMs : REVISIT_MS;
    seed.nextAt = this.#now + jittered(this.#deps.runtime, ms, 0.25);
  }

  /** Whether the seed is polled regularly, in case it restarts and no longer knows any node. */
  #isWatched(seed: KnownSeed): boolean {
    const { isClientOnly, hasFewNodes } = this.#deps;
    if (seed.namedBy.size === 0 || fallbackOf(seed) !== undefined) return false;
    return !isClientOnly() || (hasFewNodes() && seed.answers <= DIAL_ONLY_WATCHES);
  }

  /** The interval for polling a working seed. It grows with the network and with the number of seeds. */
  get #watchMs(): number {
    const ms = Math.max(WATCH_MS, this.#deps.networkSize() * WATCH_MS_PER_NODE);
    return ms * Math.max(1, this.seeds.askable.length / WATCHED_SEEDS);
  }

  /** Counts a failure of the seed, and returns the time of the next attempt. */
  #advanceBackoff(seed: KnownSeed): number {
    const { runtime, hasNodes } = this.#deps;
    const maxMs = NOT_YET_ADMITTED.has(seed.fault?.fault ?? '') ? MAX_BACKOFF_MS : RETRY_MS;
    // In a large group, many nodes retry the same seed, so each of them waits longer.
    const scale = hasNodes() ? this.#watchMs / WATCH_MS : 1;
    return this.#now + scale * backoffMs(runtime, ++seed.failures, maxMs);
  }

  /** Gives each seed that was never asked a random due time within the next SPREAD_MS. */
  #spreadUntriedSeeds(): void {
    for (const seed of this.seeds.askable)
      if (isUntried(seed)) seed.nextAt = this.#randomTimeWithin(SPREAD_MS);
  }

  #endRound(): void {
    this.#round?.resolve();
    this.#round = undefined;
  }
}

function isUntried({ triedAt }: KnownSeed): boolean {
  return triedAt === undefined;
}
