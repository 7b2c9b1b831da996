// Probes the silent hosts that claims wait for.
//
// Death is a fact about a process, so a host is judged once for all its ids: all claims share one record of its
// silence, and the PINGs that test it.
//
// Invariant: a record exists only while its host is being probed, and ends with the host's first answer, however late.
// So a host is dead for a claim only if it has answered nothing for the whole time. A host whose event loop blocks
// again and again answers in between, and keeps its ids.
//
// Silence proves nothing while this node is on the smaller side of a partition: the host may be renewing its leases on
// the other side. So silence counts only from the time since which this node has reached most nodes. And since a dial
// that began during a partition may fail after it, one probe with a dial of its own must fail before the first take-over.
//
// If only some links are broken, both the host and this node reach most nodes. So while a lease runs, this node also asks
// the nodes at which the host would renew it. The silence starts anew if one of them has heard from the host during it.
// It also starts anew if a holder has got a new registration from the host. A host can return and win a name while all
// probes still wait for their dials.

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
    readonly quorum: Pick<Quorum, 'reachesMost' | 'pingMs'>;
    readonly roundTrip: { readonly pauseMs: number };
    readonly liveness: Pick<Liveness, 'silent'>;
  };

interface SilentHost {
  /** The start of its silence. */
  since: number;
  /** The longest lease of its copies that claims have met. */
  leaseMs: number;
  /** The latest stamp of those copies. Registrations up to it were made before the silence. */
  stamp: number;
  /** When a new process in its place has first said that it is starting. */
  restartedAt?: number;
  /** A node that has just said that it hears from the host. */
  heardBy?: EncodedContact | undefined;
  /** When a claim last needed the record. */
  usedAt: number;
  /** False if this node may not or cannot dial the host. The finds of the claims are then its only probes. */
  canProbe: boolean;
  /** The test of whether it is silent while most nodes answer, unless that has failed. */
  test?: Promise<boolean> | undefined;
  /** Ends the wait of each claim. Bounded by the running claims. */
  readonly waiting: Set<() => void>;
}

/** The actors of a dead host are claimed one by one, as calls for them arrive. Later claims need not wait again. */
const LINGER_MS = 30_000;
/** The test runs during the claims' wait, so that it does not add to it. */
const TESTED_AFTER_MS = limits.claimDeadMs / 2;
/** The usual pause between two checks that this node reaches most nodes. */
const MAJORITY_MS = 3 * times.probeMs;
/** Without probes, silence is known only while claims keep finding it. */
const UNPROBED_MS = 6 * times.probeMs;

/**
 * The claims go on in random order, within this time. Each holder needs a second to find the host silent, and the
 * first finds should start that at all holders together.
 */
const SPREAD_MS = 200;

export class SilentHosts {
  readonly #deps: SilentHostsDeps;
  // Bounded by the claims of the last LINGER_MS.
  readonly #hosts = new LazyMap<string, SilentHost>();

  constructor(deps: SilentHostsDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#hosts.size;
  }

  /** A find has met this copy of a silent host. Returns the start of the host's silence. */
  met(copy: HostCopy): number {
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
    // Only once for a registration, since a bridge gives every copy the age 0.
    if (copy.stamp > host.stamp && (copy.seenAt ?? host.since) > host.since) this.#restart(host);
    host.stamp = Math.max(host.stamp, copy.stamp);
    if (known !== undefined) return host.since;
    void this.#probeAll(key, host, copy);
    void this.#followMajority(key, host, copy);
    return host.since;
  }

  /** The host of the copy has answered a holder. */
  answered(copy: HostCopy): void {
    if (this.size > 0) this.#end(keyOf(copy));
  }

  /** Whether a new process in the host's place has said that it is starting. */
  hasRestarted(copy: HostCopy): boolean {
    return this.#hosts.get(keyOf(copy))?.restartedAt !== undefined;
  }

  /** Whether the time is over in which a new process may register the host's ids. A crash loop does not renew it. */
  hasHadItsStart(copy: HostCopy): boolean {
    const restartedAt = this.#hosts.get(keyOf(copy))?.restartedAt;
    return restartedAt !== undefined && this.#now >= restartedAt + times.startingMs;
  }

