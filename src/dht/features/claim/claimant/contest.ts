// Runs the rounds of one claim until it wins or finds a running owner. Each round is a ballot, preceded by a
// find if the id may already have a host (`owner-search.ts`). `rounds.ts` decides what follows the find.

import { DisgoverError } from '../../../../base/errors.js';
import { mark } from '../../../../base/mark.js';
import { type Abortable, abortable } from '../../../../base/runtime/abort.js';
import { randomFraction } from '../../../../base/runtime/random.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { RoundTrip } from '../../../../net/session/round-trip.js';
import { type Confirmation, type HostCopy, isSeenAfter } from '../../../entities/contacts/copy.js';
import type { NodeDeps } from '../../../entities/deps.js';
import type { Registrar } from '../../../entities/registrar/registrar.js';
import type { Bootstrap } from '../../../kademlia/join/bootstrap.js';
import { times } from '../../../times.js';
import type { Claims } from '../claims.js';
import type { Marks } from '../marks.js';
import type { Ownerships } from '../owner/ownerships.js';
import type { Pledge } from '../pledges/pledge.js';
import { PLEDGES_WAIT_MS, PledgeWait, type PledgeWaitDeps } from '../pledges/pledge-wait.js';
import type { Win } from './acquisition.js';
import type { BallotOutcome } from './ballot.js';
import type { Ballots } from './ballots.js';
import { failedOwnerOf, knownOwnerOf } from './known-owner.js';
import { OwnerSearch, type OwnerSearchDeps } from './owner-search.js';
import { ownerTextOf } from './owner-text.js';
import type { ProbedHosts } from './probed-hosts.js';
import {
  type AfterFind,
  afterFind,
  ballotStampOf,
  type DeadOwner,
  isTransient,
  type NewestRegistration,
  NO_STAMP,
  type OwnerStatus,
  takeoverWaitMsOf,
} from './rounds.js';
import { SplitBackoff } from './split-backoff.js';
import type { Turn } from './turn.js';

export interface ContestDeps
  extends OwnerSearchDeps,
    PledgeWaitDeps,
    Pick<NodeDeps, 'options' | 'lookupRunner' | 'outOfReach' | 'reports' | 'routing' | 'self'> {
  readonly bootstrap: Pick<Bootstrap, 'state' | 'seeksOthers'>;
  readonly roundTrip: Pick<RoundTrip, 'deadlineMs' | 'ms' | 'pauseMs' | 'fewMs'>;
  readonly registrar: Pick<Registrar, 'isClaimedByTwin'>;
  readonly claims: Pick<Claims, 'findsOfFailedHosts'>;
}

/** What the contests of a node have in common. */
interface Shared {
  readonly ownerships: Pick<Ownerships, 'assertKeyMayRegister' | 'has'>;
  readonly ballots: Ballots;
  readonly probedHosts: ProbedHosts;
  readonly marks: Pick<Marks, 'isPledged'>;
}

export type Decision = Win | { readonly type: 'lose'; readonly owner: EncodedContact };

type RoundResult = Decision | { readonly type: 'again'; readonly afterMs: number };

/** Shortens the pause between rounds when the obstacle is brief, such as voters that are joining or closing. */
const SHORT_PAUSE_FRACTION = 0.2;
/**
 * A vote is split if a rival claimant has reserved the id. After more splits than this, look for an owner with a
 * find: the rival may have won without our voters hearing of it.
 */
const SPLITS_WITHOUT_FIND = 2;

/** A vote does not say why it abstains. A full holder reports the condition `storeFull` itself. */
const HOLDERS_ABSTAIN =
  'most holders do not vote, normally because they are full: raise their heldBytes. Holders that are isolated do not vote either';
const NOT_DEAD_YET = 'its host does not count as dead yet';
const SEEDS_LEAD_NOWHERE =
  'claims and actors wait for a second node, and the seeds have led to none yet. See node.bootstrap.explain()';
const WAITS_FOR_SECOND_NODE =
  'claims and actors wait for a second node. To run a single process, pass `expect: 1` to Disgover.start';

