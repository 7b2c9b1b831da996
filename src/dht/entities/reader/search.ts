// Collects the responses about an id: first this node's replicas, then those of a lookup. `verdict.ts` judges
// them. `sides.ts` has what a network with several transports adds.

import { DisgoverError } from '../../../base/errors.ts';
import { bytesOfContactId, type ContactId } from '../../../base/id/contact-id.ts';
import { type Key, keyOf } from '../../../base/id/key.ts';
import { mark } from '../../../base/mark.ts';
import type { Abortable } from '../../../base/runtime/abort.ts';
import { abortable, withTimeout } from '../../../base/runtime/abort.ts';
import type { Alarms } from '../../../base/runtime/alarms.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import type { Freshness, Nodes, Unsure } from '../../../base/wire/messages.ts';
import type { RoundTrip } from '../../../net/session/round-trip.ts';
import type { Session } from '../../../net/session/session.ts';
import type { Bridges } from '../../kademlia/bridges/bridges.ts';
import type { OutOfReach } from '../../kademlia/bridges/out-of-reach.ts';
import type { SelfLookup } from '../../kademlia/join/self-lookup.ts';
import type { IndirectProbes } from '../../kademlia/liveness/indirect-probes.ts';
import type { Liveness } from '../../kademlia/liveness/liveness.ts';
import type { LookupEnd } from '../../kademlia/lookup/lookup.ts';
import {
  isIncompleteLookup,
  type LookupRunner,
  type RunOptions,
} from '../../kademlia/lookup/lookup-runner.ts';
import type { QueryStep } from '../../kademlia/lookup/run-lookup.ts';
import type { Majority } from '../../kademlia/majority/majority.ts';
import { RollCall } from '../../kademlia/majority/roll-call.ts';
import type { Routing } from '../../kademlia/routing/routing.ts';
import type { ResolvedOptions } from '../../options.ts';
import type { OwnNode } from '../../own-node.ts';
import type { Notices } from '../contacts/confirm/notices.ts';
import {
  asConfirmed,
  type Copy,
  isConfirmedSince,
  isHostedAt,
  isSameHost,
  isSeenAfter,
} from '../contacts/copy.ts';
import type { Handoff } from '../holder/handoff/handoff.ts';
import type { Readers } from '../holder/readers/readers.ts';
import { AnsweredCopies, type AnsweredCopiesDeps } from './answered-copies.ts';
import type { Role } from './find-tally.ts';
import { FindTally } from './find-tally.ts';
import { type Lease, OWN_REPLICAS } from './lease.ts';
import type { AnsweredStep, Read } from './reads.ts';
import { Sides } from './sides.ts';
import type { Stalls } from './stalls.ts';
import type { Ending, Findings, HolderCounts } from './verdict.ts';

export interface SearchDeps extends AnsweredCopiesDeps {
  readonly options: Pick<ResolvedOptions, 'k' | 'runtime' | 'replicas'>;
  readonly self: Pick<OwnNode, 'contact' | 'isClientOnly' | 'transportNames' | 'canDial'>;
  readonly alarms: Alarms;
  /** The round-trip estimate over all peers. */
  readonly roundTrip: Pick<RoundTrip, 'deadlineMs' | 'isLocal'>;
  readonly lookupRunner: LookupRunner;
  readonly routing: Pick<Routing, 'isTooFarToHold' | 'isLostSince'>;
  readonly outOfReach: Pick<OutOfReach, 'isDivided' | 'hasNodes'>;
  readonly bridges: Pick<Bridges, 'localNetworks'>;
  readonly majority: Pick<Majority, 'isAlone' | 'reachesMajority'>;
  readonly handoff: Pick<Handoff, 'awaitPendingCopies'> | undefined;
  readonly liveness: Liveness;
  readonly indirectProbes: Pick<IndirectProbes, 'isAnyHeard'>;
  readonly selfLookup?: Pick<SelfLookup, 'isRunning'>;
  readonly notices: Pick<Notices, 'notifyLoser'>;
  readonly stalls: Pick<Stalls, 'onFind' | 'isWaking' | 'lastAt'>;
  readonly readers: Pick<Readers, 'grant' | 'freshnessFor'> | undefined;
}

/** When a search must end. */
export interface SearchLimits {
  readonly signal: Abortable;
  readonly timeoutMs: number;
}

