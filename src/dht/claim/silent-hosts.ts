// Probes the unresponsive hosts whose ids are being claimed. A process dies as a whole, so all claims for a
// host's ids share one record and one series of PINGs. The host's "silence" is the time since that record
// began.
//
// Invariant: a host counts as dead only if it has responded to nothing for the entire wait. A record exists
// only while the host is being probed, and any response deletes it, however late. So a host whose event loop
// keeps blocking, but that responds in between, keeps its ids.
//
// The silence restarts from zero in three cases:
// - This node cannot reach a majority. It may be on the smaller side of a partition, while the host renews
//   its leases on the other side.
// - One of the host's witnesses (`leases.ts`) has heard from the host. If only some links are broken, both
//   the host and this node reach a majority, so we ask the witnesses for as long as a lease may be running.
// - A holder has received a new registration from the host. A host can come back and win a name while all our
//   probes are still dialling.
//
// A dial that starts during a partition can fail after the partition heals. So before the first takeover, one
// more probe must fail on a new dial.

import { DisgoverError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { type Abortable, abortable } from '../../base/runtime/abort.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { randomFraction } from '../../base/runtime/random.js';
import { withResolvers } from '../../base/runtime/with-resolvers.js';
import { addressesOf } from '../../base/wire/addresses.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import { wasNotDialled } from '../../net/session/dial-policy.js';
import type { HostChecksDeps } from '../confirm/host-checks.js';
import { askAbout } from '../confirm/questions.js';
import { type HostCopy, hasOwnAddress, hostKeyOf } from '../contacts/copy.js';
import type { NodeDeps } from '../deps.js';
import type { Liveness } from '../liveness/liveness.js';
import type { Quorum } from '../liveness/quorum.js';
import { times } from '../times.js';

export type SilentHostsDeps = HostChecksDeps &
  Pick<NodeDeps, 'options' | 'routing'> & {
    readonly quorum: Pick<Quorum, 'reachesMajority' | 'pingMs'>;
    readonly roundTrip: { readonly pauseMs: number };
    readonly liveness: Pick<Liveness, 'recentlySilentNodes'>;
  };

interface SilentHost {
  /** When the host's silence began, or was last restarted. */
  since: number;
  /** The longest lease among the host's copies that claims have seen. */
  leaseMs: number;
  /** The latest stamp among those copies. Registrations up to this stamp predate the silence. */
  stamp: number;
  /** When a new process at the host's address first reported that it is starting. */
  restartedAt?: number;
  /** A witness that has just reported hearing from the host. */
  heardBy?: EncodedContact | undefined;
  /** When a claim last needed the record. */
  usedAt: number;
  /** False if this node is forbidden or unable to dial the host. Claims then probe it through their finds. */
  canProbe: boolean;
  /** The final check that the host is unresponsive while a majority responds. Cleared if the check fails. */
  finalCheck?: Promise<boolean> | undefined;
  /** One wake-up callback for each claim that is waiting for this host. */
  readonly waiting: Set<() => void>;
}

/**
 * How long an unused record is kept. A dead host's actors are claimed one by one as calls arrive, and the
 * later claims should not have to wait again.
 */
const LINGER_MS = 30_000;
/**
 * After this much silence, `finalCheck` starts. It overlaps with the wait of the claims, and so adds no delay.
 */
const FINAL_CHECK_AFTER_MS = limits.claimDeadMs / 2;
/** The usual pause between two checks that this node reaches most nodes. */
const MAJORITY_MS = 3 * times.probeMs;
/** Replaces LINGER_MS for a host that we cannot probe. Only repeated finds show that it is still unresponsive. */
const UNPROBED_MS = 6 * times.probeMs;

/**
 * Waiting claims resume in random order within this time, so that their first finds are spread over all
 * holders. Each holder needs a second to detect that the host is unresponsive, and this way they do so in
 * parallel.
 */
const SPREAD_MS = 200;

export class SilentHosts {
  readonly #deps: SilentHostsDeps;
  // Holds only the hosts that a claim has needed within the last LINGER_MS.
  readonly #hosts = new LazyMap<string, SilentHost>();

  constructor(deps: SilentHostsDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#hosts.size;
  }

  /** Starts or continues probing the host of a copy that a find returned. Returns when its silence began. */
  startProbing(copy: HostCopy): number {
    const key = keyOf(copy);
    const known = this.#hosts.get(key);
    const host = known ?? {
      since: this.#now,
      leaseMs: 0,
      stamp: 0,
      usedAt: 0,
      canProbe: true,
      waiting: new Set(),
    };
    host.usedAt = this.#now;
    host.leaseMs = Math.max(host.leaseMs, copy.leaseMs ?? 0);
    this.#hosts.set(key, host);
    // A copy that was confirmed after the silence began shows that the host was running. But a bridge (a node
    // that connects two transports) reports every copy as just confirmed, so the stamp must be new too.
    if (copy.stamp > host.stamp && (copy.seenAt ?? host.since) > host.since) this.#restartSilence(host);
    host.stamp = Math.max(host.stamp, copy.stamp);
    if (known !== undefined) return host.since;
    void this.#keepProbing(key, host, copy);
    void this.#followMajority(key, host, copy);
    return host.since;
  }

  /** Stops probing the copy's host, because it has responded to a holder. */
  stopProbing(copy: HostCopy): void {
    if (this.size > 0) this.#stopProbing(keyOf(copy));
  }

  /** Whether a new process at the host's address has reported that it is starting. */
  hasRestarted(copy: HostCopy): boolean {
    return this.#hosts.get(keyOf(copy))?.restartedAt !== undefined;
  }

  /** Whether a restarted host's grace period for registering its ids is over. A crash loop does not extend it. */
  isRestartGraceOver(copy: HostCopy): boolean {
    const restartedAt = this.#hosts.get(keyOf(copy))?.restartedAt;
    return restartedAt !== undefined && this.#now >= restartedAt + times.startingMs;
  }

  /**
   * Waits until the host responds or `until` is reached, and resolves to whether it responded. If we cannot
   * probe the host, the wait ends early so that the claim can run another find.
   */
  async awaitResponse(copy: HostCopy, until: number, signal: Abortable): Promise<boolean> {
    const key = keyOf(copy);
    const host = this.#hosts.get(key);
    if (host === undefined) return true;
    const spreadMs = host.waiting.size > 0 ? SPREAD_MS * randomFraction(this.#deps.options.runtime) : 0;
    const ms = Math.min(
      until + spreadMs - this.#now,
      host.canProbe ? Number.POSITIVE_INFINITY : times.probeMs,
    );
    const { promise: woken, resolve: wake } = withResolvers();
    const alarm = this.#deps.alarms.after(ms, wake);
    host.waiting.add(wake);
    try {
      await abortable(woken, signal);
    } finally {
      alarm.cancel();
      host.waiting.delete(wake);
    }
    host.usedAt = this.#now;
    return this.#hosts.get(key) !== host;
  }

  /**
   * Whether the copy's host has been unresponsive for `ms` while most of the id's closest nodes answered.
   * Never rejects.
   */
  async isDead(copy: HostCopy, ms: number): Promise<boolean> {
    const key = keyOf(copy);
    const host = this.#hosts.get(key);
    if (host === undefined) return false;
    host.finalCheck ??= this.#runFinalCheck(key, host, copy);
    const hasPassed = await host.finalCheck;
    if (!hasPassed) host.finalCheck = undefined;
    // While we waited, the silence may have restarted, or a response may have deleted the host's record.
    return host.finalCheck !== undefined && this.#hosts.get(key) === host && this.#now >= host.since + ms;
  }

  /**
   * Probes the host over a new dial. Resolves to whether a majority responded both before and after the probe.
   * If the host itself responds, the probe deletes its record.
   */
  async #runFinalCheck(key: string, host: SilentHost, copy: HostCopy): Promise<boolean> {
    const { quorum, alarms, liveness } = this.#deps;
    if (!(await this.#reachesMost(copy))) return false;
    // The host may also be a voter, and a ballot's quorum check pings an unresponsive voter once more. Send
    // that PING now, so that the ballots can reuse its result.
    void this.#reachesMost(
      copy,
      liveness.recentlySilentNodes().filter(({ id }) => id === copy.host),
    );
    await Promise.race([this.#probe(key, host, copy, true), alarms.sleep(quorum.pingMs)]);
    return this.#reachesMost(copy);
  }

  /**
   * Keeps checking that this node reaches a majority, and that no witness hears from the host. Each failed
   * check restarts the host's silence, and so does the first successful check after a failure.
   */
  async #followMajority(key: string, host: SilentHost, copy: HostCopy): Promise<void> {
    for (let hadMajority = true; this.#hosts.get(key) === host; ) {
      const { heardBy } = host;
      host.heardBy = undefined;
      // Ask the witnesses while the host's lease may be running, unless we are cut off. If one of them heard
      // from the host last time (`heardBy`), ask only that one.
      if ((hadMajority || heardBy) && this.#now < host.since + host.leaseMs)
        this.#askWitnesses(host, copy, heardBy);
      // While a witness hears from the host, the silence restarts anyway, so skip the majority check.
      const hasMajority = heardBy === undefined && (await this.#reachesMost(copy));
      if (!hasMajority || !hadMajority) this.#restartSilence(host);
      hadMajority = hasMajority;
      const isCutOff = !hasMajority && heardBy === undefined;
      await this.#deps.alarms.sleep(this.#pauseBeforeCheck(isCutOff ? times.probeMs : MAJORITY_MS, host));
    }
  }

  /**
   * The pause before the next check. A check pings k nodes, so the pause grows when the group is slow, up to
   * a quarter of the lease.
   */
  #pauseBeforeCheck(usualMs: number, { leaseMs }: SilentHost): number {
    const slowness = this.#deps.roundTrip.pauseMs / limits.requestFloorMs;
    return Math.max(usualMs, Math.min(slowness * usualMs, leaseMs / 4));
  }

  #restartSilence(host: SilentHost): void {
    host.since = this.#now;
    host.finalCheck = undefined;
  }

  /**
   * Asks the host's closest nodes, or just the node `only`, when they last heard from the host. A time later
   * than `host.since` restarts the silence.
   */
  #askWitnesses(host: SilentHost, { contact, host: id }: HostCopy, only?: EncodedContact): void {
    const { routing, options, client } = this.#deps;
    // A client-only host cannot renew its lease without a relay, and the probes already ask its relays.
    if (id === undefined || !hasOwnAddress(contact)) return;
    const suspect = EncodedContact.from({ id, transport: addressesOf(contact) });
    const askedAt = this.#now;
    const { since } = host;
    const ask = async (witness: EncodedContact) => {
      const heardMs = await client.askWitness(witness, suspect).catch(() => undefined);
      if (heardMs === undefined || askedAt - heardMs <= since) return;
      host.since = Math.max(host.since, askedAt);
      host.heardBy ??= witness;
    };
    for (const witness of only ? [only] : routing.closest(suspect.key, options.k))
      if (witness.id !== id) void ask(witness);
  }

  /** Whether most of the id's k closest nodes respond, while the nodes in `unanswered` still do not. */
  #reachesMost(copy: HostCopy, unanswered: readonly EncodedContact[] = []): Promise<boolean> {
    return this.#deps.quorum.reachesMajority(copy.contact.key, [], unanswered);
  }

  get #now(): number {
    return this.#deps.options.runtime.now();
  }

  #stopProbing(key: string): void {
    const host = this.#hosts.get(key);
    this.#hosts.delete(key);
    for (const wake of host?.waiting ?? []) wake();
  }

  /** Probes the host every times.probeMs, until it responds or no claim needs its record any more. */
  async #keepProbing(key: string, host: SilentHost, copy: HostCopy): Promise<void> {
    while (this.#hosts.get(key) === host) {
      void this.#probe(key, host, copy);
      if (host.waiting.size > 0 && this.#now - host.since >= FINAL_CHECK_AFTER_MS) void this.isDead(copy, 0);
      // Keep the host quarantined, so that lookups skip it. The host is also a holder of some of its own ids,
      // and each find of those ids would otherwise wait for it.
      if (copy.host !== undefined) this.#deps.routing.onProbed(copy.host, copy.contact, 2 * times.probeMs);
      const dueAt = this.#now + times.probeMs;
      await this.#deps.alarms.sleep(times.probeMs);
      // If this process was stalled, it sent no probes, so subtract that time from the host's silence.
      const lateMs = this.#now - dueAt;
      if (lateMs > times.probeMs) host.since = Math.min(host.since + lateMs, this.#now);
      const isUnused =
        host.waiting.size === 0 && this.#now - host.usedAt > (host.canProbe ? LINGER_MS : UNPROBED_MS);
      if (isUnused && this.#hosts.get(key) === host) this.#stopProbing(key);
    }
  }

  /**
   * Pings the host once, over a new dial if `anew` is set. A response ends the probing, unless the host is
   * still starting, which only restarts its silence.
   */
  async #probe(key: string, host: SilentHost, copy: HostCopy, anew = false): Promise<void> {
    try {
      // Even a late response shows that the host is running, so `extraMs` extends the request's timeout.
      const confirmation = await askAbout(copy, false, this.#deps, this.#now, {
        extraMs: limits.requestCeilingMs,
        anew,
      });
      if (this.#hosts.get(key) !== host) return;
      if (confirmation.type !== 'silent') this.#stopProbing(key);
      else if (confirmation.isStarting) {
        host.since = this.#now;
        host.restartedAt ??= this.#now;
      }
    } catch (error) {
      if (!(error instanceof DisgoverError)) return this.#deps.reports.fault(error);
      if (!wasNotDialled(error) || !host.canProbe) return;
      host.canProbe = false;
      for (const wake of host.waiting) wake();
    }
  }
}

function keyOf({ contact, host }: HostCopy): string {
  return hostKeyOf(contact, host);
}