const retryAfter = (afterMs: number): RoundResult => ({ type: 'again', afterMs });
const RETRY_AT_ONCE = retryAfter(0);

export class Contest {
  /**
   * The reservations that this node wants to keep. A ballot begins with the node's own vote, and may then spend seconds in a
   * lookup. Until it asks the other voters, they may give its earlier reservations to others, so a slow node blocks nobody.
   */
  keeps: 'none' | 'own' | 'all' = 'none';
  readonly pledge: Pledge | undefined;
  readonly #deps: ContestDeps;
  readonly #shared: Shared;
  readonly #contact: EncodedContact;
  readonly #deadAfterMs: number;
  readonly #turn: Turn;
  readonly #search: OwnerSearch;
  readonly #pledgeWait: PledgeWait | undefined;
  #newestRegistration: NewestRegistration;
  /**
   * When the host of that registration first reported a restart. `probedHosts` forgets this time whenever the new
   * process confirms another id, so a host in a crash loop would otherwise get a new grace period for each crash.
   */
  #hostRestartedAt: number | undefined;
  readonly #backoff: SplitBackoff;
  /** The copy of the silent owner that this claim waits for, or has waited for. */
  #awaitedOwner: HostCopy | undefined;
  /** A copy that its host has denied. If that host is slow, the holders may still have it. */
  #deniedCopy: HostCopy | undefined;
  /** A registration that voters have reported, but that a takeover with pledges has stopped searching for. */
  #ignoredStamp = NO_STAMP;
  #hasTriedTakeOver = false;
  #hasAwaitedOtherFind = false;
  #whyUndecided: string | Pledge = 'the holders have not answered yet';

  constructor(
    deps: ContestDeps,
    shared: Shared,
    contact: EncodedContact,
    deadAfterMs: number,
    turn: Turn,
    pledge?: Pledge,
  ) {
    this.pledge = pledge;
    this.#pledgeWait = pledge && new PledgeWait(deps, pledge);
    this.#backoff = new SplitBackoff(deps);
    this.#deps = deps;
    this.#shared = shared;
    this.#contact = contact;
    this.#deadAfterMs = deadAfterMs;
    this.#turn = turn;
    this.#search = new OwnerSearch(deps, shared, contact, turn.signal);
    this.#newestRegistration = { stamp: NO_STAMP, firstSeenAt: this.#now };
  }

  /**
   * Runs rounds until one decides the claim, or until the claim times out or is aborted.
   * @throws `ERR_CLAIM_OF_SET`, or the refusal for a signed name that belongs to another key.
   */
  async run(): Promise<Decision> {
    const { outOfReach, alarms } = this.#deps;
    const signal = this.#signal;
    // Holders on other transports do not vote, so only a find can discover their copies. If the group has such
    // nodes, every round therefore starts with a find.
    const hasOtherTransports = outOfReach.isDivided || (await outOfReach.hasNodes());
    for (;;) {
      let result = await this.#runRound(hasOtherTransports).catch((error) => this.#retryOrThrow(error));
      if (this.pledge !== undefined) result = await this.#awaitPledges(result, this.pledge);
      if (result.type !== 'again') return result;
      if (result.afterMs > 0) await abortable(alarms.sleep(result.afterMs), signal);
      signal.throwIfAborted();
    }
  }

  /** Why the claim is still undecided, for the error message on timeout. */
  get whyUndecided(): string {
    return typeof this.#whyUndecided === 'string' ? this.#whyUndecided : this.#whyUndecided.whyNotGiven;
  }