/** A holder may wait `waitMs` for a host. A lookup has stalled after that long plus 25 % without a response. */
const STALL_FACTOR = 1.25;

export class Search {
  /** The error that has cut the lookup short. */
  failure: DisgoverError | undefined;
  readonly startedAt: number;
  readonly #copies: AnsweredCopies;
  readonly #deps: SearchDeps;
  readonly #id: ContactId;
  readonly #read: Read;
  readonly #limits: SearchLimits;
  readonly #tally: FindTally;
  readonly #sides: Sides;
  readonly #lease: Lease;
  readonly #idBytes: Uint8Array;
  readonly #key: Key;
  readonly #wasJoining: boolean;
  #isHolder = false;
  /** Begins with the lookup. */
  #rollCall: RollCall | undefined;
  /** Whether a node other than a holder has a copy whose host does not respond to us. */
  #hasSilentCopyAtNonHolder = false;
  /** When the latest response arrived, or else when the search began. */
  #lastResponseAt: number;
  /** The set in the latest response, or else the one that the previous find has returned. */
  #lastSet: EncodedContact | undefined;
  /** Set if this node's own copies of the id may be incomplete, for example because it is still joining. */
  #whyOwnCopiesUnsure: Unsure | undefined;

  constructor(deps: SearchDeps, lease: Lease, read: Read, limits: SearchLimits) {
    const { id } = lease;
    this.#lease = lease;
    this.#deps = deps;
    this.#id = id;
    this.#read = read;
    this.#limits = limits;
    this.startedAt = deps.options.runtime.now();
    this.#lastResponseAt = this.startedAt;
    this.#idBytes = bytesOfContactId(id);
    this.#key = keyOf(this.#idBytes);
    this.#wasJoining = deps.selfLookup?.isRunning === true;
    this.#copies = new AnsweredCopies(deps, id, read.freshness, this.startedAt);
    const incumbent = deps.contacts.cache.incumbent(id);
    this.#recordIfSet(incumbent);
    const tallyOptions = {
      key: this.#key,
      replicas: deps.options.replicas,
      agree: read.agree,
      incumbent,
      isForWatch: read.freshness.isWatched === true,
      alive: read.freshness.alive,
    };
    this.#tally = new FindTally(deps.contacts.values, tallyOptions);
    this.#sides = new Sides(deps.outOfReach, read, this.#tally);
  }

  /** Chooses the nodes whose notices end the result. */
  chooseSources(result: Copy | undefined): void {
    const { agree, isLeased } = this.#read;
    // A bridge that was busy does not matter if another one has searched its side.
    const isComplete = this.failure === undefined && !this.#sides.hasUnsearched;
    this.#lease.choose(result, agree, isComplete);
    if (!isLeased) this.#lease.end();
  }

  /** Whether a "not found" from this search may be cached. Always true if all nodes use the same transport. */
  get mayCacheMiss(): boolean {
    return this.#sides.mayCacheMiss;
  }

  /** Whether some nodes could not be asked, which may have a better contact. */
  get isIncomplete(): boolean {
    return this.failure !== undefined || this.#sides.hasUnsearched || !this.mayCacheMiss;
  }

  /** The versions of a grow-only set that other nodes than its holders have returned. The verdict does not rest on them. */
  get straySets(): readonly Copy[] {
    return this.#tally.nonHolderCopies.filter(({ isGrowOnly }) => isGrowOnly);
  }

