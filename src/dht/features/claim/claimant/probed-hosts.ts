// Probes the unresponsive hosts whose ids are being claimed. A process dies as a whole, so all claims for a
// host's ids share one record and one series of PINGs. The host's "silence" is the time since that record
// began.
//
// Invariant: a host counts as dead only if it has responded to nothing for the entire wait. A record exists
// only while the host is being probed, and any response deletes it, however late. So a host whose event loop
// keeps blocking, but that responds in between, keeps its ids.
//
// The silence restarts from zero in five cases:
// - This node cannot reach a majority. It may be on the smaller side of a partition, while the host renews
//   its leases on the other side.
// - A witness, one of the nodes that renew the host's leases, has heard from the host. If only some links are
//   broken, both the host and this node reach a majority, so we ask the witnesses while a lease may be running.
// - A claim meets a longer lease of the host after we have stopped asking the witnesses. The host may have been
//   renewing that lease all along.
// - A holder has received a new registration from the host. A host can come back and win a name while all our
//   probes are still dialling.
// - A new process at the host's address reports that it is starting, and so may still register the ids. Actors
//   have ended with the old process, so their claims stop waiting.
//
// A dial that starts during a partition can fail after the partition heals. So before the first takeover, one
// more probe must fail on a new dial.
//
// All of this is needed only to judge that a host is dead. A host whose pledges decide that is merely probed, so that the
// waiting claims notice its return.

import { DisgoverError } from '../../../../base/errors.js';
import { limits } from '../../../../base/limits.js';
import { mark } from '../../../../base/mark.js';
import { type Abortable, abortable } from '../../../../base/runtime/abort.js';
import { LazyMap } from '../../../../base/runtime/lazy-map.js';
import { randomFraction } from '../../../../base/runtime/random.js';
import { withResolvers } from '../../../../base/runtime/with-resolvers.js';
import { addressesOf } from '../../../../base/wire/addresses.js';
import { EncodedContact } from '../../../../base/wire/contact-codec.js';
import { wasNotDialled } from '../../../../net/session/dial-policy.js';
import type { RoundTrip } from '../../../../net/session/round-trip.js';
import type { HostChecks, HostChecksDeps } from '../../../entities/confirm/host-checks.js';
import { askAbout } from '../../../entities/confirm/questions.js';
import {
  type Confirmation,
  endsAtRestart,
  type HostCopy,
  hasOwnAddress,
  hostKeyOf,
} from '../../../entities/contacts/copy.js';
import type { NodeDeps } from '../../../entities/deps.js';
import type { Liveness } from '../../../kademlia/liveness/liveness.js';
import type { Majority } from '../../../kademlia/majority/majority.js';
import { times } from '../../../times.js';
import type { GroupSize } from '../group/group-size.js';
import type { Marks } from '../marks.js';
import { witnessCountOf } from '../owner/witnesses.js';

export type ProbedHostsDeps = HostChecksDeps &
  Pick<NodeDeps, 'options' | 'routing'> & {
    readonly majority: Pick<Majority, 'reachesMajority' | 'pingTimeoutMs'>;
    readonly hostChecks: Pick<HostChecks, 'ask'>;
    readonly groupSize: Pick<GroupSize, 'reachesQuorum'>;
    readonly roundTrip: Pick<RoundTrip, 'pauseMs'>;
    readonly liveness: Pick<Liveness, 'recentlySilentNodes' | 'prolongQuarantine'>;
  };