  /** A round that would make this node the owner counts only if a quorum pledges the name. */
  async #awaitPledges(result: RoundResult, pledge: Pledge): Promise<RoundResult> {
    const { contacts } = this.#deps;
    const { id } = this.#contact;
    const claimsOwnRegistration =
      result.type === 'lose' &&
      contacts.registrations.get(id)?.equals(result.owner) &&
      !this.#shared.ownerships.has(id);
    if (result.type !== 'win' && !claimsOwnRegistration) {
      pledge.stopAsking();
      return result;
    }
    this.#turn.extendDeadline(pledge.book.terms.maxLeaseMs);
    this.#whyUndecided = pledge;
    const pledgeWait = this.#pledgeWait as PledgeWait;
    const pauseMs = await pledgeWait.afterBallot(this.#signal);
    if (pauseMs === undefined) return result;
    this.#hasTriedTakeOver ||= pledgeWait.isOwnersLeaseOver;
    this.#whyUndecided = pledge.whyNotGiven;
    // The claim's timeout follows a peer's `maxLeaseMs`, so it would be long before anything says why.
    const { youthMs } = pledge.book;
    if (youthMs < Infinity && youthMs > (this.#deps.options.maxLeaseMs as number))
      this.#deps.reports.raise({
        name: 'claimUndecided',
        key: 'raised',
        warning: new DisgoverError('CLAIM_UNDECIDED', `no claim can win yet: ${this.#whyUndecided}`),
        isLoud: true,
      });
    pledge.stopAsking();
    this.keeps = 'none';
    return retryAfter(pauseMs);
  }

  /** Pauses before a retry, when the ballot was won but the announce failed. @throws the signal's reason. */
  async pauseBeforeRetry(cleanup: Promise<unknown>): Promise<void> {
    this.keeps = 'none';
    this.#whyUndecided = 'its holders have not taken its contact';
    await abortable(Promise.all([cleanup, this.#deps.alarms.sleep(this.#pauseMs)]), this.#signal);
  }

  get #whyNotFound(): string {
    return this.pledge === undefined ? NOT_DEAD_YET : 'it has a host, which this node has not found yet';
  }

  get #now(): number {
    return this.#deps.options.runtime.now();
  }

  /** The pause after a round without an outcome. */
  get #pauseMs(): number {
    return this.#deps.roundTrip.pauseMs;
  }