  get leftMs(): number {
    return Math.ceil(this.startedAt + this.#limits.timeoutMs - this.#deps.options.runtime.now());
  }

  /**
   * Runs the search, and returns the facts that the verdict needs.
   * @throws `ERR_BUSY`, `ERR_CLOSED`, the signal's reason; `ERR_LOOKUP_TIMEOUT` if a host is late.
   */
  async collect(): Promise<Findings> {
    const { outOfReach, routing, self } = this.#deps;
    const { freshness, onBehalf, fresh } = this.#read;
    if (onBehalf && (await outOfReach.hasNodes(freshness.waitMs))) this.#sides.recordOtherSide();
    this.#sides.recordNetworks(this.#deps.bridges.localNetworks);

    // 1. If this node is a holder, its own copies may be enough. A new holder first waits to receive them.
    const isCloseEnoughToHold = !self.isClientOnly && !routing.isTooFarToHold(this.#key);
    const whyUnsure = isCloseEnoughToHold ? this.#awaitHandoff() : undefined;
    this.#whyOwnCopiesUnsure =
      whyUnsure instanceof Promise ? await abortable(whyUnsure, this.#limits.signal) : whyUnsure;
    const localCopies = this.#localCopies;
    const isHolder = localCopies.length > 0 && isCloseEnoughToHold;
    this.#isHolder = isHolder;
    const ownResponse = isHolder ? this.#countOwnCopies(localCopies) : undefined;
    if (isCloseEnoughToHold && !isHolder) this.#recordOwnOffer(this.#ownGrant(), undefined);
    if (isHolder && !fresh) {
      const localValue = await ownResponse;
      if (localValue !== undefined && this.#sides.maySkipLookup) return this.#summarise(localValue);
    }

    // 2. Ask the other nodes.
    const [end] = await Promise.all([this.#lookUp(), ownResponse]);

    // 3. Combine their responses with the local copies that have not been counted yet.
    const value = await this.#computeValue(this.#uncountedLocalCopies(isHolder));
    if (!isHolder && !self.isClientOnly) this.#countOwnNotFound();
    return this.#summarise(value, end);
  }

  /**
   * Waits for copies of the id that other holders are sending us, for at most half of the search's remaining time.
   * If some may still be missing, returns why.
   */
  #awaitHandoff(): Unsure | undefined | Promise<Unsure | undefined> {
    const waitMs = Math.min(this.#read.freshness.waitMs, this.leftMs / 2);
    return this.#deps.handoff?.awaitPendingCopies(this.#id, waitMs);
  }

  get #localCopies(): readonly Copy[] {
    const { contacts, self } = this.#deps;
    const copies = contacts.copiesOf(this.#id);
    return this.#read.withoutOwn ? copies.filter((copy) => !isHostedAt(copy, self.contact)) : copies;
  }

  /** Our own copies that are not in the tally yet. A holder has added those that it had when the search began. */
  #uncountedLocalCopies(isHolder: boolean): readonly Copy[] {
    const copies = this.#localCopies.filter(
      (copy) => !copy.isGrowOnly && (!isHolder || isSeenAfter(copy, this.startedAt)),
    );
    // The caller has these copies confirmed by their hosts. A merge of several contacts has no host to ask, so if
    // there are only merges, we return nothing.
    return copies.every(({ isMerge }) => isMerge) ? [] : copies;
  }

  /** This node may be among the closest nodes without having a copy. It then counts as a "not found" response. */
  #countOwnNotFound(): void {
    this.#tally.add(this.#deps.self.contact, 'other', undefined, this.#whyOwnCopiesUnsure);
  }

  /** Whether most of the k closest nodes answer. @throws if the time is up first. */
  askMajority(): Promise<boolean> {
    const rollCall = this.#rollCall as RollCall;
    const hasMajority = this.#deps.majority.reachesMajority(
      this.#key,
      rollCall.listed,
      rollCall.missingHolders(),
    );
    return this.#beforeDeadline(hasMajority, 'the closest nodes are late');
  }

  /** The roll call names refusing holders only if all of them refuse. */
  get doAllHoldersRefuse(): boolean {
    return this.#rollCall !== undefined && this.#rollCall.refusingHolders().length > 0;
  }

  /** Whether another node reaches a holder that refuses our connections. @throws if the time is up first. */
  isAnyHolderHeard(): Promise<boolean> {
    const isHeard = this.#deps.indirectProbes.isAnyHeard((this.#rollCall as RollCall).refusingHolders());
    return this.#beforeDeadline(isHeard, 'its holders refuse connections');
  }

  /** Summarises what the search has found out. `end` is absent if the lookup was skipped, ended early or failed. */
  #summarise(value: Copy | undefined, end?: LookupEnd): Findings {
    const { contacts, majority } = this.#deps;
    const ending = this.#endingOf(end);
    const rollCall = this.#completeRollCall(value);
    let holders: readonly HolderCounts[] | undefined;
    return {
      value,
      isSet: value !== undefined && contacts.values.isSet(value),
      ending,
      holders: () => (holders ??= this.#countHolders(rollCall)),
      hasUnsearchedSide: this.#sides.hasUnsearched,
      hasSeenEndedCopy: this.#copies.hasSeenEndedCopy,
      hasUnconfirmedHandoff: this.#copies.hasUnconfirmedHandoff || this.#whyOwnCopiesUnsure === 'unconfirmed',
      lacksAwaitedPart: value !== undefined && this.#tally.lacksAwaitedPart,
      hasSilentCopy: value === undefined && (this.#hasSilentCopyAtNonHolder || this.#tally.hasSilentCopy),
      areSurvivorsSilent: value === undefined && rollCall.areSurvivorsSilent(),
      haveAllLeft:
        ending === 'unanswered' &&
        rollCall.nodesThatAre('gone').length > 0 &&
        rollCall.nodesThatAre('silent').length === 0,
      isAlone: majority.isAlone,
      wasJoining: this.#wasJoining,
    };
  }

  /** Classifies how the lookup ended, by its result or by the timing of its failure. */
  #endingOf(end: LookupEnd | undefined): Ending {
    if (this.failure === undefined) return end === 'requests' ? 'outOfRequests' : 'complete';
    const hasAnyResponse = this.#rollCall?.nodesThatAre('answered').length;
    if (this.#isStalled) return hasAnyResponse ? 'stalled' : 'unanswered';
    // If the lookup failed with time left, it ran out of nodes before any had answered.
    return this.leftMs <= 0 ? 'timedOut' : 'unanswered';
  }

  /** Counts the id's holders by how they responded. Returns one entry for each of this node's transports. */
  #countHolders(rollCall: RollCall): readonly HolderCounts[] {
    const { self, routing } = this.#deps;
    const lostNodes = [...rollCall.listed, ...rollCall.nodesThatAre('gone')].filter((node) =>
      routing.isLostSince(node, this.startedAt),
    );
    return [...self.transportNames].map((name) => {
      const hasTransport = (node: EncodedContact) => node.addresses.some(({ type }) => type === name);
      return this.#tally.countHolders(rollCall.holders(hasTransport), lostNodes.filter(hasTransport));
    });
  }

  /** Adds this node's own answer, and the nodes that a lookup which was cut short may not have reached. */
  #completeRollCall(value: Copy | undefined): RollCall {
    const { self, options, liveness, lookupRunner } = this.#deps;
    this.#rollCall ??= new RollCall(this.#deps, this.#key);
    const rollCall = this.#rollCall;
    if (this.#tally.hasAnswerOf(self.contact)) rollCall.record(self.contact, 'answered');
    // A host that returns from a long cut has stopped counting the holders, but must hear them before it takes a name back.
    if (this.#read.withoutOwn) {
      const running = rollCall.listed.filter((node) => !liveness.isGone(node));
      mark('a returning host counts a holder that it had given up', () =>
        running.some((node) => liveness.isSilentTooLong(node)),
      );
      rollCall.recordUnreached(running);
    }
    if (this.failure === undefined) return rollCall;
    rollCall.recordUnreached([
      ...rollCall.listed,
      ...lookupRunner.nearest(this.#key, options.replicas).items,
    ]);
    // A value from such a lookup is judged more strictly: every unresponsive node counts, however long it has been silent.
    if (value !== undefined) rollCall.recordUnreached(liveness.allSilentNodes());
    return rollCall;
  }

  /**
   * Confirms our own copies, and counts the result as one holder's response. Resolves to that result if no other
   * response is needed, and to `undefined` if other holders must be asked.
   */
  async #countOwnCopies(localCopies: readonly Copy[]): Promise<Copy | undefined> {
    const { contacts, self } = this.#deps;
    const grant = this.#ownGrant();
    const value = await this.#confirm(localCopies, this.#freshnessOfOwnCopies());
    this.#recordOwnOffer(grant, value);
    const isRegisteredHere = contacts.registrations.has(this.#id);
    // Our own registration does not count as a holder's response.
    if (isRegisteredHere && value?.host === self.contact.id) return undefined;
    const isEnough = this.#tally.add(self.contact, 'holder', value, unsureOf(this.#whyOwnCopiesUnsure, true));
    // A node that hosts the id itself always asks other holders too.
    return isEnough && !isRegisteredHere ? value : undefined;
  }

  /** The hosts may have announced changes while this process stalled. A reader that accepts any age wants no host to be asked. */
  #freshnessOfOwnCopies(): Freshness {
    const { readers, stalls, options } = this.#deps;
    const { freshness } = this.#read;
    const wanted = (this.#lease.isInUse && readers?.freshnessFor(this.#id, freshness)) || freshness;
    const now = options.runtime.now();
    const maxAgeMs = now - stalls.lastAt(now);
    return maxAgeMs < wanted.maxAgeMs && wanted.maxAgeMs < Infinity ? { ...wanted, maxAgeMs } : wanted;
  }

  /** This node's replicas are a source, like those of any other holder. */
  #ownGrant(): ReturnType<Readers['grant']> {
    return this.#read.isLeased ? this.#deps.readers?.grant(this.#id, OWN_REPLICAS, this.#lease) : undefined;
  }

  #recordOwnOffer(grant: ReturnType<Readers['grant']>, value: Copy | undefined): void {
    if (grant !== undefined) this.#lease.recordOwn(value, grant.renewMs);
  }

  /** Runs the lookup. If it times out or no node responds, sets `failure` instead of throwing. */
  async #lookUp(): Promise<LookupEnd | undefined> {
    const { lookupRunner } = this.#deps;
    this.#rollCall = new RollCall(this.#deps, this.#key);
    const { freshness, paths } = this.#read;
    const watch = freshness.isWatched;
    const ownSet = this.#ownSet();
    this.#lastSet &&= this.#withListedParts(this.#lastSet);
    const valuesAtHand = () => (ownSet === this.#lastSet ? [ownSet] : [ownSet, this.#lastSet]);
    const target = { id: this.#idBytes };
    const lease = this.#read.isLeased ? (this.#lease.isInUse ? 'inUse' : 'new') : undefined;
    const onResponse = (nodes: Nodes, session: Session) => this.#lease.recordResponse(nodes, session);
    const query = { target, freshness, watch, valuesAtHand, lease, onResponse } as const;
    // These finds ask several holders, and each of those would list the same nodes.
    const asksSeveral = (watch ?? ownSet ?? this.#lastSet) !== undefined;
    const known = asksSeveral && paths === 1 ? lookupRunner.knownClosest(this.#key) : undefined;
    if (known !== undefined) this.#rollCall.listed.push(...known);
    const run = (signal: Abortable) =>
      lookupRunner.run(query, this.#lookupOptions(known, signal), (step) => this.#onStep(step));
    try {
      return await (this.#hasAnswerAtHand ? this.#untilStalled(run) : run(this.#limits.signal));
    } catch (error) {
      if (!isIncompleteLookup(error) || this.#limits.signal.aborted) throw error;
      this.failure = error;
      return undefined;
    }
  }

  /** Whether this node's own contact is a valid result, unless the holders have a better one. */
  get #hasAnswerAtHand(): boolean {
    const { contacts } = this.#deps;
    const own = this.#read.fresh ? undefined : contacts.ownCopy(this.#id);
    return own !== undefined && !contacts.values.isSet(own);
  }

  /** Waits for holders only as long as one of them would wait for a host. */
  #untilStalled<Result>(work: (signal: Abortable) => Promise<Result>): Promise<Result> {
    const { alarms } = this.#deps;
    return withTimeout({ timers: alarms, ms: undefined, signal: this.#limits.signal }, (stop) => {
      const check = () => {
        if (this.#isStalled) stop.abort(idMayExistError('its holders do not answer'));
        else alarm = alarms.at(this.#stallsAt + 1, check);
      };
      let alarm = alarms.at(this.#stallsAt + 1, check);
      return work(stop).finally(() => alarm.cancel());
    });
  }

  /** A holder may delay its response by `waitMs` while it asks a host. A clearly longer silence is that of unresponsive nodes. */
  get #stallsAt(): number {
    return this.#lastResponseAt + STALL_FACTOR * this.#read.freshness.waitMs;
  }

  get #isStalled(): boolean {
    return this.#deps.options.runtime.now() > this.#stallsAt;
  }

  #ownSet(): EncodedContact | undefined {
    const { contacts, arbitration } = this.#deps;
    if (!arbitration.mayMerge(this.#id)) return undefined;
    const value = contacts.values.arbitrate(contacts.copiesOf(this.#id));
    return value && contacts.values.isSet(value) ? value.contact : undefined;
  }

  /** What the holders probably have by now. Gossip brings each member's addition, so the set need not be fetched for that. */
  #withListedParts(set: EncodedContact): EncodedContact {
    const { extensions, contacts, arbitration } = this.#deps;
    const listed = extensions.areVetted ? extensions.find(this.#id) : undefined;
    return listed && contacts.mayLackElements(listed) ? arbitration.decide(set, listed) : set;
  }

  #recordIfSet(copy: Copy | undefined): void {
    if (copy !== undefined && this.#deps.contacts.values.isSet(copy)) this.#lastSet = copy.contact;
  }

  #lookupOptions(known: RunOptions['known'], signal: Abortable): RunOptions {
    const { lookupRunner, roundTrip } = this.#deps;
    const { freshness, onBehalf, agree, denials, paths } = this.#read;
    const isOneHolderEnough = agree === 1;
    const isForWatch = freshness.isWatched === true;
    // If one holder is asked first, the requests to the others can name the changed set. That takes two more round trips.
    const lacksLargeSet = this.#lastSet?.isLarge === true && !this.#isHolder;
    const fetchesSetOnce = isForWatch && lacksLargeSet && roundTrip.isLocal;
    return {
      key: this.#key,
      signal,
      known,
      paths,
      onBehalf: onBehalf ? this.#sides : undefined,
      isOneHolderEnough: isOneHolderEnough || fetchesSetOnce,
      timeoutMs: this.leftMs,
      count: lookupRunner.replicas,
      // How long to wait for a slow holder. It may be waiting for a host, so allow `waitMs` plus one request
      // timeout. Without this limit we would wait until our request fails, which happens only after a second dial.
      patienceMs: freshness.waitMs + roundTrip.deadlineMs,
      burst: isOneHolderEnough || isForWatch,
      denials,
      checkResponse: this.#copies.checkResponse,
    };
  }

  /** Records a response or failure. Returns whether the lookup can end. */
  #onStep(step: QueryStep): boolean {
    this.#rollCall?.recordStep(step);
    if (step.type === 'answered' && step.nodes.gateways)
      this.#sides.recordNetworks(this.#deps.bridges.localNetworks);
    this.#sides.recordStep(step);
    if (step.type === 'failed') return false;
    this.#lease.recordStep(step);
    // A watch needs a source on each side, so one bridge's contact does not end its search.
    const needsFurtherSide = step.isOnBehalf && this.#lease.isWatched && this.#sides.hasUnsearched;
    return this.#recordResponse(step) && this.#sides.mayEndLookupEarly && !needsFurtherSide;
  }

  /** Counts a response. Returns whether the search now has enough copies. */
  #recordResponse(step: AnsweredStep): boolean {
    const { peer, nodes, isOnBehalf } = step;
    this.#lastResponseAt = this.#deps.options.runtime.now();
    const unsure = isOnBehalf ? undefined : unsureOf(nodes.unsure, nodes.exact !== undefined);
    const copy = this.#copies.copyIn(step);
    this.#recordIfSet(copy);
    return this.#tally.add(peer.contact, roleOf(step), copy, unsure);
  }

  /**
   * Confirms the copies with their hosts where `freshness` requires it, and returns the arbiter's result.
   * @throws if the time is up before the hosts have answered or count as unresponsive.
   */
  #confirm(copies: readonly Copy[], freshness: Freshness): Copy | undefined | Promise<Copy | undefined> {
    const value = this.#deps.confirmer.confirmedValueOf(copies, freshness);
    return value instanceof Promise ? this.#beforeDeadline(value, 'its host is late') : value;
  }

  /** Waits for `result`. If the search runs out of time first, rejects with `timeoutDetail` in the message. */
  #beforeDeadline<Result>(result: Promise<Result>, timeoutDetail: string): Promise<Result> {
    const limit = {
      timers: this.#deps.alarms,
      ms: this.leftMs,
      reason: () => idMayExistError(timeoutDetail),
    };
    return withTimeout(limit, (stop) => abortable(result, stop));
  }

  /**
   * Computes the search's result. Confirms the copies that did not come from holders, lets the arbiter decide
   * among all copies, and notifies the hosts that have lost.
   */
  async #computeValue(uncountedLocalCopies: readonly Copy[]): Promise<Copy | undefined> {
    const { contacts } = this.#deps;
    const { values } = contacts;
    const { freshness } = this.#read;
    let confirmedCopies = this.#tally.confirmedCopies(
      this.#read.withoutOwn ? undefined : contacts.ownCopy(this.#id),
    );
    // A host's set stands for its registration, which counts even if no holder has it.
    if (confirmedCopies.length === 0) confirmedCopies = [contacts.sets.hosted(this.#id) ?? []].flat();
    const holdersValue = values.arbitrate(confirmedCopies);
    const otherCopies = [...this.#tally.nonHolderCopies, ...uncountedLocalCopies].filter((copy) =>
      this.#isWorthConfirming(copy, holdersValue),
    );
    if (otherCopies.length > 0) {
      mark(
        'a find counts a copy that has arrived while it ran',
        () =>
          this.#tally.hasAnswerOf(this.#deps.self.contact) &&
          otherCopies.some((copy) => uncountedLocalCopies.includes(copy)),
      );
      // Hosts send their changes only to holders, so any other copy needs a fresh confirmation.
      const otherValue = await this.#confirm(otherCopies, { ...freshness, maxAgeMs: 0 });
      if (otherValue?.silent === 'host') this.#hasSilentCopyAtNonHolder = true;
      else if (otherValue !== undefined) confirmedCopies = [...confirmedCopies, otherValue];
    }
    const silentCopies = this.#silentCopiesBeside(confirmedCopies);
    const usable = values.mergeable([...confirmedCopies, ...silentCopies]);
    const usableOf = (copies: readonly Copy[]) => copies.filter((copy) => usable.includes(copy));
    const value = values.arbitrateWithSilent(
      usableOf(confirmedCopies),
      usableOf(silentCopies),
      freshness.alive,
    );
    if (value === undefined) return undefined;
    // A losing host may not know of the winner, for example if the two use different transports.
    if (!values.isSet(value) && value.silent !== 'host') this.#notifyLosers(confirmedCopies, value);
    const isGivenUp = value.silent === 'host' && this.#tally.hasHalfGivenUp;
    return this.#withConfirmationTime(isGivenUp || value.isGivenUp ? { ...value, isGivenUp } : value);
  }

  /** A holder that has given up all hosts of a set with leases still returns their parts. Those must not get into a living set. */
  #silentCopiesBeside(confirmedCopies: readonly Copy[]): readonly Copy[] {
    const copies = this.#tally.widelyHeldSilentCopies;
    if (confirmedCopies.length === 0 && this.#tally.hasHalfGivenUp) return copies;
    return copies.filter(
      ({ contact, isGivenUp }) => !isGivenUp || !this.#deps.arbitration.isLeasedSet(contact),
    );
  }

  /**
   * Whether a copy that did not come from a holder could change the result, so that its host is worth asking. It
   * could if the holders have no value, or if it is from another host and the arbiter prefers it to their value.
   */
  #isWorthConfirming(copy: Copy, holdersValue: Copy | undefined): boolean {
    if (copy.isGrowOnly) return false;
    if (holdersValue === undefined) return true;
    if (copy.isMerge || holdersValue.isMerge) return false;
    if (isSameHost(copy, holdersValue)) return false;
    return this.#deps.contacts.values.arbitrate([holdersValue, copy]) === copy;
  }

  /**
   * If the value was not confirmed within `maxAgeMs`, sets its confirmation time to the start of this search.
   * Otherwise the next find would skip the cache, search again, and learn nothing newer.
   */
  #withConfirmationTime(value: Copy): Copy {
    const { freshness } = this.#read;
    if (isConfirmedSince(value, this.startedAt - freshness.maxAgeMs)) return value;
    return asConfirmed(value, this.startedAt);
  }

  /** Notifies each host whose contact has lost to `winner`. */
  #notifyLosers(copies: readonly Copy[], winner: Copy): void {
    for (const copy of copies) {
      if (copy.isMerge || copy.contact.equals(winner.contact) || isSameHost(copy, winner)) continue;
      this.#deps.notices.notifyLoser(copy);
    }
  }
}

function roleOf({ peer, isOnBehalf }: QueryStep): Role {
  if (isOnBehalf) return 'bridge';
  return peer.isHolder ? 'holder' : 'other';
}

/** That a node is joining or closing matters only if it has no copy. */
function unsureOf(unsure: Unsure | undefined, hasCopy: boolean): Unsure | undefined {
  return hasCopy && unsure !== 'unconfirmed' ? undefined : unsure;
}

/** The error of a find that could not tell whether the id exists. */
export function idMayExistError(why: string): DisgoverError {
  return new DisgoverError('LOOKUP_TIMEOUT', `the id may exist: ${why}`);
}
