// Joins the network. The node asks a seed and then looks up its own key, so that its neighbours learn of it.
// Later it asks the other seeds too, which merges separate networks. Failed seeds are retried with backoff,
// also after the node has joined.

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

/** The id of a seed, and the nodes closest to us that it knows. */
export interface SeedAnswer {
  readonly id: ContactId | undefined;
  readonly named: readonly EncodedContact[];
}

export interface JoinParts {
  readonly runtime: Runtime;
  readonly alarms: Alarms;
  /** The initial size of the group, including this node. Absent: any size. */
  readonly expected: number | undefined;
  /** Rejects when the seed does not answer. */
  readonly ask: (seed: DialTarget, fallback: Fallback | undefined) => Promise<SeedAnswer>;
  /** Looks up our own key from a seed's nodes. Resolves to when others can find us. Does not reject. */
  readonly selfLookup: (named: readonly EncodedContact[]) => Promise<number | undefined>;
  readonly hasNodes: () => boolean;
  /** Whether the routing table has fewer than k nodes. */
  readonly hasFewNodes: () => boolean;
  readonly isDialOnly: () => boolean;
  /** Whether the routing table has the seed's node. `id` is set once the seed has answered. */
  readonly isKnown: (seed: DialTarget, id: ContactId | undefined) => boolean;
  /** The id of the peer with a session at the seed's address, even if it has refused our request. */
  readonly idAt?: (seed: DialTarget) => ContactId | undefined;
  /** Whether `named` has a node that would be among our k closest and is not in the routing table yet. */
  readonly hasNewNeighbour: (named: readonly EncodedContact[]) => boolean;
  /** How many sources have not reported yet, and whether all sources work. */
  readonly sources: () => { readonly waitedFor: number; readonly areHealthy: boolean };
  readonly onState: (state: JoinState) => void;
  /** Called after the node has discovered a separate part of the network. */
  readonly onMerged: () => void;
  readonly onSeedFailed: (seed: DialTarget, fault: DisgoverError) => void;
}

/**
 * A node with several seeds probably starts together with many others, so it waits up to START_MS at random.
 * A node that only dials does not wait. With the option `expect`, the window grows with the group.
 */
const START_MS = 300;
const START_MS_PER_NODE = 120;
const MAX_START_MS = 12_000;
/** After the join, the remaining seeds are asked at random times within this window, to spread the load. */
const SPREAD_MS = 10_000;
/** A seed that has answered but is not in the routing table is asked again after one to two such periods. */
const REVISIT_MS = 900_000;
/** The periods while we know few nodes: the seed may have been joining itself, and may know more by then. */
const RECHECKS_MS = [15_000, 60_000];

/** Alarms are too coarse for a shorter wait, and the lookup of another node takes as long. */
const MIN_WAIT_MS = 16;

/** Error codes of seeds that are alive, but wait for a control plane to admit this node. */
const NOT_YET_ADMITTED: ReadonlySet<string> = new Set(['GUEST', 'NOT_ADMITTED']);