  get #signal(): Abortable {
    return this.#turn.signal;
  }

  /**
   * Runs a ballot at once if the id seems to be new, and all its holders can vote. Otherwise finds the owner first,
   * and then loses, runs a ballot, waits for the host, or finds again after a pause.
   */
  async #runRound(hasOtherTransports: boolean): Promise<RoundResult> {
    const knownStep = hasOtherTransports
      ? undefined
      : (this.#stepForKnownSuccessor() ?? this.#stepForKnownSilentOwner());
    const needsFind = this.#mayHaveHost() || hasOtherTransports;
    if (!needsFind && knownStep === undefined) return this.#runBallotInGroup({ stamp: NO_STAMP });
    const step = knownStep ?? (await this.#findOrAwaitOtherFind());
    if (step === undefined) return RETRY_AT_ONCE;
    if (step.type === 'lose') return step;
    if (step.type === 'ballot') return this.#runBallotInGroup(step.dead);
    this.#whyUndecided =
      step.type === 'awaitPledges' ? 'it is still pledged to an unresponsive host' : this.#whyNotFound;
    if (step.type === 'findAgain') return retryAfter(this.#pauseMs);
    const owner = step.type === 'awaitHost' ? step.copy : step.dead.owner;
    if (step.type === 'awaitHost') this.#whyUndecided = NOT_DEAD_YET;
    this.#whyUndecided += `: check the process at ${ownerTextOf(owner)}, and the network to it`;
    return step.type === 'awaitHost'
      ? this.#awaitHost(step.copy, step.until)
      : this.#replaceWhenPledgesEnd(step.dead, step.silentSince);
  }

  /** Votes if the silent owner's pledges have ended. Otherwise waits for that, or for the owner to respond. */
  async #replaceWhenPledgesEnd(
    dead: DeadOwner & { owner: HostCopy },
    silentSince: number,
  ): Promise<RoundResult> {
    const { probedHosts, ownerships, ballots } = this.#shared;
    const { owner } = dead;
    ownerships.assertKeyMayRegister(this.#contact, owner.contact);
    this.#noteRegistration(owner.stamp);
    this.#turn.extendDeadline(takeoverWaitMsOf(owner, this.#deadAfterMs));
    const voteAt = await (this.#pledgeWait as PledgeWait).timeToVote(owner, silentSince, this.#signal);
    if (voteAt !== undefined) [this.#awaitedOwner, this.#ignoredStamp] = [owner, dead.stamp];
    if (voteAt !== undefined && voteAt <= this.#now) {
      await abortable(Promise.resolve(ballots.pacer.awaitGroup()), this.#signal);
      return this.#runBallot(dead);
    }
    this.keeps = 'none';
    if (voteAt === undefined) return retryAfter(this.#pauseMs);
    const response = await probedHosts.awaitResponse(owner, voteAt, this.#signal);
    if (response === false) return RETRY_AT_ONCE;
    const answer = response === true ? await abortable(probedHosts.askAgain(owner), this.#signal) : response;
    return this.#actOnHostsAnswer(owner, answer);
  }

  /**
   * The next step without a find, if the owner is a host that we already know to be silent. A process dies as a whole,
   * so one find proves that for all its ids. If the id has a newer owner, a voter refuses, and finds take over.
   *
   * The owner must have a lease: only then do we ask other nodes whether they still hear from it.
   */
  #stepForKnownSilentOwner(): AfterFind | undefined {
    const { probedHosts, marks } = this.#shared;
    if (probedHosts.size === 0 || this.#hasTriedTakeOver || this.#isKnownToCluster) return undefined;
    const copy = this.#awaitedOwner ?? knownOwnerOf(this.#deps, this.#contact.id);
    // A new process at the owner's address does not prolong its pledges.
    const isAwaited = copy !== undefined && copy === this.#awaitedOwner && marks.isPledged(copy);
    if (!copy?.leaseMs || !(isAwaited || probedHosts.isKnownSilent(copy))) return undefined;
    if (Math.max(copy.stamp, this.#ignoredStamp) < this.#newestRegistration.stamp) return undefined;
    this.#awaitedOwner = copy;
    this.#turn.releaseBallotSlot();
    return this.#stepAfter(this.#search.startProbing(copy), this.#now);
  }

  /** If another host has just announced its takeover from the owner that we await, a find would only confirm that. */
  #stepForKnownSuccessor(): AfterFind | undefined {
    const awaited = this.#awaitedOwner;
    if (awaited === undefined || this.#isKnownToCluster || this.#deps.self.mayHaveHiddenTwin)
      return undefined;
    const copy = knownOwnerOf(this.#deps, this.#contact.id);
    if (!copy?.leaseMs || copy.stamp <= awaited.stamp || copy.stamp < this.#newestRegistration.stamp)
      return undefined;
    const isFresh = isSeenAfter(copy, this.#now - times.minSilentHostMs);
    const isServed = this.#deps.contacts.screening.staleness(copy) === undefined;
    return isFresh && isServed ? { type: 'lose', owner: copy.contact } : undefined;
  }

  get #isKnownToCluster(): boolean {
    const { extensions } = this.#deps;
    const { id } = this.#contact;
    return (extensions.find(id) ?? extensions.reservedForAbsentHost(id)) !== undefined;
  }

  /** Whether anything suggests that the id already has a host, so that a find must come before the ballot. */
  #mayHaveHost(): boolean {
    const hasHeardOfRegistration = this.#newestRegistration.stamp > NO_STAMP;
    const mayHaveMissedWinner = this.#backoff.splits > SPLITS_WITHOUT_FIND;
    return (
      this.#isKnownToCluster ||
      hasHeardOfRegistration ||
      mayHaveMissedWinner ||
      this.#deps.self.mayHaveHiddenTwin
    );
  }

  /**
   * If the known owner has just failed, one find will probably show it silent for all its ids. So a claim that meets
   * another one's find waits for that, once, and resolves to `undefined`.
   */
  async #findOrAwaitOtherFind(): Promise<AfterFind | undefined> {
    const { findsOfFailedHosts } = this.#deps.claims;
    const host = this.#hasAwaitedOtherFind ? undefined : failedOwnerOf(this.#deps, this.#contact.id);
    const otherFind = host && findsOfFailedHosts.get(host);
    if (otherFind) {
      this.#hasAwaitedOtherFind = true;
      this.#turn.releaseBallotSlot();
      return abortable(otherFind, this.#signal);
    }
    const find = this.#turn.find(() => this.#findOwnerAndChooseStep());
    if (host !== undefined) {
      const forget = () => void findsOfFailedHosts.delete(host);
      findsOfFailedHosts.set(host, find.then(forget, forget));
    }
    return find;
  }

  async #findOwnerAndChooseStep(): Promise<AfterFind> {
    const findStartedAt = this.#now;
    return this.#stepAfter(await this.#search.run(), findStartedAt);
  }

  #stepAfter(status: OwnerStatus, findStartedAt: number): AfterFind {
    if ('copy' in status && this.#isDenied(status.copy))
      return { type: 'ballot', dead: { stamp: ballotStampOf(status.copy) } };
    return afterFind(status, {
      findStartedAt,
      deadAfterMs: this.#deadAfterMs,
      pledgedSearchMs: this.#deps.groupTerms?.doAllPledge ? SHORT_PAUSE_FRACTION * this.#pauseMs : undefined,
      newestRegistration: this.#newestRegistration,
    });
  }

  #isDenied({ contact, stamp }: HostCopy): boolean {
    const isNewest = stamp >= this.#newestRegistration.stamp;
    return isNewest && this.#deniedCopy?.stamp === stamp && this.#deniedCopy.contact.equals(contact);
  }

  /**
   * Waits for an unresponsive host, and extends the claim's deadline to allow for the wait. If the host responds
   * or has had time to restart, asks whether it still has the id.
   */
  async #awaitHost(copy: HostCopy, until: number): Promise<RoundResult> {
    this.#awaitedOwner = copy;
    this.#noteRegistration(copy.stamp);
    this.#hostRestartedAt ??= this.#shared.probedHosts.restartedAt(copy);
    const restartGraceMs = this.#hostRestartedAt === undefined ? 0 : times.restartGraceMs;
    this.#turn.extendDeadline(takeoverWaitMsOf(copy, this.#deadAfterMs) + restartGraceMs);
    const response = await this.#shared.probedHosts.awaitResponse(copy, until, this.#signal);
    if (typeof response === 'object') return this.#actOnHostsAnswer(copy, response);
    this.#hostRestartedAt ??= this.#shared.probedHosts.restartedAt(copy);
    const isRestartGraceOver = this.#now >= (this.#hostRestartedAt ?? Infinity) + times.restartGraceMs;
    // The host has not responded, so start the next round. Its find decides whether we have waited long enough.
    if (!response && !isRestartGraceOver) return RETRY_AT_ONCE;
    // Ask now, not through another find: by then, an overloaded host may be unresponsive again.
    const confirmation = await abortable(this.#shared.probedHosts.askAgain(copy), this.#signal);
    const isStillStarting = confirmation.type === 'silent' && confirmation.isStarting;
    if (isStillStarting) this.#hostRestartedAt ??= this.#now;
    // A restarted host that has not registered the id in time counts as dead.
    if (isStillStarting && isRestartGraceOver)
      return this.#runBallot({ stamp: ballotStampOf(copy), owner: copy });
    return this.#actOnHostsAnswer(copy, confirmation);
  }

  /** Loses if the host still has the id, runs a ballot if the host has given the id up, and otherwise retries. */
  #actOnHostsAnswer(copy: HostCopy, answer: Confirmation): RoundResult | Promise<RoundResult> {
    if (answer.type === 'confirmed' && answer.better === undefined)
      return { type: 'lose', owner: answer.copy.contact };
    if (answer.type === 'denied' && answer.better === undefined) {
      this.#deniedCopy = copy;
      return this.#runBallot({ stamp: ballotStampOf(copy) });
    }
    // The host gave no clear answer, or knows of a contact that beats its own.
    return retryAfter(SHORT_PAUSE_FRACTION * this.#pauseMs);
  }

  /** Remembers the registration if it is newer than any that this claim has heard of. Returns whether it is. */
  #noteRegistration(stamp: number): boolean {
    if (stamp <= this.#newestRegistration.stamp) return false;
    this.#newestRegistration = { stamp, firstSeenAt: this.#now };
    this.#hostRestartedAt = undefined;
    return true;
  }

  /** Runs a ballot with the next group. If it would replace an owner, first checks once more that the owner is dead. */
  async #runBallotInGroup(dead: DeadOwner): Promise<RoundResult> {
    const { ballots, ownerships, probedHosts } = this.#shared;
    const group = ballots.pacer.awaitGroup();
    if (group !== undefined) await abortable(group, this.#signal);
    if (dead.owner === undefined) return this.#runBallot(dead);
    ownerships.assertKeyMayRegister(this.#contact, dead.owner.contact);
    this.#whyUndecided = 'its host is silent, and so are most of the closest nodes';
    const isDead = probedHosts.isDead(dead.owner, takeoverWaitMsOf(dead.owner, this.#deadAfterMs));
    return (await abortable(isDead, this.#signal)) ? this.#runBallot(dead) : retryAfter(this.#pauseMs);
  }

  /** Runs one ballot, and turns its outcome into a decision or a pause before the next round. */
  async #runBallot(dead: DeadOwner): Promise<RoundResult> {
    const { contacts } = this.#deps;
    const isTakeOver = dead.stamp > NO_STAMP;
    const ownContact = isTakeOver ? contacts.activeRegistration(this.#contact.id) : undefined;
    // With the other host dead, our existing registration has the id, so no vote is needed. `lose` only names
    // the owner: the caller sees that it is this node, and reports success.
    if (ownContact !== undefined) return { type: 'lose', owner: ownContact };
    const doAllPledge = this.#deps.groupTerms?.doAllPledge;
    if (!doAllPledge && this.#deps.self.mayHaveHiddenTwin && (await this.#meetsTwin())) {
      this.#whyUndecided = 'another process with the key of this node claims it, too';
      return retryAfter(2 * this.#pauseMs * randomFraction(this.#deps.options.runtime));
    }
    const startedAt = this.#now;
    if (this.keeps === 'none') this.keeps = 'own';
    const outcome = await this.#askVoters(dead);
    const tookMs = this.#now - startedAt;
    // A split vote says nothing new about the owner. Nor does a granted one, until the pledges have been asked for.
    const mayTrustVoters = this.#backoff.splits < SPLITS_WITHOUT_FIND;
    const isSplit = (outcome.type === 'yield' || outcome.type === 'retry') && mayTrustVoters;
    const awaitsPledges = outcome.type === 'granted' && this.pledge !== undefined;
    this.#hasTriedTakeOver ||= isTakeOver && !isSplit && !awaitsPledges;
    // Keep our reservations if we have won or will retry shortly. Otherwise voters may give them to others.
    this.keeps = ['granted', 'retry', 'changing'].includes(outcome.type) ? 'all' : 'none';
    if (outcome.type !== 'granted') return this.#retryAfterFailedBallot(outcome, tookMs);
    // If the ballot took this long, for example because this process was paused, the holders may have given our
    // reservations to another claimant. So we discard the win and start another round.
    if (tookMs >= times.reservedMs) return RETRY_AT_ONCE;
    const voteAgain = () => this.#voteAgain(dead);
    return { type: 'win', dead, holders: outcome.holders, ballotStartedAt: startedAt, voteAgain };
  }

  /** A claimant holds up its rivals with the pledges that it has asked for. So it gives them back if its ballot is slow. */
  #askVoters(dead: DeadOwner): BallotOutcome | Promise<BallotOutcome> {
    const { groupTerms, alarms } = this.#deps;
    const { pledge } = this;
    const ballot = this.#shared.ballots.run(this.#contact.id, dead, this.#signal, () => {
      this.keeps = 'all';
      // The first requests for pledges leave together with those for votes, and so cost no round trip. Later ones have rivals.
      if (groupTerms?.doAllPledge && pledge?.hasAsked === false && !this.#signal.aborted) pledge.ask();
    });
    if (pledge === undefined || !(ballot instanceof Promise)) return ballot;
    const alarm = alarms.after(PLEDGES_WAIT_MS, () => {
      mark('a claimant gives its pledges back during a slow ballot', () => pledge.hasAsked);
      pledge.stopAsking();
    });
    return ballot.finally(() => alarm.cancel());
  }

  /**
   * Voters cannot tell two client-only processes with one key apart, and would grant the id to both. Without pledges, each first says
   * that it is claiming, and then asks the other through the relays. At least one of them sees the other, and backs off.
   */
  async #meetsTwin(): Promise<boolean> {
    this.keeps = 'all';
    const isClaimed = await abortable(this.#deps.registrar.isClaimedByTwin(this.#contact.id), this.#signal);
    if (isClaimed) this.keeps = 'none';
    return isClaimed;
  }

  /** Records why the ballot has failed, and chooses the pause before the next round. */
  #retryAfterFailedBallot(
    outcome: Exclude<BallotOutcome, { type: 'granted' }>,
    ballotMs: number,
  ): RoundResult {
    switch (outcome.type) {
      case 'taken': {
        const isNewRegistration = this.#noteRegistration(outcome.stamp);
        // Look for the host of a new registration at once. If we already knew of it, pause to avoid a tight loop.
        if (!isNewRegistration) return retryAfter(this.#pauseMs);
        this.#whyUndecided = this.#whyNotFound;
        return RETRY_AT_ONCE;
      }
      case 'changing':
        this.#whyUndecided = 'its holders are joining or closing';
        return retryAfter(SHORT_PAUSE_FRACTION * this.#pauseMs);
      case 'forming':
        this.#whyUndecided = `this node has not met more than half of expect: ${this.#deps.options.expected} yet`;
        return retryAfter(SHORT_PAUSE_FRACTION * this.#pauseMs);
      case 'noQuorum':
        this.#whyUndecided = `fewer nodes respond than quorum: ${(this.pledge?.book.terms ?? this.#deps.options).quorum}`;
        return retryAfter(this.#pauseMs);
      case 'uneven':
        this.#whyUndecided = 'a partition has just healed, or some nodes reach both of its sides';
        return retryAfter(this.#pauseMs);
      case 'undecided':
        this.#whyUndecided = 'most holders are silent';
        return retryAfter(this.#pauseMs);
      case 'abstained':
        this.#whyUndecided = HOLDERS_ABSTAIN;
        return retryAfter(this.#pauseMs);
      case 'yield':
      case 'retry':
        this.#whyUndecided = 'other hosts claim it, too';
        return retryAfter(this.#backoff.after(outcome.type, ballotMs));
    }
  }

  /**
   * Repeats the ballot, for when our reservations may have expired before the holders stored our contact.
   * Resolves to whether the id is granted again. Only other nodes are asked: we have registered the id by now,
   * and would refuse our own claim.
   */
  async #voteAgain(dead: DeadOwner): Promise<boolean> {
    const ballot = this.#shared.ballots.askOthers(this.#contact.id, dead, this.#signal);
    const { type } = await ballot.catch((error) => this.#retryOrThrow(error));
    return type === 'granted';
  }

  /** Turns a transient error into another round. @throws any other error, and the signal's reason after an abort. */
  #retryOrThrow(error: unknown): RoundResult {
    this.keeps = 'none';
    if (!isTransient(error)) throw error;
    // After a pause, a lookup and the claim can time out together.
    this.#signal.throwIfAborted();
    const mayBeOnlyNode = error.code === 'ERR_NO_NODES' && this.#deps.options.expected !== 1;
    const { state, seeksOthers } = this.#deps.bootstrap;
    this.#whyUndecided =
      mayBeOnlyNode && !seeksOthers
        ? `${error.message}. A node claims alone only with \`expect: 1\``
        : error.message;
    if (mayBeOnlyNode && state === 'alone')
      this.#deps.reports.raise({
        name: 'isolated',
        key: 'claims',
        warning: new DisgoverError('NO_NODES', seeksOthers ? SEEDS_LEAD_NOWHERE : WAITS_FOR_SECOND_NODE),
        lasts: () => this.#deps.bootstrap.state !== 'joined',
        isLoud: true,
      });
    return retryAfter(this.#pauseMs);
  }
}
