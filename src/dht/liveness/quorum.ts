// Checks whether this node is on the majority side of a partition.
//
// The holders alone are too few to tell. With three replicas, two unresponsive holders could mean one broken
// rack, or that we are cut off from everyone else. So before a find or claim ignores unresponsive holders, it
// pings the id's k closest nodes and requires a majority. Unresponsive nodes count towards the total, or each
// side of a partition would see itself as the whole group.
//
// A node that refuses the connection is assumed to have exited, and is left out of the total. That lets the
// survivors continue when most processes crash. The price is that a firewall that splits the group by
// refusing connections gives each side a majority.
//
// Invariant: a holder is ignored only if it was unresponsive *while* a majority responded. This matters just
// after a partition heals, when the minority side reaches a majority again but its records of the holders are
// stale.

import { DisgoverError } from '../../base/errors.js';
import { closestOf } from '../../base/id/closest-list.js';
import type { ContactId } from '../../base/id/contact-id.js';
import type { Key } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import { withTimeout } from '../../base/runtime/abort.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { RpcClient } from '../../net/rpc/client.js';
import type { ResolvedOptions } from '../options.js';
import type { OwnNode } from '../own-node.js';
import type { Routing } from '../routing/routing.js';
import { times } from '../times.js';
import { isSilence, type Liveness } from './liveness.js';

export interface QuorumDeps {
  readonly options: Pick<ResolvedOptions, 'k' | 'expected' | 'runtime'>;
  readonly alarms: Alarms;
  readonly self: Pick<OwnNode, 'contact' | 'isClientOnly'>;
  readonly routing: Pick<Routing, 'knowsNobody' | 'closest'>;
  readonly client: Pick<RpcClient, 'ping' | 'confirm'>;
  readonly liveness: Liveness;
  readonly bootstrap: { readonly state: string; readonly wasJoined: boolean };
  readonly roundTrip: { readonly deadlineMs: number };
}

/** A check that a holder is still unresponsive. Concurrent calls share it. */
interface SilenceCheck {
  readonly at: number;
  /** Whether a majority still responded at the end of the check. */
  readonly hadMajority: Promise<boolean>;
}

/**
 * A node that responded to a request sent within this time is not pinged again, so a burst of checks is
 * cheap.
 */
const FRESH_MS = limits.requestFloorMs;
/**
 * How many request timeouts to wait for a PING. One is too few, because a session may have to be opened
 * first.
 */
const PING_REQUESTS = 3;

export class Quorum {
  readonly #deps: QuorumDeps;
  // The PINGs in flight. At most one for each node that is in the routing table or unresponsive.
  readonly #pings = new LazyMap<ContactId, Promise<void>>();
  readonly #silenceChecks = new LatestMap<ContactId, SilenceCheck>(limits.silentHosts);

  constructor(deps: QuorumDeps) {
    this.#deps = deps;
  }

  /** The time after which a PING counts as unanswered. */
  get pingMs(): number {
    return PING_REQUESTS * this.#deps.roundTrip.deadlineMs;
  }

  /** Whether the application allows a group of one, and this node is the first to start or the last one left. */
  get isAlone(): boolean {
    const { options, bootstrap, routing, liveness } = this.#deps;
    const isOnItsOwn = routing.knowsNobody && (bootstrap.state === 'alone' || bootstrap.wasJoined);
    return options.expected === 1 && isOnItsOwn && liveness.recentlySilentNodes().length === 0;
  }