export class Join {
  /** The most recent error of a seed. */
  lastFault: DisgoverError | undefined;
  readonly #parts: JoinParts;
  readonly seeds = new SeedList(() => this.#isAnswered || this.#awaitsSources);
  /** Whether a regular seed (not a fallback) has answered. */
  #isAnswered = false;
  #state: JoinState = 'joining';
  #round: ReturnType<typeof newRound> | undefined;
  #pendingSelfLookup: Promise<number | undefined> | undefined;
  /** From this time on, other nodes can find this one. */
  #findableAt = 0;
  #hasRunSelfLookup = false;
  #wasJoined = false;
  #changedAt: number;
  /** No seed is asked before this time. That gives the seed that was asked last a head start. */
  #headStartUntil = 0;
  #askAlarm: Alarm | undefined;
  #stateAlarm: Alarm | undefined;
  #isStarted = false;
  #isClosed = false;

  constructor(parts: JoinParts) {
    this.#parts = parts;
    this.#changedAt = this.#now;
  }

  get state(): JoinState {
    return this.#state;
  }

  /** Replaces the seeds from one origin. A node that has not joined asks new seeds at once. */
  offer(by: SeedOrigin, targets: readonly DialTarget[]): void {
    if (this.#isClosed) return;
    const nextAt = this.#parts.hasNodes() ? this.#randomTimeWithin(SPREAD_MS) : this.#now;
    if (this.seeds.offer(by, targets, nextAt)) this.#changedAt = this.#now;
    this.#askDue();
  }

  /** Starts or joins a round of asking the seeds. Resolves after the self-lookup, or when all have failed. */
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

  /** Ends the random wait before the first request. Resolves when the first join has ended. */
  async hurry(): Promise<void> {
    if (this.#round === undefined || this.#wasJoined) return;
    if (this.seeds.others.every(isUntried)) this.#headStartUntil = 0;
    this.#askDue();
    await this.#round?.over;
  }

  /** Asks all seeds in parallel and waits for all of them. */
  async askAll(signal?: Abortable): Promise<void> {
    await abortable(Promise.all(this.seeds.others.map((seed) => this.#ask(seed))), signal);
  }

  /** Called when a source fails. */
  onSource(): void {
    this.#askDue();
  }

  /** Called when a node enters the routing table. */
  onNode(): void {
    this.#updateState();
  }

  /** Called when a node leaves the routing table. */
  onNodeGone(id: ContactId): void {
    if (this.#isClosed) return;
    const isAlone = !this.#parts.hasNodes();
    if (isAlone) this.#hasRunSelfLookup = false;
    // The jitter keeps nodes that have lost the same seed from retrying together.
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

  /** Whether this round still waits for the first seeds of a source. */
  get #awaitsSources(): boolean {
    return this.#round !== undefined && this.#now < this.#round.until && this.#parts.sources().waitedFor > 0;
  }

  get #startMs(): number {
    const { expected, isDialOnly } = this.#parts;
    if (expected !== undefined) return Math.min(expected * START_MS_PER_NODE, MAX_START_MS);
    return this.seeds.others.length > 1 && !isDialOnly() ? START_MS : 0;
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
      // A seed that its source has dropped is asked only while this node has no peers.
      const isFormer = seed.namedBy.size === 0 && this.#parts.hasNodes();
      const isKnown = this.#recheckMs(seed) === undefined && this.#parts.isKnown(seed.target, seed.id);
      if (isFormer || isKnown) {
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
      // A seed that knows no other node may have just restarted. The next seed may know the network.
      if (named.length > 0 || !this.seeds.others.some(isUntried)) await this.#selfLookup(named);
      seed.answers++;
      seed.nextAt = this.#parts.hasNodes() ? this.#revisitAt(seed) : this.#retryAt(seed);
    } catch (error) {
      this.#failed(seed, asDisgoverError(error));
    }
    seed.isAsked = false;
    this.#round?.tried.add(seed);
    this.#headStartUntil = 0;
    this.#askDue();
  }

  /** What to dial. Once all seeds have failed, a seed that answered with another id is dialled without id. */
  #targetOf({ target, fault }: KnownSeed, fallback: Fallback | undefined): DialTarget {
    const isReplaced = fault?.fault === 'ID_MISMATCH' && fallback === undefined;
    return isReplaced && this.seeds.others.every(({ failures }) => failures > 0)
      ? addressesOf(target)
      : target;
  }

  /** Looks up our own key after the first answer of a seed, and whenever a seed returns new neighbours. */
  async #selfLookup(named: readonly EncodedContact[]): Promise<void> {
    while (this.#pendingSelfLookup !== undefined) await this.#pendingSelfLookup;
    const isFirst = !this.#hasRunSelfLookup;
    if (this.#isClosed || !this.#parts.hasNodes() || !(isFirst || this.#parts.hasNewNeighbour(named))) return;
    this.#hasRunSelfLookup = true;
    if (isFirst) this.#spread();
    this.#pendingSelfLookup = this.#parts.selfLookup(named);
    this.#findableAt = (await this.#pendingSelfLookup) ?? 0;
    this.#pendingSelfLookup = undefined;
    if (!isFirst) this.#parts.onMerged();
  }

  #failed(seed: KnownSeed, fault: DisgoverError): void {
    if (this.#isClosed) return;
    const isKnownFault = seed.fault?.code === fault.code && this.#state === 'joined';
    this.lastFault = fault;
    seed.id = this.#parts.idAt?.(seed.target) ?? seed.id;
    this.#isAnswered ||= NOT_YET_ADMITTED.has(fault.fault) && fallbackOf(seed) === undefined;
    seed.fault = fault;
    seed.isSelf = fault.code === 'ERR_SELF_CONNECT';
    seed.nextAt = this.#retryAt(seed);
    if (!isKnownFault) this.#parts.onSeedFailed(seed.target, fault);
  }

  /** `undefined` unless the seed has answered and is to be asked again soon. */
  #recheckMs({ answers }: KnownSeed): number | undefined {
    return this.#parts.hasFewNodes() ? RECHECKS_MS[answers - 1] : undefined;
  }

  #revisitAt(seed: KnownSeed): number {
    const ms = this.#recheckMs(seed) ?? REVISIT_MS;
    return this.#randomTimeWithin(ms) + ms;
  }

  #retryAt(seed: KnownSeed): number {
    return this.#now + backoffMs(this.#parts.runtime, ++seed.failures);
  }

  /** Updates the join state. Ends the round once the node has joined or has nothing left to wait for. */
  #updateState(): void {
    if (this.#isClosed || !this.#isStarted) return;
    this.#stateAlarm?.cancel();
    if (this.#parts.hasNodes()) return this.#updateStateWithNodes();
    if (this.#round !== undefined) {
      if (this.#isUndecided(this.#round)) return;
      this.#endRound();
    }
    this.#set(this.#stateWithoutNodes());
  }

  /** A seed enters the table as soon as it answers, but the first join lasts until others can find us. */
  #updateStateWithNodes(): void {
    if (!this.#wasJoined) {
      if (this.#pendingSelfLookup !== undefined) return;
      if (this.#findableAt > this.#now + MIN_WAIT_MS) return this.#updateStateAt(this.#findableAt);
    }
    const asked = this.seeds.others.filter(({ isAsked }) => isAsked);
    if (this.#hasRunSelfLookup || (asked.length === 0 && this.#round === undefined)) return this.#joined();
    // A seed's answer starts the self-lookup. If the seeds are slow, it starts from the nodes that we have.
    const at = Math.max(this.#now, ...asked.map(({ triedAt = 0 }) => triedAt + limits.dialHeadStartMs));
    this.#stateAlarm = this.#parts.alarms.at(at, () => this.#selfLookup([]).then(() => this.#askDue()));
  }

  /**
   * Whether the round still waits for the first update of a source, or for the first attempt at a seed.
   * Retries do not count: those of silent seeds overlap, and would keep the round open for ever.
   */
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

  /** Gives each seed that was never asked a random due time within the next SPREAD_MS. */
  #spread(): void {
    for (const seed of this.seeds.others)
      if (isUntried(seed)) seed.nextAt = this.#randomTimeWithin(SPREAD_MS);
  }

  /**
   * Without `expect`, a node is `alone` if there are no other seeds. With `expect`, it is `alone` once the
   * seed list is long enough and stable, and every seed has failed.
   */
  #stateWithoutNodes(): JoinState {
    const { expected, sources } = this.#parts;
    const { others, otherNodes } = this.seeds;
    const { waitedFor, areHealthy } = sources();
    if (expected === undefined || this.#wasJoined)
      return otherNodes === 0 && waitedFor === 0 && areHealthy ? 'alone' : 'isolated';
    // A node that expects only itself and has no seeds need not wait for a stable list.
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

function isUntried({ triedAt }: KnownSeed): boolean {
  return triedAt === undefined;
}

function newRound(until: number) {
  let end = () => {};
  const over = new Promise<void>((resolve) => {
    end = resolve;
  });
  return { over, end, until, tried: new Set<KnownSeed>() };
}