interface SilentHost {
  readonly key: string;
  /** The node id in the host's newest registration that claims have seen. */
  id?: HostCopy['host'];
  /** When the wait for this host began. It is reset whenever the host may still be running. */
  silentSince: number;
  /** Whether a claim needs to know that the host is dead. */
  isJudged?: boolean;
  /** The longest lease among the host's copies that claims have seen. */
  longestLeaseMs: number;
  /** The `stamp` of the host's newest registration that claims have seen. */
  newestStamp: number;
  /** When a new process at the host's address first reported that it is starting. */
  restartedAt?: number;
  /** Another node that has just reported hearing from the host. */
  heardBy?: EncodedContact | undefined;
  /** A denial that has ended the silence, and the copy that it is about. */
  response?: { readonly copy: HostCopy; readonly confirmation: Confirmation };
  /** When a claim last needed the record. */
  lastNeededAt: number;
  /** False if we cannot or may not dial the host. Claims then run finds, which make the holders ping it. */
  canProbe: boolean;
  /** The result of `#runFinalCheck`, shared by all claims. A false result is cleared, so that it is run again. */
  finalCheck?: Promise<boolean> | undefined;
  /** From 0 to 1: the delay of this node's batches of claims, as a fraction of the time between two batches. */
  readonly wakePhase: number;
  /** One wake-up callback for each claim that is waiting for this host. */
  readonly waitingClaims: Set<() => void>;
  /** Further callbacks of the claims for which a restart of the host is a response. */
  readonly waitingForRestart: Set<() => void>;
}

/**
 * How long an unused record is kept. A dead host's actors are claimed one by one as calls arrive, and the
 * later claims should not have to wait again.
 */
const LINGER_MS = 30_000;
/** The final check that a host is dead starts halfway through a claim's default wait, so as not to prolong it. */
const FINAL_CHECK_AFTER_MS = limits.claimDeadMs / 2;
/** The usual pause between two checks that this node reaches most nodes. */
const MAJORITY_CHECK_PAUSE_MS = 3 * times.probeMs;
/**
 * Replaces LINGER_MS for a host that we cannot ping. It is short, because we would not notice the host's return.
 */
const UNPROBED_LINGER_MS = 6 * times.probeMs;

/**
 * The longest random delay before a waiting claim resumes, if it needs a find. Each gets its own delay, which spreads their
 * first finds over all holders: each holder takes a second to detect the dead host, and those seconds then overlap.
 */
const WAKE_JITTER_MS = 200;
/**
 * Claims of leased ids need no find, and share their requests if they resume together. But then the first node to wake
 * would win them all. So each joins one of these batches at random, and the batches are spread over a part of the lease.
 */
const WAKE_BATCHES = 8;
const SPREAD_OF_LEASE = 0.1;
const MAX_SPREAD_MS = 1_000;

export class ProbedHosts {
  readonly #deps: ProbedHostsDeps;
  // Holds only the hosts that a claim is waiting for, or has needed within the last LINGER_MS.
  readonly #hosts = new LazyMap<string, SilentHost>();
  readonly #marks: Pick<Marks, 'isPledged'>;

  constructor(deps: ProbedHostsDeps, marks: Pick<Marks, 'isPledged'>) {
    this.#marks = marks;
    this.#deps = deps;
  }

  get size(): number {
    return this.#hosts.size;
  }

  /** Starts or continues probing the host of a copy that a find returned. Returns when its silence began. */
  startProbing(copy: HostCopy): number {
    const host = this.#probedHostOf(copy);
    host.lastNeededAt = this.#now;
    return host.silentSince;
  }

  /**
   * Probes the host of a copy that may be outdated, for as long as the find runs. The record outlasts the find
   * only if `startProbing` follows: our probes alone do not show that the host is silent towards other nodes.
   */
  probeDuring(copy: HostCopy, find: Promise<unknown>): void {
    const { waitingClaims } = this.#probedHostOf(copy);
    const stopWaiting = () => void waitingClaims.delete(stopWaiting);
    waitingClaims.add(stopWaiting);
    find.then(stopWaiting, stopWaiting);
  }

