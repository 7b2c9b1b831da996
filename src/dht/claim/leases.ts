// Makes an owner give up its claims when it is cut off from the group.
//
// The owner regularly pings its k closest nodes, called witnesses. One round of responses renews all its
// claims, and responses to other requests count too. A claim ends when the owner has not reached half of the
// witnesses for the claim's `leaseMs`, or for its `ttlMs` if it has no lease.
//
// Invariant: in a group of up to k nodes, an owner with a lease stops before its successor starts. The owner
// measures the lease from when it *sent* the last successful round, and gives up slightly early. A claimant
// measures from its first unanswered probe, which is later, and needs more than half of the k closest nodes.
//
// An unresponsive witness stays in the total after the routing table drops it. Otherwise an owner that is cut
// off would soon renew with just the few nodes on its side. A witness that refuses connections stays in the
// total until some other node responds, because a firewall may be refusing all our connections. With `expect:
// 1`, such a witness is dropped at once.
//
// A client-only owner must also reach one of its relays, because claimants can probe it only through them.

import { closestOf } from '../../base/id/closest-list.js';
import type { Alarm } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { NodeDeps } from '../deps.js';
import type { Liveness } from '../liveness/liveness.js';
import type { Quorum } from '../liveness/quorum.js';

export interface LeasesDeps extends Pick<NodeDeps, 'options' | 'alarms' | 'self' | 'routing'> {
  readonly liveness: Liveness;
  readonly quorum: Pick<Quorum, 'ping'>;
  readonly registrar: { readonly relays: readonly EncodedContact[] };
}

/** Ends the claims with this `leaseMs` that were won by `wonUntil`. Returns the earliest remaining `wonAt`. */
export type EndClaims = (leaseMs: number, wonUntil: number) => number;

/** All claims with the same `leaseMs`. */
interface Group {
  count: number;
  /** None of these claims was won before this time. */
  wonAt: number;
}

/** The owner gives up after this fraction of a lease. The margin allows for late timers and clock drift. */
const GIVEN_UP_AFTER = 0.9;
/** After this fraction of a lease, the owner renews it by pinging just enough witnesses. */
const RENEWED_AFTER = 0.25;
/** After this further fraction without success, the owner retries by pinging all witnesses. */
const REPEATED_AFTER = 0.125;
/** The longest pause before a failed renewal is retried. */
const REPEAT_MS = 30_000;
/** A lower bound on k. With fewer nodes, the owner alone would be half of them, and could always renew. */
const LEAST_NODES = 3;

export class Leases {
  readonly #deps: LeasesDeps;
  readonly #endClaims: EndClaims;
  // Keyed by `leaseMs`. Has at most one entry for each owned id.
  readonly #groups = new LazyMap<number, Group>();
  #witnesses: readonly EncodedContact[] = [];
  /** When we sent the latest requests that half of the witnesses responded to. */
  #reachedAt = Number.NEGATIVE_INFINITY;
  /** When the last round started. */
  #askedAt = Number.NEGATIVE_INFINITY;
  #alarm: Alarm | undefined;
  #reviewAt = Number.POSITIVE_INFINITY;

  constructor(deps: LeasesDeps, endClaims: EndClaims) {
    this.#deps = deps;
    this.#endClaims = endClaims;
  }

