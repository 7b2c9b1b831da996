// The events that republish contacts ahead of their schedule (republish-schedule.ts has the timers).
//
// All contacts are republished within 10 seconds when holders may have lost them:
// - this node was cut off from the network, and is connected again;
// - half of the routing table has changed (churn). If every node holds every id, most changes do not count: a departure
//   makes nobody a new holder, and a newcomer gets our contacts with its share;
// - the machine was suspended, or the process was stopped.
//
// Single contacts are republished when their relays change, and when another host announces their id, at most every 10 seconds.

import type { Runtime } from '../../../base/contracts/runtime.ts';
import type { ContactId } from '../../../base/id/contact-id.ts';
import { limits } from '../../../base/limits.ts';
import type { Alarms } from '../../../base/runtime/alarms.ts';
import type { ElapsedClock } from '../../../base/runtime/elapsed-clock.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import { OUTAGE_NODES, type Outage } from '../../kademlia/liveness/liveness.ts';
import type { Routing } from '../../kademlia/routing/routing.ts';
import { times } from '../../times.ts';
import type { LocalRegistrations } from '../contacts/local-registrations.ts';
import type { ShareSender } from '../holder/handoff/share-sender.ts';
import type { Announcer } from './announcer.ts';
import type { RelayedEntities } from './relayed-entities.ts';

interface RepublishTriggersDeps {
  readonly runtime: Runtime;
  readonly alarms: Alarms;
  readonly elapsed: ElapsedClock;
  readonly ownShares?: Pick<ShareSender, 'holdsEveryId' | 'sendsOwnShareTo'> | undefined;
  readonly routing: Pick<Routing, 'size'>;
  readonly registrations: Pick<LocalRegistrations, 'size'>;
  readonly announcer: Pick<Announcer, 'announce' | 'republish' | 'republishThrottled' | 'republishAll'>;
  readonly relayed: Pick<RelayedEntities, 'ids' | 'isOutdated'>;
}

/**
 * All contacts are republished once this fraction of the routing table is new or gone, since the same fraction of
 * holders has probably changed. Old holders do pass their replicas on, but that can fail if holders are few or
 * crash.
 */
const CHURN_FRACTION = 0.5;
/** A newcomer can enter the routing table shortly before it asks for its share. */
const SHARE_REQUEST_WAIT_MS = 1_000;
/** The shortest sleep that counts. Small corrections of the clock stay below it. */
const MIN_SLEEP_MS = 60_000;

export class RepublishTriggers {
  readonly #deps: RepublishTriggersDeps;
  #sleptMs = 0;
  #churn: { added: number; removed: number; readonly since: number };

  constructor(deps: RepublishTriggersDeps) {
    this.#deps = deps;
    this.#msOfNewSleep();
    this.#churn = this.#newChurnCounts();
  }

  /**
   * Called at the first response after a series of failed requests. If the outage was long and involved several
   * peers (or all that we know), we were probably cut off, so we republish everything.
   */
  onOutageEnded(outage: Outage): void {
    const { routing, announcer } = this.#deps;
    if (outage.ms < times.outageMs) return;
    if (outage.nodes >= Math.min(OUTAGE_NODES, routing.size)) announcer.republishAll();
  }

  /** A node that asks for no share, for example after a partition, counts as churn in a small group too. */
  onNodeAdded(node: EncodedContact): void {
    const { ownShares, alarms, registrations } = this.#deps;
    if (!ownShares?.holdsEveryId || registrations.size === 0) return this.onTableChanged('added');
    alarms.after(SHARE_REQUEST_WAIT_MS, () => {
      if (!ownShares.sendsOwnShareTo(node)) this.onTableChanged('added');
    });
  }

  /** Counts a change of the routing table, and republishes everything once CHURN_FRACTION of it has changed. */
  onTableChanged(change: 'added' | 'removed'): void {
    const { runtime, routing, announcer, registrations, ownShares } = this.#deps;
    // A registration reaches the nodes that are there when it is made, so earlier changes do not count.
    if (registrations.size === 0) return;
    // The periodic republish has already made up for older changes.
    if (runtime.now() - this.#churn.since > limits.republishMs) this.#churn = this.#newChurnCounts();
    // A group that has only just shrunk to a small one may have lost all holders of an id, so it keeps counting.
    if (change === 'removed' && ownShares?.holdsEveryId && this.#churn.removed === 0) return;
    this.#churn[change]++;
    if (this.#churn[change] < CHURN_FRACTION * routing.size) return;
    this.#churn = this.#newChurnCounts();
    announcer.republishAll();
  }

  /** Called periodically, to detect that the machine was suspended. */
  onTick(): void {
    if (this.#msOfNewSleep() > MIN_SLEEP_MS) this.#deps.announcer.republishAll();
  }

  /** How long the machine has slept since the last call. */
  #msOfNewSleep(): number {
    const { elapsed } = this.#deps;
    const before = this.#sleptMs;
    elapsed.now();
    this.#sleptMs = elapsed.sleptMs;
    return this.#sleptMs - before;
  }

  /** Called when a timer fires at least 10 seconds late, which means that the process was stopped. */
  onStalled(): void {
    this.#deps.announcer.republishAll();
  }

  /** Called when another host has registered our id too. Holders may now have that host's contact, not ours. */
  onChallenged(id: ContactId): void {
    this.#deps.announcer.republishThrottled(id);
  }

  /** Republishes all relayed contacts: they list their relays, so each needs a new version. */
  onRelaysChanged(): Promise<unknown> {
    return Promise.all(Array.from(this.#deps.relayed.ids, (id) => this.#announce(id)));
  }

  /** Resolves when the announce was sent or aborted. */
  #announce(id: ContactId): Promise<unknown> {
    return new Promise((resolve) =>
      this.#deps.announcer.announce(id, { onDone: () => resolve(id), onAbort: resolve }),
    );
  }

  /**
   * Called after we have resent our contacts to a reconnected relay. The relay may ignore a signed version that it
   * has seen before, so each contact that needs a new version is republished.
   */
  onRelayReconnected(): void {
    const { relayed, announcer } = this.#deps;
    for (const id of relayed.ids) if (relayed.isOutdated(id)) announcer.republish(id);
  }

  #newChurnCounts() {
    return { added: 0, removed: 0, since: this.#deps.runtime.now() };
  }
}