  #probedHostOf(copy: HostCopy): SilentHost {
    const key = hostKeyOfCopy(copy);
    const existingHost = this.#hosts.get(key);
    const host = existingHost ?? this.#addHost(key);
    this.#updateFromCopy(host, copy);
    if (existingHost === undefined) {
      this.#deps.routing.verifyWaitingNodes();
      void this.#keepProbing(host, copy);
    }
    if (!host.isJudged && !this.#marks.isPledged(copy)) {
      host.isJudged = true;
      this.#restartSilence(host);
      void this.#watchForPartition(host, copy);
    }
    return host;
  }

  #addHost(key: string): SilentHost {
    const host: SilentHost = {
      key,
      silentSince: this.#now,
      longestLeaseMs: 0,
      newestStamp: 0,
      lastNeededAt: Number.NEGATIVE_INFINITY,
      canProbe: true,
      wakePhase: randomFraction(this.#deps.options.runtime),
      waitingClaims: new Set(),
      waitingForRestart: new Set(),
    };
    this.#hosts.set(key, host);
    return host;
  }

  #updateFromCopy(host: SilentHost, copy: HostCopy): void {
    const { leaseMs = 0 } = copy;
    const hasUnwatchedLease = leaseMs > host.longestLeaseMs && !this.#mayStillHaveLease(host);
    if (hasUnwatchedLease || wasRegisteredDuringSilence(copy, host)) this.#restartSilence(host);
    host.longestLeaseMs = Math.max(host.longestLeaseMs, leaseMs);
    if (copy.stamp >= host.newestStamp) host.id = copy.host;
    host.newestStamp = Math.max(host.newestStamp, copy.stamp);
  }

  /** Whether a find has shown that the host is silent, and our own probes have gone unanswered since. */
  isKnownSilent({ contact, host: id }: Pick<HostCopy, 'contact' | 'host'>): boolean {
    const host = this.#hosts.get(hostKeyOf(contact, id));
    if (host === undefined || !host.canProbe || host.restartedAt !== undefined) return false;
    return host.lastNeededAt > Number.NEGATIVE_INFINITY;
  }

  /** Stops probing the copy's host, because it has responded to a holder. */
  stopProbing(copy: HostCopy): void {
    if (this.size > 0) this.#forgetHostAndWakeClaims(hostKeyOfCopy(copy));
  }

  /** Stops probing a host that is back from a pause. Its earlier silence must not count against its renewed lease. */
  onHostResumed(node: EncodedContact): void {
    const key = hostKeyOf(node, node.id);
    if (this.#hosts.get(key)?.id === node.id) this.#forgetHostAndWakeClaims(key);
  }

  /** When a new process at the host's address first reported that it is starting, if one has. */
  restartedAt(copy: HostCopy): number | undefined {
    return this.#hosts.get(hostKeyOfCopy(copy))?.restartedAt;
  }

  /**
   * Waits for the host to respond, at most until about the given time. Resolves to its denial if that is about this
   * copy, and otherwise to whether it responded.
   */
  async awaitResponse(copy: HostCopy, until: number, signal: Abortable): Promise<Confirmation | boolean> {
    const host = this.#hosts.get(hostKeyOfCopy(copy));
    // A response deletes the host's record, so a missing record counts as a response.
    if (host === undefined) return true;
    const { promise: woken, resolve: wake } = withResolvers();
    const alarm = this.#deps.alarms.after(this.#waitMsFor(host, copy, until), wake);
    let hasRestarted = false;
    const onRestart = () => {
      hasRestarted = true;
      wake();
    };
    host.waitingClaims.add(wake);
    if (endsAtRestart(copy)) host.waitingForRestart.add(onRestart);
    try {
      await abortable(woken, signal);
    } finally {
      alarm.cancel();
      host.waitingClaims.delete(wake);
      host.waitingForRestart.delete(onRestart);
    }
    host.lastNeededAt = this.#now;
    const { response } = host;
    const isAboutCopy = response?.copy.contact.id === copy.contact.id && response.copy.stamp === copy.stamp;
    return isAboutCopy ? response.confirmation : hasRestarted || !this.#isStillProbing(host);
  }

  /**
   * Asks a host that has just responded to a probe about another copy. Never rejects. The question must be as patient as
   * the probe, or a slow host would be too alive for a takeover, and too late to say that it has given the id up.
   */
  async askAgain(copy: HostCopy): Promise<Confirmation> {
    const confirmation = await this.#deps.hostChecks.ask(copy);
    if (confirmation.type !== 'silent' || confirmation.isStarting || confirmation.isRefused)
      return confirmation;
    const patiently = { extraMs: limits.requestCeilingMs };
    return askAbout(copy, false, this.#deps, this.#now, patiently).catch(() => confirmation);
  }

  #drawJitterMs({ wakePhase }: SilentHost, leaseMs: number | undefined): number {
    const fraction = randomFraction(this.#deps.options.runtime);
    if (!leaseMs) return WAKE_JITTER_MS * fraction;
    const batchMs = Math.min(SPREAD_OF_LEASE * leaseMs, MAX_SPREAD_MS) / WAKE_BATCHES;
    return batchMs * (Math.floor(WAKE_BATCHES * fraction) + wakePhase);
  }

  #waitMsFor(host: SilentHost, { leaseMs }: HostCopy, until: number): number {
    const jitterMs = host.waitingClaims.size > 0 ? this.#drawJitterMs(host, leaseMs) : 0;
    const remainingMs = until + jitterMs - this.#now;
    // If we cannot ping the host ourselves, wake the claim early so that it checks on the host with a find.
    return host.canProbe ? remainingMs : Math.min(remainingMs, times.probeMs);
  }

  /**
   * Whether the host has been unresponsive for `minSilenceMs` while most of the id's closest nodes answered.
   * Never rejects.
   */
  async isDead(copy: HostCopy, minSilenceMs: number): Promise<boolean> {
    const host = this.#hosts.get(hostKeyOfCopy(copy));
    if (host === undefined) return false;
    host.finalCheck ??= this.#runFinalCheck(host, copy);
    const hasPassed = await host.finalCheck;
    if (!hasPassed) host.finalCheck = undefined;
    // The check counts only if it has passed, and `#restartSilence` has not cleared it while we were waiting.
    if (host.finalCheck === undefined) return false;
    return this.#isStillProbing(host) && this.#now >= host.silentSince + minSilenceMs;
  }

  /**
   * Probes the host one last time, over a new connection. Resolves to whether we reached a majority both before
   * and after. The result does not say whether the host responded: the caller learns that from `#isStillProbing`,
   * which a response makes false.
   */
  async #runFinalCheck(host: SilentHost, copy: HostCopy): Promise<boolean> {
    const { majority, alarms, liveness } = this.#deps;
    if (!(await this.#reachesMajority(copy))) return false;
    const hostAsVoter = liveness.recentlySilentNodes().filter(({ id }) => id === copy.host);
    // This call only saves time. If the host is also a voter, the coming ballot must confirm that it is
    // unresponsive, and can then reuse the check that starts here.
    void this.#reachesMajority(copy, hostAsVoter);
    await Promise.race([
      this.#probe(host, copy, { overNewDial: true }),
      alarms.sleep(majority.pingTimeoutMs),
    ]);
    return this.#reachesMajority(copy);
  }

  /**
   * Keeps resetting `host.silentSince` while the host may only be cut off from us: that is, while we reach no
   * majority, or another node still hears from the host.
   */
  async #watchForPartition(host: SilentHost, copy: HostCopy): Promise<void> {
    let hadMajority = true;
    while (this.#isStillProbing(host)) {
      const { heardBy } = host;
      host.heardBy = undefined;
      const isHeardByOthers = heardBy !== undefined;
      const canReachOthers = hadMajority || isHeardByOthers;
      if (canReachOthers && this.#mayStillHaveLease(host)) this.#askWitnesses(host, copy, heardBy);
      // If another node hears from the host, `silentSince` is reset anyway, so skip the majority check.
      const hasMajority = !isHeardByOthers && (await this.#reachesMajority(copy));
      // Unless both this check and the previous one reached a majority, we may have been cut off in between. That
      // time must not count against the host, so the wait starts again.
      if (!hasMajority || !hadMajority) this.#restartSilence(host);
      hadMajority = hasMajority;
      const isCutOff = !hasMajority && !isHeardByOthers;
      await this.#deps.alarms.sleep(
        this.#pauseBeforeCheck(isCutOff ? times.probeMs : MAJORITY_CHECK_PAUSE_MS, host),
      );
    }
  }

  #mayStillHaveLease(host: SilentHost): boolean {
    return this.#now < host.silentSince + host.longestLeaseMs;
  }

  /**
   * The pause before we check again that we reach a majority. Each check pings many nodes, so the pause grows
   * when responses are slow, up to a quarter of the host's lease.
   */
  #pauseBeforeCheck(usualMs: number, host: SilentHost): number {
    const slowness = this.#deps.roundTrip.pauseMs / limits.requestFloorMs;
    return Math.max(usualMs, Math.min(slowness * usualMs, host.longestLeaseMs / 4));
  }

  #restartSilence(host: SilentHost): void {
    host.silentSince = this.#now;
    host.finalCheck = undefined;
  }

  /**
   * Asks the host's closest nodes (its witnesses) when they last heard from it. Resets `host.silentSince` if one
   * of them has heard from it since then.
   * @param soleWitness If given, only this node is asked.
   */
  #askWitnesses(host: SilentHost, { contact, host: id }: HostCopy, soleWitness?: EncodedContact): void {
    const { routing, options, client } = this.#deps;
    if (id === undefined) return;
    // A client-only host is named by its id alone. Only its relays then say when they have heard from it.
    const hostContact = EncodedContact.from(
      hasOwnAddress(contact) ? { id, transport: addressesOf(contact) } : { id },
    );
    const askedAt = this.#now;
    const { silentSince } = host;
    const ask = async (witness: EncodedContact) => {
      const heardMsAgo = await client.askWitness(witness, hostContact).catch(() => undefined);
      const wasHeardDuringSilence = heardMsAgo !== undefined && askedAt - heardMsAgo > silentSince;
      if (!wasHeardDuringSilence) return;
      host.silentSince = Math.max(host.silentSince, askedAt);
      host.heardBy ??= witness;
    };
    const witnesses = soleWitness ? [soleWitness] : routing.closest(hostContact.key, witnessCountOf(options));
    for (const witness of witnesses) if (witness.id !== id) void ask(witness);
  }

  /**
   * Whether most of the nodes closest to the copy's id respond to a PING, and none of `silentNodes` does. With the option
   * `quorum`, so many nodes must respond, too.
   */
  async #reachesMajority(copy: HostCopy, silentNodes: readonly EncodedContact[] = []): Promise<boolean> {
    const { majority, groupSize } = this.#deps;
    const checks = [majority.reachesMajority(copy.contact.key, [], silentNodes), groupSize.reachesQuorum()];
    return !(await Promise.all(checks)).includes(false);
  }

  get #now(): number {
    return this.#deps.options.runtime.now();
  }

  #isStillProbing(host: SilentHost): boolean {
    return this.#hosts.get(host.key) === host;
  }

  #forgetHostAndWakeClaims(key: string): void {
    const host = this.#hosts.get(key);
    this.#hosts.delete(key);
    for (const wake of host?.waitingClaims ?? []) wake();
  }

  /**
   * Probes the host every times.probeMs, until it responds or no claim needs its record any more. While no claim waits,
   * fewer probes are enough.
   */
  async #keepProbing(host: SilentHost, copy: HostCopy): Promise<void> {
    for (let round = 0; this.#isStillProbing(host); round++) {
      const hasClaims = host.waitingClaims.size > 0;
      // The final check has a probe of its own. It runs ahead of time, so that the claims find its result cached.
      if (hasClaims && host.isJudged && this.#isFinalCheckDue(host)) void this.isDead(copy, 0);
      else if (hasClaims || round % this.#roundsPerIdleProbe(host) === 0)
        void this.#probe(host, copy, { overNewDial: false });
      this.#keepOutOfLookups(copy);
      const dueAt = this.#now + times.probeMs;
      await this.#deps.alarms.sleep(times.probeMs);
      this.#discountOwnStall(host, this.#now - dueAt);
      if (!this.#isNeededByClaims(host) && this.#isStillProbing(host))
        this.#forgetHostAndWakeClaims(host.key);
    }
  }

  /** A host whose leases have run out owns nothing when it returns, so its return need not be noticed at once. */
  #roundsPerIdleProbe(host: SilentHost): number {
    return host.longestLeaseMs > 0 && !this.#mayStillHaveLease(host) ? 4 : 2;
  }

  #isFinalCheckDue(host: SilentHost): boolean {
    return host.finalCheck === undefined && this.#now - host.silentSince >= FINAL_CHECK_AFTER_MS;
  }

  /** Makes lookups skip the host until after the next probe. It may be a holder too, and would delay our finds. */
  #keepOutOfLookups(copy: HostCopy): void {
    if (copy.host !== undefined)
      this.#deps.liveness.prolongQuarantine(copy.host, copy.contact, 2 * times.probeMs);
  }

  /** While this process was stalled it sent no probes, so that time does not count against the host. */
  #discountOwnStall(host: SilentHost, stalledMs: number): void {
    if (stalledMs > times.probeMs) host.silentSince = Math.min(host.silentSince + stalledMs, this.#now);
  }

  #isNeededByClaims(host: SilentHost): boolean {
    if (host.waitingClaims.size > 0) return true;
    const lingerMs = host.canProbe ? LINGER_MS : UNPROBED_LINGER_MS;
    return this.#now - host.lastNeededAt <= lingerMs;
  }

  async #probe(host: SilentHost, copy: HostCopy, { overNewDial }: { overNewDial: boolean }): Promise<void> {
    const isOutranked = false;
    // Even a late response shows that the host is running, so `extraMs` extends the request's timeout.
    const pingOptions = { extraMs: limits.requestCeilingMs, anew: overNewDial };
    try {
      const confirmation = await askAbout(copy, isOutranked, this.#deps, this.#now, pingOptions);
      if (confirmation.type === 'denied') host.response = { copy, confirmation };
      if (this.#isStillProbing(host)) this.#onProbeResult(host, confirmation);
    } catch (error) {
      if (!(error instanceof DisgoverError)) this.#deps.reports.fault(error);
      else if (wasNotDialled(error)) this.#onCannotDial(host);
    }
  }

  /**
   * Stops probing a host that has responded. The exception is a host that reports that it is still starting: it
   * may yet register its ids, so we keep probing it and start the wait again.
   */
  #onProbeResult(host: SilentHost, confirmation: Confirmation): void {
    if (confirmation.type !== 'silent') return this.#forgetHostAndWakeClaims(host.key);
    if (!confirmation.isStarting) return;
    host.silentSince = this.#now;
    host.restartedAt ??= this.#now;
    for (const onRestart of host.waitingForRestart) onRestart();
    // In a crash loop, the host is neither silent for long, nor up for long. So the claims must ask it right now.
    const isInCrashLoop = this.#now >= host.restartedAt + times.restartGraceMs;
    if (isInCrashLoop) for (const wake of host.waitingClaims) wake();
  }

  /** Wakes the waiting claims, which from now on have to check on the host with finds. */
  #onCannotDial(host: SilentHost): void {
    if (!host.canProbe) return;
    host.canProbe = false;
    for (const wake of host.waitingClaims) wake();
  }
}

/** Whether the copy shows that its host was running while it did not respond to us. */
function wasRegisteredDuringSilence(copy: HostCopy, host: SilentHost): boolean {
  const wasConfirmedDuringSilence = (copy.seenAt ?? host.silentSince) > host.silentSince;
  // `seenAt` alone is no proof: a node that forwards between two transports reports every copy as just confirmed.
  // So we also require a registration that is newer than any we have seen from this host.
  const isNewRegistration = copy.stamp > host.newestStamp;
  mark(
    'a known copy of a silent host looks newly confirmed',
    () => wasConfirmedDuringSilence && !isNewRegistration,
  );
  return wasConfirmedDuringSilence && isNewRegistration;
}

function hostKeyOfCopy({ contact, host }: HostCopy): string {
  return hostKeyOf(contact, host);
}