  /** Waits until that time, or less long if the claim must look itself. Resolves to whether the host has answered. */
  async wait(copy: HostCopy, until: number, signal: Abortable): Promise<boolean> {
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

  /** Whether the copy's host has been silent for `ms` while most of the id's closest nodes answered. Never rejects. */
  async isDead(copy: HostCopy, ms: number): Promise<boolean> {
    const key = keyOf(copy);
    const host = this.#hosts.get(key);
    if (host === undefined) return false;
    host.test ??= this.#test(key, host, copy);
    if (!(await host.test)) host.test = undefined;
    return host.test !== undefined && this.#hosts.get(key) === host && this.#now >= host.since + ms;
  }

  async #test(key: string, host: SilentHost, copy: HostCopy): Promise<boolean> {
    const { quorum, alarms, liveness } = this.#deps;
    if (!(await this.#reachesMost(copy))) return false;
    // The host may be a holder, too. The ballots then find their own test of it done.
    void this.#reachesMost(
      copy,
      liveness.silent().filter(({ id }) => id === copy.host),
    );
    await Promise.race([this.#probe(key, host, copy, true), alarms.sleep(quorum.pingMs)]);
    return this.#reachesMost(copy);
  }

  /** Starts the host's silence anew whenever this node misses most nodes, and when it reaches them again. */
  async #followMajority(key: string, host: SilentHost, copy: HostCopy): Promise<void> {
    for (let hadMost = true; this.#hosts.get(key) === host; ) {
      const { heardBy } = host;
      host.heardBy = undefined;
      if ((hadMost || heardBy) && this.#now < host.since + host.leaseMs)
        this.#askWitnesses(host, copy, heardBy);
      // While a witness hears from the host, no silence counts, and that one request is enough.
      const hasMost = heardBy === undefined && (await this.#reachesMost(copy));
      if (!hasMost || !hadMost) this.#restart(host);
      hadMost = hasMost;
      const isCutOff = !hasMost && heardBy === undefined;
      await this.#deps.alarms.sleep(this.#stretched(isCutOff ? times.probeMs : MAJORITY_MS, host));
    }
  }

  /** The pause before the next check. Each asks k nodes, so a slow group gets fewer, but still four in a lease. */
  #stretched(usualMs: number, { leaseMs }: SilentHost): number {
    const slowness = this.#deps.roundTrip.pauseMs / limits.requestFloorMs;
    return Math.max(usualMs, Math.min(slowness * usualMs, leaseMs / 4));
  }

  #restart(host: SilentHost): void {
    host.since = this.#now;
    host.test = undefined;
  }

  #askWitnesses(host: SilentHost, { contact, host: id }: HostCopy, only?: EncodedContact): void {
    const { routing, options, client } = this.#deps;
    // A host that only dials needs a relay for its lease, and the probes ask those.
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

  #reachesMost(copy: HostCopy, unheard: readonly EncodedContact[] = []): Promise<boolean> {
    return this.#deps.quorum.reachesMost(copy.contact.key, [], unheard);
  }

  get #now(): number {
    return this.#deps.options.runtime.now();
  }

  #end(key: string): void {
    const host = this.#hosts.get(key);
    this.#hosts.delete(key);
    for (const wake of host?.waiting ?? []) wake();
  }

  async #probeAll(key: string, host: SilentHost, copy: HostCopy): Promise<void> {
    while (this.#hosts.get(key) === host) {
      void this.#probe(key, host, copy);
      if (host.waiting.size > 0 && this.#now - host.since >= TESTED_AFTER_MS) void this.isDead(copy, 0);
      // The host is a holder of some of its ids. Their finds would each wait for it.
      if (copy.host !== undefined) this.#deps.routing.onProbed(copy.host, copy.contact, 2 * times.probeMs);
      const dueAt = this.#now + times.probeMs;
      await this.#deps.alarms.sleep(times.probeMs);
      // While this process was stalled, it has probed nothing.
      const lateMs = this.#now - dueAt;
      if (lateMs > times.probeMs) host.since = Math.min(host.since + lateMs, this.#now);
      const isUnused =
        host.waiting.size === 0 && this.#now - host.usedAt > (host.canProbe ? LINGER_MS : UNPROBED_MS);
      if (isUnused && this.#hosts.get(key) === host) this.#end(key);
    }
  }

  async #probe(key: string, host: SilentHost, copy: HostCopy, anew = false): Promise<void> {
    try {
      const confirmation = await askAbout(copy, false, this.#deps, this.#now, {
        extraMs: limits.requestCeilingMs,
        anew,
      });
      if (this.#hosts.get(key) !== host) return;
      if (confirmation.type !== 'silent') this.#end(key);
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
