// An owner that is cut off gives its claims up.
//
// The node keeps in touch with its k closest nodes, its *witnesses*. One round of answers renews all claims, however
// many there are, and the answers to other requests count, too. A claim ends when half of the witnesses have not been
// reached for its `leaseMs`, or else for its `ttlMs`.
//
// Invariant: the owner counts from when it *sent* the last requests that half have answered, and gives up a little
// early. A claimant counts from its first unanswered probe, which is later, and needs more than half of the k closest.
// So in a group of up to k nodes the owner has stopped before its successor starts.
//
// A silent witness stays one, although the routing table drops it. Otherwise an owner that is cut off would soon be
// content with the few nodes on its side. Witnesses that refuse connections stay while no node answers, unless the
// application allows a group of one. An owner that only dials must also reach one of its relays, since it is silent
// for claimants without them.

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

/** Ends the claims of that length that were won up to that time. Returns when the oldest of the others was won. */
export type EndClaims = (leaseMs: number, wonUntil: number) => number;

/** The claims with one length of lease. */
interface Group {
  count: number;
  /** None of them was won before this time. */
  wonAt: number;
}

/** The owner gives up after this share of a lease. The rest allows for late timers and for clocks that drift. */
const USED = 0.9;
/** After this share of the shortest lease, it asks just enough witnesses. If that is not enough, it asks all. */
const RENEWED_AFTER = 0.25;
const REPEATED_AFTER = 0.125;
/** The longest pause between two rounds that have not reached half. */
const REPEAT_MS = 30_000;
/** With a smaller k, an owner would be half of its closest nodes by itself. */
const LEAST_NODES = 3;

export class Leases {
  readonly #deps: LeasesDeps;
  readonly #endClaims: EndClaims;
  // By length. Bounded by the claims.
  readonly #groups = new LazyMap<number, Group>();
  #witnesses: readonly EncodedContact[] = [];
  /** When the last requests were sent that half of the witnesses have answered. */
  #reachedAt = Number.NEGATIVE_INFINITY;
  /** When the last round has started. */
  #askedAt = Number.NEGATIVE_INFINITY;
  #alarm: Alarm | undefined;
  #reviewAt = Number.POSITIVE_INFINITY;

  constructor(deps: LeasesDeps, endClaims: EndClaims) {
    this.#deps = deps;
    this.#endClaims = endClaims;
  }

  add(leaseMs: number, wonAt: number): void {
    const group = this.#groups.get(leaseMs);
    if (group !== undefined) {
      group.count++;
      group.wonAt = Math.min(group.wonAt, wonAt);
      return;
    }
    // Without claims, nobody has followed the witnesses.
    if (this.#groups.size === 0) this.#witnesses = this.#deps.liveness.silent();
    this.#groups.set(leaseMs, { count: 1, wonAt });
    this.review();
  }

  remove(leaseMs: number): void {
    const group = this.#groups.get(leaseMs);
    if (group !== undefined && --group.count === 0) this.#groups.delete(leaseMs);
    if (this.#groups.size === 0) this.#alarm?.cancel();
  }

  /** Counts the latest answers, ends the claims whose time is over, and asks the witnesses if that is due. */
  review(): void {
    this.#alarm?.cancel();
    if (this.#groups.size === 0) return;
    const now = this.#deps.options.runtime.now();
    this.#renew(now);
    let nextAt = Number.POSITIVE_INFINITY;
    for (const [leaseMs, group] of this.#groups) {
      const lastsMs = USED * leaseMs;
      if (Math.max(this.#reachedAt, group.wonAt) <= now - lastsMs)
        group.wonAt = this.#endClaims(leaseMs, now - lastsMs);
      if (group.count === 0) continue;
      const from = Math.max(this.#reachedAt, group.wonAt);
      const isRepeat = this.#askedAt > from;
      const repeatMs = Math.min(REPEATED_AFTER * leaseMs, REPEAT_MS);
      const dueAt = isRepeat ? this.#askedAt + repeatMs : from + RENEWED_AFTER * leaseMs;
      if (dueAt <= now) this.#ask(now, isRepeat);
      nextAt = Math.min(nextAt, from + lastsMs, dueAt <= now ? now + repeatMs : dueAt);
    }
    this.#reviewAt = nextAt;
    if (this.#groups.size > 0) this.#alarm = this.#deps.alarms.at(nextAt, () => this.review());
  }

  /** Does the work of an alarm that is late. */
  reviewIfDue(): void {
    if (this.#deps.options.runtime.now() > this.#reviewAt) this.review();
  }

  /** This node counts as one of its k closest, if others can dial it. */
  get #own(): number {
    return Number(!this.#deps.self.isDialOnly);
  }

  /** How many witnesses must answer. */
  get #needed(): number {
    return Math.max(Math.ceil((this.#witnesses.length + this.#own) / 2), 1) - this.#own;
  }

  /** When this node has last reached a relay, if it needs one. */
  get #relayedAt(): number {
    const { self, registrar, liveness } = this.#deps;
    if (!self.isDialOnly) return Number.POSITIVE_INFINITY;
    return Math.max(...registrar.relays.map((relay) => liveness.reachedAt(relay)));
  }

  #renew(now: number): void {
    const { self, routing, liveness, options } = this.#deps;
    const { key } = self.contact;
    const count = Math.max(options.k, LEAST_NODES) - this.#own;
    const hasLeft = (node: EncodedContact) =>
      options.expected === 1 ? liveness.isGone(node) : liveness.isSurelyGone(node);
    const stays = (node: EncodedContact) => !hasLeft(node) && !liveness.isWrittenOff(node, this.#reachedAt);
    const nodes = closestOf(key, [...routing.closest(key, count), ...this.#witnesses.filter(stays)], count);
    for (const node of nodes) liveness.follow(node);
    this.#witnesses = nodes.sort((a, b) => Math.sign(liveness.reachedAt(b) - liveness.reachedAt(a)) || 0);
    const deciding = this.#witnesses[this.#needed - 1];
    const ofHalf = this.#needed === 0 ? now : deciding && liveness.reachedAt(deciding);
    if (ofHalf !== undefined) this.#reachedAt = Math.max(this.#reachedAt, Math.min(ofHalf, this.#relayedAt));
  }

  /** The witnesses that have answered last are asked first, since their sessions are open. */
  #ask(now: number, asksAll: boolean): void {
    this.#askedAt = now;
    const witnesses = asksAll ? this.#witnesses : this.#witnesses.slice(0, this.#needed + 1);
    for (const node of [...witnesses, ...this.#deps.registrar.relays]) void this.#deps.quorum.ping(node);
  }
}
