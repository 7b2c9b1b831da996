// When there are few replicas, holders of the same ids ping each other to detect crashes early.
//
// A machine that loses power does not close its connections, and the routing table checks an entry only every
// 15 minutes. Crashes that are minutes apart could therefore destroy every copy of an id. A node that fails
// these pings is removed from the table, and `handoff-sender.ts` sends the copies to its replacement.

import { keyOfId } from '../../base/id/key.js';
import type { Alarm } from '../../base/runtime/alarms.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { SessionPool } from '../../net/session/session-pool.js';
import type { NodeDeps } from '../deps.js';

export interface FellowHoldersDeps
  extends Pick<NodeDeps, 'alarms' | 'options' | 'routing' | 'contacts' | 'client'> {
  readonly pool: Pick<SessionPool, 'msSinceFrameOf'>;
}

/** With more replicas than this, enough survive until the routing table's own checks, so no pings are needed. */
const FEW_REPLICAS = 5;
const ROUND_MS = 20_000;
/**
 * A holder is pinged only after this long without a frame from it, so a PING in one direction saves the PING in
 * the other. The pings also keep the session open.
 */
const QUIET_MS = 30_000;
/**
 * How many ids have their holders checked in each round. A few are enough, because most ids on one node have the
 * same holders.
 */
const SAMPLED_IDS = 16;

export class FellowHolders {
  readonly #deps: FellowHoldersDeps;
  #alarm: Alarm | undefined;
  #rounds = 0;

  constructor(deps: FellowHoldersDeps) {
    this.#deps = deps;
  }

  /** Starts the checks. They go on for as long as this node holds a copy. */
  onHeld(): void {
    this.#scheduleRound();
  }

  #scheduleRound(): void {
    const { alarms, options } = this.#deps;
    if (options.replicas > FEW_REPLICAS || options.replicas >= options.k) return;
    this.#alarm ??= alarms.after(ROUND_MS, () => this.#runRound());
  }

  /** Schedules the next round, and pings the sampled holders that have sent nothing for QUIET_MS. */
  #runRound(): void {
    const { contacts, pool, client } = this.#deps;
    this.#alarm = undefined;
    if (contacts.held.size === 0) return;
    this.#scheduleRound();
    for (const node of this.#sampleHolders()) {
      const quietMs = pool.msSinceFrameOf(node);
      const isQuiet = quietMs === undefined || quietMs >= QUIET_MS;
      // A failed ping needs no handling here, because `client` reports it to the routing table.
      if (isQuiet) client.ping(node, node.idBytes).catch(() => {});
    }
  }

  /** The other holders of a sample of our ids. The sample changes each round. */
  #sampleHolders(): ReadonlySet<EncodedContact> {
    const { contacts, routing, options } = this.#deps;
    const fellows = new Set<EncodedContact>();
    const stride = Math.ceil(contacts.held.size / SAMPLED_IDS);
    let index = this.#rounds++;
    for (const id of contacts.held.ids())
      if (index++ % stride === 0)
        for (const node of routing.closest(keyOfId(id), options.replicas - 1)) fellows.add(node);
    return fellows;
  }
}