  /** Starts renewing the lease of a claim that was won at `wonAt`. */
  add(leaseMs: number, wonAt: number): void {
    const group = this.#groups.get(leaseMs);
    if (group !== undefined) {
      group.count++;
      group.wonAt = Math.min(group.wonAt, wonAt);
      return;
    }
    // Witnesses are not tracked while there are no claims. Start with the unresponsive nodes: the routing
    // table may have dropped them, but they belong to the total of which the owner must reach half.
    if (this.#groups.size === 0) this.#witnesses = this.#deps.liveness.recentlySilentNodes();
    this.#groups.set(leaseMs, { count: 1, wonAt });
    this.renewOrExpire();
  }

  remove(leaseMs: number): void {
    const group = this.#groups.get(leaseMs);
    if (group !== undefined && --group.count === 0) this.#groups.delete(leaseMs);
    if (this.#groups.size === 0) this.#alarm?.cancel();
  }

  /**
   * Extends the leases from the latest responses, ends the claims whose leases have expired, and pings the
   * witnesses if it is time to renew.
   */
  renewOrExpire(): void {
    this.#alarm?.cancel();
    if (this.#groups.size === 0) return;
    const now = this.#deps.options.runtime.now();
    this.#updateWitnessesAndReachedAt();
    let nextAt = Number.POSITIVE_INFINITY;
    for (const [leaseMs, group] of this.#groups) {
      const lastsMs = GIVEN_UP_AFTER * leaseMs;
      // A lease runs from the last renewal or from the win, whichever is later. So a group's newer claims can
      // outlast its older ones.
      if (Math.max(this.#reachedAt, group.wonAt) <= now - lastsMs)
        group.wonAt = this.#endClaims(leaseMs, now - lastsMs);
      if (group.count === 0) continue;
      const renewedAt = Math.max(this.#reachedAt, group.wonAt);
      // If a round of PINGs has started since the last renewal, it has not succeeded yet, so the next is a
      // retry.
      const isRepeat = this.#askedAt > renewedAt;
      const repeatMs = Math.min(REPEATED_AFTER * leaseMs, REPEAT_MS);
      const dueAt = isRepeat ? this.#askedAt + repeatMs : renewedAt + RENEWED_AFTER * leaseMs;
      if (dueAt <= now) this.#pingWitnesses(now, isRepeat);
      nextAt = Math.min(nextAt, renewedAt + lastsMs, dueAt <= now ? now + repeatMs : dueAt);
    }
    this.#reviewAt = nextAt;
    if (this.#groups.size > 0) this.#alarm = this.#deps.alarms.at(nextAt, () => this.renewOrExpire());
  }

  /** Runs `review` now if its timer is overdue, as it is after the process was paused. */
  renewOrExpireIfDue(): void {
    if (this.#deps.options.runtime.now() > this.#reviewAt) this.renewOrExpire();
  }

  /** 1 if this node counts as one of its own k closest nodes, or 0 if it is client-only. */
  get #selfCount(): number {
    return Number(!this.#deps.self.isClientOnly);
  }

  /** How many witnesses must respond to renew a lease: half of the nodes, less this node if it counts as one. */
  get #witnessesNeeded(): number {
    return Math.max(Math.ceil((this.#witnesses.length + this.#selfCount) / 2), 1) - this.#selfCount;
  }

  /** When this client-only node last reached one of its relays. Infinity for a node that needs no relay. */
  get #relayedAt(): number {
    const { self, registrar, liveness } = this.#deps;
    if (!self.isClientOnly) return Number.POSITIVE_INFINITY;
    return Math.max(...registrar.relays.map((relay) => liveness.reachedAt(relay)));
  }

  /** Chooses the current witnesses, and advances `#reachedAt` to when enough of them were last reached. */
  #updateWitnessesAndReachedAt(): void {
    const { self, routing, liveness, options } = this.#deps;
    const { key } = self.contact;
    const count = Math.max(options.k, LEAST_NODES) - this.#selfCount;
    const hasLeft = (node: EncodedContact) =>
      options.expected === 1 ? liveness.isGone(node) : liveness.isSurelyGone(node);
    const stays = (node: EncodedContact) =>
      !hasLeft(node) && !liveness.isSilentTooLong(node, this.#reachedAt);
    const nodes = closestOf(key, [...routing.closest(key, count), ...this.#witnesses.filter(stays)], count);
    for (const node of nodes) liveness.track(node);
    // Most recently reached first. `|| 0` replaces the NaN from two nodes that were never reached.
    this.#witnesses = nodes.sort((a, b) => Math.sign(liveness.reachedAt(b) - liveness.reachedAt(a)) || 0);
    const lastNeeded = this.#witnesses[this.#witnessesNeeded - 1];
    // An owner that needs no witness renews just by starting a round. If its process is paused, it starts none,
    // and the lease expires. That is intended: new nodes may have joined and taken over in the meantime.
    const halfReachedAt =
      this.#witnessesNeeded === 0 ? this.#askedAt : lastNeeded && liveness.reachedAt(lastNeeded);
    if (halfReachedAt !== undefined)
      this.#reachedAt = Math.max(this.#reachedAt, Math.min(halfReachedAt, this.#relayedAt));
  }

  /**
   * Pings our relays, and either all witnesses or the needed number plus a spare. Prefers the witnesses that
   * responded most recently, because their sessions are still open.
   */
  #pingWitnesses(now: number, asksAll: boolean): void {
    this.#askedAt = now;
    const witnesses = asksAll ? this.#witnesses : this.#witnesses.slice(0, this.#witnessesNeeded + 1);
    for (const node of [...witnesses, ...this.#deps.registrar.relays]) void this.#deps.quorum.ping(node);
  }
}