  /**
   * Resolves to true if most of the k closest nodes respond while the `unanswered` holders stay unresponsive.
   * `unanswered` lists the holders that did not answer the caller. `named` lists the nodes that the caller's lookup
   * learned of. Never rejects.
   */
  async reachesMajority(
    key: Key,
    named: readonly EncodedContact[],
    unanswered: readonly EncodedContact[],
  ): Promise<boolean> {
    const hasMost = () => this.#pingForMajority(key, named, unanswered);
    if (!(await hasMost())) return false;
    const areSilent = await Promise.all(unanswered.map((holder) => this.#confirmSilence(holder, hasMost)));
    return !areSilent.includes(false);
  }

  /**
   * Resolves to true if the holder ignores a new PING and a majority responds afterwards. Reuses a recent
   * check, unless the holder has responded since that check.
   */
  async #confirmSilence(holder: EncodedContact, hasMost: () => Promise<boolean>): Promise<boolean> {
    const { options, liveness } = this.#deps;
    const now = options.runtime.now();
    const isValid = ({ at }: SilenceCheck) =>
      liveness.reachedAt(holder) < at && now - at < times.silentNodeMs;
    let check = this.#silenceChecks.get(holder.id);
    if (check === undefined || !isValid(check)) {
      check = { at: now, hadMajority: this.#pingAnew(holder).then(hasMost) };
      this.#silenceChecks.set(holder.id, check);
    }
    const hadMajority = await check.hadMajority;
    if (!hadMajority) this.#silenceChecks.delete(holder.id);
    return hadMajority && liveness.reachedAt(holder) < check.at;
  }

  /** Pings over a new dial, because a dial that started during a partition can fail after the partition heals. */
  async #pingAnew(node: EncodedContact): Promise<void> {
    const { client, alarms, liveness } = this.#deps;
    const limit = { timers: alarms, ms: this.pingMs, reason: () => 'late' };
    liveness.track(node);
    await withTimeout(limit, (signal) => client.ping(node, node.idBytes, { signal, anew: true })).catch(
      () => {},
    );
  }

  /**
   * Resolves to whether more than half of the k closest nodes respond. Recently reached nodes count without a
   * PING. The `unanswered` holders are part of the total, but are not pinged.
   */
  #pingForMajority(
    key: Key,
    named: readonly EncodedContact[],
    unanswered: readonly EncodedContact[],
  ): Promise<boolean> {
    const { options, alarms, self, routing, liveness } = this.#deps;
    const own = self.isClientOnly ? [] : [self.contact];
    const nodes = closestOf(
      key,
      [...own, ...routing.closest(key, options.k), ...liveness.recentlySilentNodes(named)],
      options.k,
    );
    const since = options.runtime.now() - FRESH_MS;
    const isReached = (node: EncodedContact) => node === self.contact || liveness.reachedAt(node) >= since;
    const asked = nodes.filter((node) => !isReached(node) && !unanswered.some(({ id }) => id === node.id));
    const count = { reached: nodes.filter(isReached).length, all: nodes.length, pending: asked.length };
    if (count.reached > count.all / 2 || count.pending === 0)
      return Promise.resolve(count.reached > count.all / 2);
    return new Promise((resolve) => {
      const alarm = alarms.after(this.pingMs, () => resolve(false));
      const onPinged = (node: EncodedContact) => {
        count.pending--;
        if (isReached(node)) count.reached++;
        else if (liveness.isGone(node)) count.all--;
        const hasMost = count.reached > count.all / 2;
        if (!hasMost && count.pending > 0) return;
        alarm.cancel();
        resolve(hasMost);
      };
      for (const node of asked) void this.ping(node).then(() => onPinged(node));
    });
  }

  /**
   * Called when the cluster declares the node dead. Records it as unresponsive, or as gone if a ping shows
   * that its process has exited. Resolves to whether the node responded.
   */
  async onDeclaredDead(node: EncodedContact): Promise<boolean> {
    const { client, liveness } = this.#deps;
    liveness.recordReportedSilence(node);
    const error = await client.confirm(node, { id: node.idBytes }).then(
      () => undefined,
      (reason) => reason,
    );
    if (error instanceof DisgoverError && !isSilence(error)) liveness.markGone(node);
    return error === undefined;
  }

  /** Pings the node, unless a PING is under way. `Liveness` then has the outcome. Never rejects. */
  ping(node: EncodedContact): Promise<void> {
    const running = this.#pings.get(node.id);
    if (running !== undefined) return running;
    this.#deps.liveness.track(node);
    const end = () => void this.#pings.delete(node.id);
    const ping = this.#deps.client.ping(node, node.idBytes).then(end, end);
    this.#pings.set(node.id, ping);
    return ping;
  }
}
